import type { StageStep } from '@kubelab/launcher';
import { isWithin } from '../../../machine/mount-table.adapter.js';
import type { ContainerConfig } from '../../cri.js';
import { resolveInRoot } from '../image/rootfs-paths.adapter.js';
import { listHostDevices, providedDevices } from './host.adapter.js';

/** The devices that runc's device cgroup allows in every container. */
const allowedDevices = [...providedDevices.filter((path) => path !== '/dev/console'), '/dev/net/tun'];

/** Returns the host devices that the container's volumes contain, and that it must not open. */
export async function findForbiddenDevices({ mounts, linux }: ContainerConfig): Promise<string[]> {
  if (linux?.securityContext.privileged === true) return [];
  const hostMounts = mounts.filter(({ image }) => image === undefined);
  const sources = await Promise.all(hostMounts.map(({ hostPath }) => resolveInRoot('', hostPath)));
  if (!sources.some((source) => source === '/' || isWithin(source, '/dev'))) return [];
  return (await listHostDevices(allowedDevices)).filter((device) =>
    sources.some((source) => isWithin(device, source)),
  );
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
