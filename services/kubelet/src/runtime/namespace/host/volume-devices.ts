import type { StageStep } from '@kubelab/launcher';
import { isWithin } from '../../../machine/mount-table.adapter.js';
import type { ContainerConfig } from '../../cri.js';
import { resolveFolderInRoot, resolveInRoot } from '../image/rootfs-paths.adapter.js';
import { listHostDevices, providedDevices } from './host.adapter.js';

/** The devices that runc's device cgroup allows in every container. */
const allowedDevices = [...providedDevices.filter((path) => path !== '/dev/console'), '/dev/net/tun'];

/** Returns the host devices that the container's volumes contain, and that it must not open. */
export async function findForbiddenDevices(config: ContainerConfig): Promise<string[]> {
  const sources = await findSourcesWithDevices(config);
  if (sources.length === 0) return [];
  return (await listHostDevices(allowedDevices)).filter((device) =>
    sources.some((source) => isWithin(device, source)),
  );
}

/** Returns the folders of /dev that an unprivileged container's volumes contain. */
export async function findDeviceFolders(config: ContainerConfig): Promise<string[]> {
  const paths = (await findSourcesWithDevices(config)).map((source) => (source === '/' ? '/dev' : source));
  const folders = await Promise.all(paths.map((path) => resolveFolderInRoot('', path)));
  // /dev/shm holds no devices.
  return [
    ...new Set(paths.filter((path, index) => folders[index] !== undefined && !isWithin(path, '/dev/shm'))),
  ];
}

async function findSourcesWithDevices({ mounts, linux }: ContainerConfig): Promise<string[]> {
  if (linux?.securityContext.privileged === true) return [];
  const hostMounts = mounts.filter(({ image }) => image === undefined);
  const sources = await Promise.all(hostMounts.map(({ hostPath }) => resolveInRoot('', hostPath)));
  return sources.filter((source) => source === '/' || isWithin(source, '/dev'));
}

/**
 * Replaces a device cgroup: each device becomes a `nodev` mount, which the volumes inherit. `nodev` on all of
 * /dev would also disable /dev/ptmx, which does not work as a mount of its own.
 */
export const planDeviceBlocking = (devices: readonly string[]): StageStep[] =>
  devices.flatMap((at): StageStep[] => [
    { type: 'bind', at, source: at },
    { type: 'noDevices', at },
  ]);
