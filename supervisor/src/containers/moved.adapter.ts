import dns from 'node:dns';
import { promisify } from 'node:util';
import { instanceNamed } from '@kubelab/topology';
import { containerAddress, fixedIp } from '../cluster/container-deployment.js';

/**
 * Returns whether a component's container has another address than in docker-compose.yml, as after a
 * `docker network connect` without `--ip`. A container whose name is not found has not moved.
 */
export async function hasMoved(net: string, name: string): Promise<boolean> {
  const instance = instanceNamed(name);
  if (instance === undefined) return false;
  // dns.promises would bypass installContainerNameLookup().
  const lookup = promisify(dns.lookup);
  const found = await lookup(containerAddress(instance, 'wire').host, { family: 4 }).catch(() => undefined);
  return found !== undefined && found.address !== fixedIp(net, instance);
}
