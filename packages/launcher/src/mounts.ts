// Adds a container's mount setup to a `Plan`, a list of system calls that the launcher executable runs later.
// `plan.call` takes an error label and a system call that must succeed, and `plan.tryCall` tolerates errors.

import { AT, errno, MS, O } from './linux.js';
import type { Plan } from './plan.js';
import { type Mount, type Spec, UnsupportedFeatureError } from './spec.js';
import {
  createIfMissing,
  hideFolder,
  makeAllReadOnly,
  moveDescriptor,
  open,
  pivotRoot,
  restrictMount,
  whenFolder,
} from './syscall-helpers.js';

/** The devices and links that every container has (runtime-spec, config-linux.md and runtime-linux.md). */
export const defaultDevices = ['null', 'zero', 'full', 'random', 'urandom', 'tty'].map(
  (name) => `/dev/${name}`,
);
const defaultLinks = {
  '/dev/ptmx': 'pts/ptmx',
  '/dev/fd': '/proc/self/fd',
  '/dev/stdin': '/proc/self/fd/0',
  '/dev/stdout': '/proc/self/fd/1',
  '/dev/stderr': '/proc/self/fd/2',
};
const mountFlags: Readonly<Record<string, number>> = {
  rw: 0,
  ro: MS.RDONLY,
  nosuid: MS.NOSUID,
  nodev: MS.NODEV,
  noexec: MS.NOEXEC,
  strictatime: MS.STRICTATIME,
};
const bindOptions = ['rbind', 'rprivate', 'rslave', 'rro'];
/** The sources of bind mounts get consecutive descriptor numbers, starting with this one. */
const firstSourceDescriptor = 100;

/**
 * Sets up a bundle's mounts, and makes its root filesystem the root of this process. The mount namespace must
 * be new. `setFileOwner` runs after the host's files are opened, and before the first file is created.
 *
 * Other containers of the pod may replace directories in shared volumes with symlinks at any time. So the
 * kernel resolves each destination with the container as the root directory, and /proc is mounted only after
 * all paths are created, because its symlinks could escape that root. The sources of bind mounts lie outside
 * that root, so they are opened first. The working directory is the host's /proc/self/fd, which makes a
 * descriptor's number a relative path to the source.
 */
export function enterRootfs(plan: Plan, spec: Spec, setFileOwner: () => void): void {
  const { root, linux } = spec;
  const { terminal, cwd } = spec.process;
  const createsDevices = !spec.mounts.some(
    ({ type, destination }) => type === 'bind' && destination === '/dev',
  );
  const deviceMounts = defaultDevices.map((path) => ({
    type: 'bind',
    source: path,
    destination: path,
    options: [],
  }));
  const mounts = [
    ...spec.mounts.filter(({ type }) => type !== 'proc'),
    ...(createsDevices ? deviceMounts : []),
  ];
  const mountUnderProc = mounts.find(({ destination }) => `${destination}/`.startsWith('/proc/'));
  if (mountUnderProc !== undefined)
    throw new UnsupportedFeatureError(`a mount at ${mountUnderProc.destination}`);

  plan.call(`mount ${root.path}`, 'mount', root.path, root.path, 0, MS.BIND | MS.REC);
  const bindSources = [
    ...new Set(['/dev/null', ...mounts.flatMap(({ type, source }) => (type === 'bind' ? [source] : []))]),
  ];
  for (const [index, source] of bindSources.entries())
    moveDescriptor(plan, open(plan, source, O.PATH), firstSourceDescriptor + index);
  const descriptorOf = (source: string) => String(firstSourceDescriptor + bindSources.indexOf(source));
  const [hostRoot, containerRoot] = [open(plan, '/', O.PATH), open(plan, root.path, O.PATH)];
  const fdDirectory = open(plan, '/proc/self/fd', O.PATH);
  plan.call('chroot', 'chroot', root.path);
  plan.call('chdir', 'fchdir', fdDirectory);
  setFileOwner();

  for (const entry of mounts) {
    const { type, source, destination } = entry;
    const createFolder = () => createPath(plan, destination, 'folder');
    if (type === 'bind')
      whenFolder(plan, descriptorOf(source), createFolder, () => createPath(plan, destination, 'file'));
    else createFolder();
    mount(plan, entry, type === 'bind' ? descriptorOf(source) : source);
  }
  if (createsDevices) {
    for (const [path, target] of Object.entries(defaultLinks))
      plan.tryCall('symlinkat', target, AT.FDCWD, path);
    if (terminal) createPath(plan, '/dev/console', 'file');
  }
  const procMounts = spec.mounts.filter(({ type }) => type === 'proc');
  for (const path of [cwd, ...procMounts.map(({ destination }) => destination)])
    createPath(plan, path, 'folder');
  for (const entry of procMounts) mount(plan, entry, entry.source);
  for (const path of linux.readonlyPaths) makeReadOnly(plan, path);
  for (const path of linux.maskedPaths) maskPath(plan, path, descriptorOf('/dev/null'));

  plan.call('chdir', 'fchdir', hostRoot);
  plan.call('chroot', 'chroot', '.');
  plan.call('chdir', 'fchdir', containerRoot);
  pivotRoot(plan);
  // If these descriptors stayed open, the working directory or the program's path could reach the host
  // through /proc/self/fd (CVE-2024-21626).
  for (const descriptor of [
    hostRoot,
    containerRoot,
    fdDirectory,
    ...bindSources.map((_, index) => firstSourceDescriptor + index),
  ])
    plan.tryCall('close', descriptor);
  if (root.readonly) restrictMount(plan, '/', MS.RDONLY);
}

function createPath(plan: Plan, path: string, type: 'folder' | 'file'): void {
  const segments = path.split('/').slice(1);
  for (const index of segments.keys()) {
    const isFile = type === 'file' && index === segments.length - 1;
    const partialPath = `/${segments.slice(0, index + 1).join('/')}`;
    createIfMissing(plan, partialPath, isFile ? 'file' : 'folder');
  }
}

function mount(plan: Plan, { type, source, destination, options }: Mount, sourcePath: string): void {
  const errorContext = `error mounting "${source}" to rootfs at "${destination}"`;
  const flags = options.reduce((sum, option) => sum | (mountFlags[option] ?? 0), 0);
  const nonFlagOptions = options.filter((option) => mountFlags[option] === undefined);
  if (type !== 'bind') {
    plan.call(errorContext, 'mount', sourcePath, destination, type, flags, nonFlagOptions.join(','));
    return;
  }
  const unknownOption = nonFlagOptions.find((option) => !bindOptions.includes(option));
  if (unknownOption !== undefined) throw new UnsupportedFeatureError(`the mount option ${unknownOption}`);
  plan.call(errorContext, 'mount', sourcePath, destination, 0, MS.BIND | MS.REC);
  if (options.includes('rprivate')) plan.call(errorContext, 'mount', 0, destination, 0, MS.PRIVATE | MS.REC);
  if (flags !== 0) restrictMount(plan, destination, flags);
  if (options.includes('rro')) plan.check(errorContext, makeAllReadOnly(plan, destination));
}

function makeReadOnly(plan: Plan, path: string): void {
  plan.block((skip) => {
    const bindResult = plan.tryCall('mount', path, path, 0, MS.BIND | MS.REC);
    plan.whenEqual(bindResult, -errno.NOENT, skip);
    plan.check(`make ${path} read-only`, bindResult);
    restrictMount(plan, path, MS.RDONLY);
  });
}

function maskPath(plan: Plan, path: string, devNull: string): void {
  plan.block((skip) => {
    const bindResult = plan.tryCall('mount', devNull, path, 0, MS.BIND);
    plan.whenEqual(bindResult, -errno.NOENT, skip);
    plan.whenEqual(
      bindResult,
      -errno.NOTDIR,
      () => hideFolder(plan, path),
      () => plan.check(`hide ${path}`, bindResult),
    );
  });
}
