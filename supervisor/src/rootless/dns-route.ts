import type { World } from '@kubelab/world';
import { routableDnsAddresses } from '../cluster/addresses.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { systemPath } from './contract.js';

/**
 * Makes the addresses of routable DNS servers local to the cluster's network namespace. The kernel cannot
 * translate a Service's address to a loopback address, so each query would pass through a kube-proxy process.
 */
export async function addDnsRoute(
  { processes }: World,
  { port }: Pick<ClusterOptions, 'port'>,
): Promise<void> {
  // An address on `lo` would become the default source address of interfaces that have none.
  const { exitCode, stderr } = await processes.run({
    command: 'ip',
    args: ['route', 'add', 'local', routableDnsAddresses(port).range, 'dev', 'lo'],
    env: { PATH: systemPath },
    workingDirectory: '/',
    timeoutMs: 60_000,
    outputBytesMax: 4_096,
  });
  if (exitCode !== 0) throw new Error(`cannot add the DNS route: ${new TextDecoder().decode(stderr)}`);
}
