import { DiskError, type ProcessReference, type World } from '@kubelab/world';
import { hasSingleId } from '../../machine/user-ids.adapter.js';
import type { ContainerFile } from '../container-file.js';
import { type ContainerConfig, type Mount, RuntimeError } from '../cri.js';
import { readRecord, writeRecord, writeScratch } from '../process/files.js';
import { commandOf, type Image } from '../process/images.js';
import type { NamespaceImages } from './image/images.js';
import { assertMountPoints } from './image/within.adapter.js';
import {
  capabilitiesOf,
  forkScript,
  type Identity,
  type OwnUsers,
  privilegeCommand,
  startScript,
} from './launch.js';
import type { SandboxFile } from './records.js';
import { type HostLayout, podFiles, rootfsOf } from './rootfs.js';
import type { SeccompFilters } from './seccomp/filters.js';
import { systemPath } from './shell.js';
import { stagedMounts, stageFolders, stageTable } from './staged-mounts.js';
import { toolCommand } from './tools.js';
import { identityOf } from './user.js';
import { firstIdOf, writeIdMapper } from './user-namespace.js';

/** The parts that all containers of a node share. */
export interface Containment {
  readonly world: World;
  readonly host: HostLayout;
  readonly images: NamespaceImages;
  readonly toolsDirectory: string;
  readonly filters: SeccompFilters;
  /** OCI's name, such as `amd64`. */
  readonly architecture: string;
}

/**
 * The content of `filter` in a container's folder. A command that joins the container gets the same filter,
 * also from a kubelet with other tools or another profile: the container still has the tools of its start.
 */
interface FilterFile {
  readonly filter: string;
}

interface Target {
  readonly file: ContainerFile;
  readonly directory: string;
  readonly sandbox: SandboxFile;
  readonly pause: ProcessReference;
}

/**
 * Writes the files from which the container starts (`start.sh`, `fstab`), and returns the command that starts
 * it in its namespaces, and its image with the digest.
 */
export async function prepareContainer(
  of: Containment,
  target: Target,
): Promise<{ readonly command: string[]; readonly imageRef: string | undefined }> {
  const { world, host, toolsDirectory } = of;
  const { file, directory, sandbox, pause } = target;
  const { config } = file;
  const image = await imageOf(of, config);
  const words = commandOf(image, config);
  const argv = [...words.ofImage, ...words.own];
  if (argv.length === 0) throw new RuntimeError('no command specified');
  const context = config.linux?.securityContext;
  const identity = await identify(of, config, image);
  if (image.rootfs !== undefined) {
    await of.images.unpacked.use(image.rootfs, directory);
    await assertMountPoints(image.rootfs);
  }
  const users = await ownUsersOf(of, sandbox);
  const rootfs = rootfsOf({
    ...{ directory, host, sandboxDirectory: sandbox.directory },
    image: image.rootfs,
    privileged: context?.privileged === true,
    hasOwnUsers: users !== undefined,
  });
  const mounts = mountsOf(config, sandbox, rootfs.mounted);
  const filter = await of.filters.loaderFor(context, capabilitiesOf(context));
  const script = startScript({
    ...{ directory, toolsDirectory, rootfs, argv, identity, securityContext: context, tty: config.tty },
    ...{ mounts, filter, users, sandboxDirectory: sandbox.directory },
    env: environment(config, { image, identity, sandbox }),
    workingDirectory: config.workingDir ?? (image.workingDir || '/'),
    sysctls: sandbox.linux?.sysctls ?? {},
    sharesPids: (sandbox.linux?.namespaceOptions.pid ?? 'CONTAINER') !== 'CONTAINER',
  });
  const stage = {
    ...{ directory, toolsDirectory, sandboxDirectory: sandbox.directory },
    hasOwnUsers: users !== undefined,
  };
  const [staged] = stagedMounts(mounts);
  const table = [...rootfs.table, ...stageTable(staged, stage)];
  const folders = stageFolders(staged, sandbox.directory).map((name) => `${directory}/${name}`);
  await Promise.all([
    ...[...folders, ...rootfs.directories].map((path) => world.disk.makeDirectory(path)),
    writeScratch(world, `${directory}/fstab`, `${table.join('\n')}\n`),
    writeScratch(world, `${directory}/start.sh`, script),
    writeRecord(world, `${directory}/image.json`, image),
    filter === undefined
      ? undefined
      : writeRecord(world, `${directory}/filter`, { filter } satisfies FilterFile),
  ]);
  const command = [...enterSandbox(sandbox, pause), '/bin/sh', `${directory}/start.sh`];
  return { command, imageRef: image.imageRef };
}

/** Rejects with RuntimeError if this machine cannot map the files of images. */
async function ownUsersOf(of: Containment, sandbox: SandboxFile): Promise<OwnUsers | undefined> {
  const firstId = firstIdOf(sandbox);
  if (firstId === undefined) return undefined;
  if (!of.host.overlay)
    throw new RuntimeError('hostUsers: false needs overlayfs, which this data directory does not allow');
  const target = { architecture: of.architecture, directory: of.toolsDirectory };
  return { firstId, mapper: await writeIdMapper(of.world, target) };
}

function enterSandbox({ linux, hostNetwork }: SandboxFile, { pid }: ProcessReference): string[] {
  const { pid: sharing = 'CONTAINER', ipc = 'POD' } = linux?.namespaceOptions ?? {};
  return [
    ...['nsenter', '--target', String(pid), '--mount'],
    ...(hostNetwork ? [] : ['--net', '--uts']),
    ...(ipc === 'NODE' ? [] : ['--ipc']),
    ...(sharing === 'POD' ? [`--pid=/proc/${pid}/ns/pid_for_children`] : []),
    ...['--', 'unshare', '--mount', '--cgroup'],
    ...(sharing === 'CONTAINER' ? ['--pid', '--', '/bin/sh', '-c', forkScript, 'kubelab'] : ['--']),
  ];
}

/**
 * Returns the command line and environment that run a command in a running
 * container, whose first process is `pid`.
 */
export async function execCommand(
  of: Containment,
  options: {
    readonly file: ContainerFile;
    readonly directory: string;
    readonly sandbox: SandboxFile;
    readonly pid: number;
    readonly command: readonly string[];
  },
): Promise<{ readonly argv: string[]; readonly env: Record<string, string> }> {
  const { file, directory, sandbox, pid, command } = options;
  const { config } = file;
  // The name may belong to another image by now, or to none. Containers of
  // earlier versions have no such record.
  const image = (await readRecord<Image>(of.world, `${directory}/image.json`)) ?? (await imageOf(of, config));
  const identity = await identify(of, config, image);
  const context = config.linux?.securityContext;
  // Containers of earlier versions have no filter.
  const { filter } = (await readRecord<FilterFile>(of.world, `${directory}/filter`)) ?? {};
  const workingDirectory = config.workingDir ?? (image.workingDir || '/');
  const env = environment(config, { image, identity, sandbox });
  return {
    argv: [
      ...['/usr/bin/env', `PATH=${systemPath}`],
      ...[
        'nsenter',
        '--target',
        String(pid),
        '--mount',
        '--uts',
        '--ipc',
        '--net',
        '--pid',
        '--cgroup',
        ...(firstIdOf(sandbox) === undefined ? [] : ['--user']),
        '--',
      ],
      ...privilegeCommand(identity, context, filter),
      // Only the command gets the container's environment: the programs before it run as root of the machine.
      ...[...toolCommand('env'), '-i', `--chdir=${workingDirectory}`, '--'],
      ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
      ...command,
    ],
    env,
  };
}

/**
 * Rejects with RuntimeError if the container's file system has no such program. It lists folders
 * instead of following links, because an absolute link would lead to a path of this machine. If a
 * folder cannot be listed, the check passes.
 */
export async function assertProgram(
  { disk }: World,
  of: { readonly pid: number; readonly program: string; readonly path: string },
): Promise<void> {
  const { pid, program, path } = of;
  const slash = program.lastIndexOf('/');
  // A path relative to the working directory is not checked.
  if (slash >= 0 && !program.startsWith('/')) return;
  const folders = slash < 0 ? path.split(':') : [program.slice(0, slash)];
  const name = program.slice(slash + 1);
  for (const folder of folders) {
    try {
      if ((await disk.list(`/proc/${pid}/root${folder}`)).includes(name)) return;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code !== 'notFound') return;
    }
  }
  const why = slash < 0 ? 'executable file not found in $PATH' : `stat ${program}: no such file or directory`;
  throw new RuntimeError(`exec: "${program}": ${why}: unknown`);
}

async function imageOf(of: Containment, config: ContainerConfig): Promise<Image> {
  const image = await of.images.present(config.image);
  if (image === undefined) throw new RuntimeError(`image "${config.image}" is gone`);
  return image;
}

async function identify(of: Containment, config: ContainerConfig, image: Image): Promise<Identity> {
  const { world } = of;
  const context = config.linux?.securityContext;
  const names = { imageUser: image.user ?? '', rootfs: image.rootfs ?? '', container: config.name };
  return { ...(await identityOf(world, { context, ...names })), hasSingleId: hasSingleId() };
}

function environment(
  config: ContainerConfig,
  parts: { readonly image: Image; readonly identity: Identity; readonly sandbox: SandboxFile },
): Record<string, string> {
  const { image, identity, sandbox } = parts;
  return {
    PATH: systemPath,
    HOME: identity.home,
    ...(config.tty ? { TERM: 'xterm' } : {}),
    ...(sandbox.hostNetwork ? {} : { HOSTNAME: sandbox.linux?.hostname ?? sandbox.name.slice(0, 63) }),
    ...image.env,
    POD_IP: sandbox.ip,
    ...config.envs,
  };
}

/**
 * Returns the pod's own files (/etc/hosts, ...) and then the volumes, sorted so that
 * parent directories come first.
 */
function mountsOf(config: ContainerConfig, { directory }: SandboxFile, mounted: readonly string[]): Mount[] {
  const own = podFiles
    .filter(([path]) => !mounted.includes(path))
    .map(([containerPath, name]) => ({ containerPath, hostPath: `${directory}/${name}` }))
    .filter(({ containerPath }) => config.mounts.every((mount) => mount.containerPath !== containerPath));
  const depth = ({ containerPath }: Mount) => containerPath.split('/').filter((part) => part !== '').length;
  return [...own, ...[...config.mounts].sort((a, b) => depth(a) - depth(b))];
}
