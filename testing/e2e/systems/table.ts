/**
 * A Linux configuration on which systems.test.ts runs kubelab. docs/tasks/runtimes.md summarizes the tested
 * configurations.
 */
export interface System {
  readonly name: string;
  readonly debian: 12 | 13;
  readonly node: 20 | 22 | 24 | 26;
  /** The installation prefix of Node.js: the folder that contains `bin/node`. */
  readonly nodePrefix: string;
  /**
   * The account: root, or an unprivileged user with or without subordinate IDs (/etc/subuid and
   * `newuidmap`).
   */
  readonly user: 'root' | 'with ids' | 'without ids';
  readonly traits: readonly Trait[];
  /** Programs that are not installed. Otherwise a system has both crun and runc. */
  readonly missingPrograms: readonly string[];
  /** The flags of `kubelab up`. */
  readonly upFlags: readonly string[];
  /** The OCI runtime that must run the containers. */
  readonly runtime: 'crun' | 'runc' | 'built-in';
  /** Whether the test also runs nginx, PostgreSQL and a pod that calls the API. */
  readonly runsApplications?: true;
}

export type RootFileSystem = Pick<System, 'debian' | 'user' | 'traits' | 'missingPrograms'>;

/** A way in which a system differs from stock Debian. */
export type Trait =
  | 'bash-as-sh'
  | 'rust-coreutils'
  | 'mounts-below-usr'
  | 'umask-077'
  | 'no-cgroups'
  | 'no-forwarding';

const defaults = { nodePrefix: '/usr', traits: [], missingPrograms: [], upFlags: [] } as const;

/**
 * Not all combinations are tested. Each runtime runs with each kind of user. kubelab's built-in runtime also
 * runs with each variation of the host's programs and files, because it depends on them more than crun and
 * runc do.
 */
export const systems: readonly System[] = [
  {
    ...defaults,
    name: 'applications',
    debian: 13,
    node: 20,
    user: 'with ids',
    runtime: 'crun',
    runsApplications: true,
  },
  {
    ...defaults,
    name: 'server',
    debian: 12,
    node: 20,
    user: 'root',
    traits: ['no-forwarding', 'umask-077'],
    runtime: 'crun',
  },
  {
    ...defaults,
    name: 'like-fedora',
    debian: 13,
    node: 22,
    nodePrefix: '/opt/node',
    user: 'without ids',
    traits: ['bash-as-sh'],
    missingPrograms: ['script'],
    runtime: 'crun',
  },
  {
    ...defaults,
    name: 'like-wsl',
    debian: 12,
    node: 24,
    nodePrefix: '/opt/node',
    user: 'with ids',
    traits: ['mounts-below-usr', 'umask-077'],
    missingPrograms: ['crun'],
    runtime: 'runc',
  },
  {
    ...defaults,
    name: 'like-ubuntu',
    debian: 13,
    node: 22,
    nodePrefix: '/opt/node',
    user: 'root',
    traits: ['rust-coreutils'],
    upFlags: ['--oci-runtime', 'runc'],
    runtime: 'runc',
  },
  {
    ...defaults,
    name: 'runc-with-a-single-id',
    debian: 13,
    node: 20,
    user: 'without ids',
    missingPrograms: ['crun'],
    runtime: 'runc',
  },
  {
    ...defaults,
    name: 'no-runtime',
    debian: 13,
    node: 26,
    nodePrefix: '/opt/node',
    user: 'with ids',
    traits: ['rust-coreutils', 'mounts-below-usr', 'umask-077'],
    missingPrograms: ['crun', 'runc'],
    runtime: 'built-in',
  },
  {
    ...defaults,
    name: 'without-cgroups',
    debian: 12,
    node: 20,
    user: 'without ids',
    traits: ['no-cgroups'],
    missingPrograms: ['script', 'nft'],
    // crun and runc fail here, so `up` must skip them.
    runtime: 'built-in',
  },
  {
    ...defaults,
    name: 'built-in-as-root',
    debian: 13,
    node: 20,
    user: 'root',
    traits: ['bash-as-sh'],
    upFlags: ['--oci-runtime', 'built-in'],
    runtime: 'built-in',
  },
];

/** The system on which CI runs `npm test` (bare-main.ts). */
export const bareSystem: RootFileSystem = {
  debian: 13,
  user: 'without ids',
  traits: [],
  missingPrograms: ['crun', 'runc', 'nft', 'ip', 'ss', 'tc', 'bridge'],
};

/**
 * The systems of a shortened test run. Together they cover each Debian version, each kind of ordinary user
 * and each runtime.
 */
export const briefSystemNames: readonly string[] = ['applications', 'like-wsl', 'without-cgroups'];

export function describeSystem({
  name,
  debian,
  node,
  user,
  traits,
  missingPrograms,
  runtime,
}: System): string {
  const facts = [`Debian ${debian}`, `Node.js ${node}`, user === 'root' ? user : `a user ${user}`, runtime];
  return `${name}: ${[...facts, ...traits, ...missingPrograms.map((program) => `no ${program}`)].join(', ')}`;
}
