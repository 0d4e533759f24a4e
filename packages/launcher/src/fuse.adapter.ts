// The system calls that a FUSE server needs and Node.js does not offer.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { Architecture } from './executable.js';
import { Plan, type Variable } from './plan.js';
import { firstFreeDescriptor, withAnonymousLauncher } from './sockets/anonymous-launcher.adapter.js';

export const sentinelName = '.kubelab-sentinel';
export const sentinelBytes = 4096;
/** A sentinel lives for two periods, which is too short for the kernel's periodic writeback. */
const sentinelPeriodSeconds = 2;

const AT_FDCWD = -100;
const O_RDWR = 2;
const MS_NODEV = 4;
const MNT_DETACH = 2;
const PROT_READ_WRITE = 3;
const MAP_SHARED = 1;
const POLLIN = 1;

/**
 * Starts the process that owns a FUSE mount. It mounts `device`, an open /dev/fuse, and prints a line. When
 * its parent exits, even by SIGKILL, it unmounts and exits.
 *
 * Meanwhile it keeps a dirty page in the file system. In each period it opens `sentinelName`, dirties the
 * file through a mapping, and calls fstatfs on it. For each byte on stdin it calls syncfs, then fstatfs on
 * the root, and begins a new period.
 */
export function startMountKeeper(device: number, mountPoint: string): ChildProcess {
  return withAnonymousLauncher(
    (architecture) => keeperPlan(architecture, mountPoint),
    ({ command, args, descriptors }) =>
      spawn(command, args, {
        argv0: 'kubelab-mount',
        env: {},
        stdio: ['pipe', 'pipe', 'inherit', ...descriptors, device],
      }),
  );
}

function keeperPlan(architecture: Architecture, mountPoint: string): Uint8Array {
  const plan = new Plan(architecture);
  const options = `fd=${firstFreeDescriptor},rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions`;
  plan.call('mount', 'mount', 'kubelab', mountPoint, 'fuse.kubelab', MS_NODEV, options);
  // The server must hold the only descriptor, so that its exit fails all requests instead of blocking them.
  plan.tryCall('close', firstFreeDescriptor);
  plan.print(1, 'mounted\n');
  keepSentinels(plan, plan.tryCall('openat', AT_FDCWD, mountPoint, 0));
  plan.tryCall('umount2', mountPoint, MNT_DETACH);
  plan.exit(0);
  return plan.encode();
}

function keepSentinels(plan: Plan, root: Variable): void {
  const scratch = plan.allocate(new Uint8Array(256));
  const stdinPoll = plan.allocateWords(POLLIN * 2 ** 32);
  const timeout = plan.allocateWords(0, 0);
  const previous = { file: plan.variable(-1), page: plan.variable() };
  plan.loop((leave) => {
    const file = plan.tryCall('openat', root, sentinelName, O_RDWR);
    const page = plan.tryCall('mmap', 0, sentinelBytes, PROT_READ_WRITE, MAP_SHARED, file, 0);
    // Any call that stores its result in the page makes the page dirty.
    plan.when(plan.tryCall('clock_gettime', 0, page), 'failed', leave);
    plan.tryCall('fstatfs', file, scratch);
    plan.set({ address: timeout }, sentinelPeriodSeconds);
    plan.set({ address: timeout + 8 }, 0);
    plan.when(plan.tryCall('ppoll', stdinPoll, 1, timeout, 0, 0), 'positive', () => {
      plan.when(plan.tryCall('read', 0, scratch, 1), 'zero', leave);
      plan.tryCall('syncfs', root);
      plan.tryCall('fstatfs', root, scratch);
    });
    plan.when(previous.file, 'succeeded', () => {
      // Truncation discards the dirty page without writing it.
      plan.tryCall('ftruncate', previous.file, 0);
      plan.tryCall('munmap', previous.page, sentinelBytes);
      plan.tryCall('close', previous.file);
    });
    plan.set(previous.file, file);
    plan.set(previous.page, page);
  });
}

/**
 * Makes a system call in a child process, and returns its errno, or 0. A Buffer is an absolute path, and
 * stands for two arguments: a directory descriptor and the path.
 */
export function callWithPaths(
  name: 'mknodat' | 'renameat2',
  ...values: readonly (Buffer | number)[]
): number {
  const buildPlan = (architecture: Architecture): Uint8Array => {
    const plan = new Plan(architecture);
    const operands = values.flatMap((value) =>
      typeof value === 'number' ? value : [AT_FDCWD, plan.allocate(Buffer.concat([value, Buffer.of(0)]))],
    );
    plan.exit(plan.compute('multiply', plan.tryCall(name, ...operands), -1));
    return plan.encode();
  };
  const { error, status } = withAnonymousLauncher(buildPlan, ({ command, args, descriptors }) =>
    spawnSync(command, args, { env: {}, stdio: ['ignore', 'ignore', 'inherit', ...descriptors] }),
  );
  if (status === null) throw error ?? new Error(`the process for ${name} was killed`);
  return status;
}
