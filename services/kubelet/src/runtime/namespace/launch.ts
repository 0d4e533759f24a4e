import { posix } from 'node:path';
import type { LinuxContainerConfig, Mount } from '../cri.js';
import { recordSelf } from '../recorded.js';
import type { Rootfs } from './rootfs.js';
import { fstabField, quoted, systemPath } from './shell.js';
import { mountStaged, readOnlyBind, stagedMounts, stageFunction, stageName } from './staged-mounts.js';
import { mountCommand, mountFunctions, toolCommand, toolsMountPoint } from './tools.js';
import { takeFunction } from './user-namespace.js';

/**
 * The capabilities of root in a container: the defaults of Docker and containerd without `mknod`. They
 * restrict `mknod` by a control group for devices, which this runtime does not have.
 */
const defaultCapabilities = [
  ...['audit_write', 'chown', 'dac_override', 'fowner', 'fsetid', 'kill', 'net_bind_service'],
  ...['net_raw', 'setfcap', 'setgid', 'setpcap', 'setuid', 'sys_chroot'],
];

/** The user and groups of a container's processes. */
export interface Identity {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  readonly home: string;
  /**
   * The kubelet has one id only (machine/user-ids.adapter.ts). Then a container with another user gets a user
   * namespace in which this id is the container's user, so all files belong to it.
   */
  readonly hasSingleId?: boolean;
}

type SecurityContext = LinuxContainerConfig['securityContext'];

/**
 * Returns the capability option for setpriv(1): `-all,+chown,...` keeps only the named ones, `-net_raw` keeps
 * all others, '' keeps all. Pure.
 */
export function capabilitiesOf(context: SecurityContext | undefined): string {
  if (context?.privileged === true) return '';
  const names = (given: readonly string[] = []) =>
    given.map((name) => name.toLowerCase().replace(/^cap_/, ''));
  const [add, drop] = [names(context?.addCapabilities), names(context?.dropCapabilities)];
  // containerd's order: add ALL, drop ALL, add single capabilities, drop single ones.
  if (add.includes('all') && !drop.includes('all')) return drop.map((name) => `-${name}`).join(',');
  const kept = drop.includes('all') ? [] : defaultCapabilities;
  const bounded = new Set([...kept, ...add].filter((name) => name !== 'all' && !drop.includes(name)));
  return ['-all', ...[...bounded].map((name) => `+${name}`)].join(',');
}

/**
 * Returns a command prefix that drops privileges and switches to the container's user. `filter` is the
 * program that sets its seccomp filter, which only root may do, or a process that cannot gain privileges.
 */
export function privilegeCommand(
  identity: Identity,
  context: SecurityContext | undefined,
  filter?: string,
): string[] {
  const filtered = filter === undefined ? [] : [filter];
  const bounded = capabilitiesOf(context);
  const bounds = [
    ...(bounded === '' ? [] : ['--inh-caps', '-all', '--bounding-set', bounded]),
    ...(context?.noNewPrivs === true ? ['--no-new-privs'] : []),
  ];
  const { uid, gid } = identity;
  if (identity.hasSingleId === true && uid === 0 && gid === 0)
    return [...filtered, ...toolCommand('setpriv'), ...bounds, '--'];
  if (identity.hasSingleId === true)
    return [
      // To map its user, `unshare` needs capabilities (user_namespaces(7)). The
      // container's user has none afterwards.
      // The filter follows, because it refuses `unshare`. With one id, no program can bring new privileges.
      ...toolCommand('setpriv'),
      ...(context?.noNewPrivs === true || filter !== undefined ? ['--no-new-privs'] : []),
      ...['--', ...toolCommand('unshare'), '--user', `--map-user=${uid}`, `--map-group=${gid}`, '--'],
      ...filtered,
    ];
  // As late as possible, so that a profile need not allow what the tools before it do.
  const [early, late] = context?.noNewPrivs === true ? [[], filtered] : [filtered, []];
  return [
    ...early,
    ...toolCommand('setpriv'),
    ...['--reuid', String(uid), '--regid', String(gid)],
    ...(identity.groups.length === 0 ? ['--clear-groups'] : ['--groups', identity.groups.join(',')]),
    ...[...bounds, '--', ...late],
  ];
}

export interface LaunchOptions {
  /** The container's folder. */
  readonly directory: string;
  readonly toolsDirectory: string;
  readonly rootfs: Rootfs;
  /** Further mounts, parent directories first. */
  readonly mounts: readonly Mount[];
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  readonly identity: Identity;
  readonly securityContext: SecurityContext | undefined;
  /** The program that sets the container's seccomp filter. */
  readonly filter: string | undefined;
  readonly sysctls: Readonly<Record<string, string>>;
  readonly tty: boolean;
  /** The container has no pid namespace of its own, so its processes may outlive the first one. */
  readonly sharesPids: boolean;
  readonly sandboxDirectory: string;
  /** For a pod with its own user namespace. */
  readonly users: OwnUsers | undefined;
}

export interface OwnUsers {
  /** The machine's id of the container's root. */
  readonly firstId: number;
  /** The program of writeIdMapper. */
  readonly mapper: string;
}

/**
 * Checks that the program can be run before the container counts as started. The messages are those of runc.
 */
const findProgram = `case $1 in
*/*) [ -e "$1" ] || fail "exec: \\"$1\\": stat $1: no such file or directory: unknown"
     [ -x "$1" ] && [ ! -d "$1" ] || fail "exec: \\"$1\\": permission denied: unknown" ;;
*) found= IFS=:
   for one in $path; do [ -x "\${one:-.}/$1" ] && [ ! -d "\${one:-.}/$1" ] && found=yes; done
   unset IFS
   [ -n "$found" ] || fail "exec: \\"$1\\": executable file not found in \\$PATH: unknown" ;;
esac`;

/**
 * Returns the script that is the first process in a container's namespaces. It assembles the root filesystem,
 * changes to it, and executes the container's command. It records its pid in `init`, writes `ok` to `state`
 * and to file descriptor 3 when everything is ready, and errors to `error`.
 */
export function startScript(options: LaunchOptions): string {
  const { directory, toolsDirectory, rootfs, mounts, argv, env, identity, securityContext, tty } = options;
  const at = (name: string) => quoted(`${directory}/${name}`);
  const volumes = new Set(mounts.map(({ containerPath }) => posix.resolve('/', containerPath)));
  const readOnly =
    securityContext?.readonlyRootfs === true
      ? ['', ...rootfs.layered.filter((path) => !volumes.has(path))]
      : [];
  const [staged, others] = stagedMounts(mounts);
  const { users } = options;
  const enterUsers =
    users === undefined ? [] : [...toolCommand('nsenter'), `--user=${toolsMountPoint}/file`, '--'];
  return [
    'set -e',
    `PATH=${systemPath}`,
    `root=${at('root')} tools=${quoted(toolsDirectory)} stage=${at(stageName)}`,
    `exec 5>${at('state')} 4>&2 2>${at('error')}`,
    recordSelf(at('init')),
    ...(options.sharesPids ? [`readlink /proc/self/ns/mnt >${at('mount-namespace')}`] : []),
    'fail() { echo "$1" >&2; exit 128; }',
    takeFunction(quoted(options.sandboxDirectory), users && quoted(users.mapper)),
    stageFunction,
    ...staged.map((mount) => `s ${quoted(mount.hostPath)} ${quoted(fstabField(mount.containerPath))}`),
    // The last mount if all volumes can be mounted together.
    ...(others.length === 0
      ? [`echo './tools ${toolsMountPoint} none ${readOnlyBind},x-mount.mkdir 0 0' >>table`]
      : []),
    `cd "$stage"; [ -z "$folders" ] || mkdir -p $folders`,
    ...rootfs.copies,
    ...(users === undefined ? [] : ownRootfs(rootfs, directory, users)),
    // Without -n, mount(8) records its own options below /run, where only the machine's root may write.
    `mount -n -a -T ${at('fstab')}`,
    ...(users === undefined
      ? []
      : staged.map(({ hostPath }, index) => `take ${quoted(hostPath)} "$stage/${index}"`)),
    'cd "$root"',
    // tty(1) in the container finds the terminal at /dev/console, as with runc.
    ...(tty ? ['mount --bind "$(tty <&0)" dev/console'] : []),
    ...(tty && users !== undefined ? [`chown ${users.firstId} dev/console`] : []),
    ...Object.entries(options.sysctls).map(
      ([name, value]) =>
        `mount -o bind,remount,rw proc/sys && echo ${quoted(value)} >proc/sys/${quoted(name.replaceAll('.', '/'))} && mount -o bind,remount,ro proc/sys`,
    ),
    // Paths below $root are safe up to here. From now on, they may lead through volumes,
    // which other containers change.
    mountFunctions,
    ...mountStaged(staged, users === undefined ? options.sandboxDirectory : undefined),
    ...others.map(mountCommand),
    `[ -d "$root"${quoted(options.workingDirectory)} ] || within "$root" mkdir -p ${quoted(options.workingDirectory)} 2>/dev/null || :`,
    // Mounted again if a volume may cover them: a mountPath can lead there through another volume's link, and
    // root runs these programs.
    `[ "$together" = yes ] && [ "$tools" -ef "$root"${toolsMountPoint} ] || mount -n -o ${readOnlyBind},x-mount.mkdir "$tools" "$root"${toolsMountPoint}`,
    ...(users === undefined
      ? []
      : [`mount -n --bind "/proc/$holder/ns/user" "$root"${toolsMountPoint}/file; exec 6<&-`]),
    ...readOnly.map((path) => `mount -o bind,remount,ro,${rootfs.devices} "$root"${path}`),
    // After pivot_root(".", ".") the old root is mounted over the new one, and is
    // then unmounted (pivot_root(2)).
    'pivot_root . .',
    `${toolCommand('umount').join(' ')} -l .`,
    `cd ${quoted(options.workingDirectory)} || fail ${quoted(`chdir to cwd ("${options.workingDirectory}") set in config.json failed`)}`,
    `path=${quoted(env.PATH ?? systemPath)}`,
    `set -- ${argv.map(quoted).join(' ')}`,
    findProgram,
    'echo ok >&5; echo ok >&3',
    'exec 2>&4 3>&- 4>&- 5>&-',
    // Reset signals that the shells before this command ignore.
    `exec ${[...enterUsers, ...privilegeCommand(identity, securityContext, options.filter), ...toolCommand('env')].map(quoted).join(' ')} \\`,
    '  --default-signal=INT,QUIT -i \\',
    ...Object.entries(env).map(([name, value]) => `  ${quoted(`${name}=${value}`)} \\`),
    '  "$@"',
  ].join('\n');
}

/** Mounts the image for the pod's user namespace, and gives the writable layers to its root. */
function ownRootfs({ lower }: Rootfs, directory: string, { firstId }: OwnUsers): string[] {
  const at = (name: string) => quoted(`${directory}/${name}`);
  return [
    `mkdir -p ${lower.map((_, index) => at(`lower/${index}`)).join(' ')}`,
    ...lower.map((path, index) => `take ${quoted(path)} ${at(`lower/${index}`)}`),
    `chown -hR ${firstId}:${firstId} ${['root', 'layer', 'work'].map(at).join(' ')}`,
  ];
}

/**
 * Forks once into the pid namespace that `unshare` prepared, and exits with the child's exit code. (`unshare
 * --fork` of util-linux 2.38 reports a SIGKILL as an error of its own, with exit code 1.) The shell's
 * messages about signals are discarded.
 */
export const forkScript = 'exec 5>&2 2>/dev/null; "$@" 2>&5 5>&-; exit $?';

/** Joins the control groups before `--`, then executes the command after it: never without its limits. */
export const joinScript =
  'while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs" || { echo "cannot join the control group $1" >&2; exit 128; }; shift; done; shift; exec "$@"';
