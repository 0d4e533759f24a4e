import { posix } from 'node:path';
import type { Mount } from '../cri.js';
import { fstabField, quoted } from './shell.js';
import { mountCommand } from './tools.js';

/** The folder below the container's own in which its volumes are mounted first. */
export const stageName = 'stage';

/**
 * A pod's ordinary mounts are made together: the fstab of the root filesystem mounts the N-th volume at
 * `stage/N`, and then a single mount(8) with the container as its root directory binds all of them to their
 * places. Its working directory is the stage, which the container cannot reach otherwise.
 *
 * Returns these mounts, and the others, which follow them one by one: those of a subPath, and those below.
 * `mount --all` skips a volume at /, which the script must refuse.
 */
export function stagedMounts(mounts: readonly Mount[]): [staged: readonly Mount[], others: readonly Mount[]] {
  const first = mounts.findIndex(
    ({ subPath, containerPath }) => subPath !== undefined || posix.resolve('/', containerPath) === '/',
  );
  return first < 0 ? [mounts, []] : [mounts.slice(0, first), mounts.slice(first)];
}

/**
 * Read-only volumes in the sandbox's folder, such as the token of the service account. No other mounts are in
 * them, so they are mounted read-only at once.
 */
const isOfPod = ({ hostPath, readonly }: Mount, sandboxDirectory: string) =>
  readonly === true && hostPath.startsWith(`${sandboxDirectory}/volumes/`);

/**
 * In a user namespace, a mount must keep the options `nosuid` and `nodev` of its disk (mount_namespaces(7)).
 */
export const readOnlyBind = 'bind,ro,nosuid,nodev';

/** The folders on the stage that the kubelet creates, because that takes no process. */
export const stageFolders = (staged: readonly Mount[], sandboxDirectory: string): readonly string[] => [
  `${stageName}/tools`,
  ...staged.flatMap((mount, index) => (isOfPod(mount, sandboxDirectory) ? [`${stageName}/${index}`] : [])),
];

/**
 * Lines of fstab(5) that mount the volumes, and the tools with which they are bound, on the stage. With a
 * user namespace, the start script mounts the volumes.
 */
export function stageTable(
  staged: readonly Mount[],
  of: {
    readonly directory: string;
    readonly sandboxDirectory: string;
    readonly toolsDirectory: string;
    readonly hasOwnUsers: boolean;
  },
): string[] {
  const { directory, sandboxDirectory, toolsDirectory, hasOwnUsers } = of;
  const bind = (from: string, name: string | number, how = 'rbind') =>
    `${fstabField(from)} ${fstabField(`${directory}/${stageName}/${name}`)} none ${how} 0 0`;
  return staged.length === 0
    ? []
    : [
        ...(hasOwnUsers
          ? []
          : staged.map((mount, index) =>
              bind(mount.hostPath, index, isOfPod(mount, sandboxDirectory) ? readOnlyBind : 'rbind'),
            )),
        bind(toolsDirectory, 'tools'),
      ];
}

/**
 * `s FROM TO` prepares the next mount point on the stage, and its line in the table of the container.
 * Missing folders are collected in `folders`, to be created with one process.
 */
export const stageFunction = `n=0; folders=; cd "$stage"; : >table
s() {
  if [ -d "$1" ]; then [ -d "$n" ] || folders="$folders $n"; how=rbind,x-mount.mkdir; else : >"$n"; how=rbind; fi
  printf '%s\\n' "./$n $2 none $how 0 0" >>table
  n=$((n + 1))
}`;

/**
 * Binds the staged mounts to their places in the container. If a place is missing or unusual, the mounts that
 * failed are made one by one, and `together` is not `yes`. `sandboxDirectory` is undefined if the pod has its
 * own user namespace.
 */
export function mountStaged(staged: readonly Mount[], sandboxDirectory: string | undefined): string[] {
  if (staged.length === 0) return [];
  const one = (mount: Mount, index: number) =>
    `  [ "$stage/${index}" -ef "$root"${quoted(posix.resolve('/', mount.containerPath))} ] || ${mountCommand(mount)}`;
  return [
    // The kernel copies this option together with the mount.
    ...staged.flatMap((mount, index) =>
      mount.readonly !== true || (sandboxDirectory !== undefined && isOfPod(mount, sandboxDirectory))
        ? []
        : [`mount -o bind,remount,ro "$stage/${index}"`],
    ),
    'together=yes',
    'nsenter --mount=/proc/self/ns/mnt --root="$root" --wd="$stage" tools/ld --library-path tools/lib tools/bin/mount -n -c -a -T table 2>/dev/null || {',
    '  together=no',
    ...staged.map(one),
    '}',
    '[ . -ef "$root" ] || fail "a volume cannot be mounted at /"',
  ];
}
