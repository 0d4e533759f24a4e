import dns from 'node:dns';
import { promisify } from 'node:util';
import { fixedIp, parseInstanceName } from '@kubelab/topology';
import { containerAddress } from '../cluster/container-layout.js';

/**
 * Returns whether a component's container has a different IP address from the one in docker-compose.yml, as
 * after a `docker network connect` without `--ip`. Returns false if the container's name does not resolve.
 */
export async function hasAddressChanged(networkPrefix: string, name: string): Promise<boolean> {
  const instance = parseInstanceName(name);
  if (instance === undefined) return false;
  // `installContainerNameLookup` replaces `dns.lookup`, and `dns.promises` would bypass that replacement.
  const lookup = promisify(dns.lookup);
  const lookupResult = await lookup(containerAddress(instance, 'wire').host, { family: 4 }).catch(
    () => undefined,
  );
  return lookupResult !== undefined && lookupResult.address !== fixedIp(networkPrefix, instance);
}
