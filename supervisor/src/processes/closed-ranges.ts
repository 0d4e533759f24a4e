import { UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { routedRanges } from '../cluster/addresses.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';

/** Above the metrics of the nodes' routes. The port is added, because two clusters can have equal ranges. */
const metricMin = 4_096;

/**
 * Makes the ranges of pods and Services unreachable on this machine, except where a node has set a route.
 * Otherwise packets take the default route while nodes start or are down. Idempotent. Throws UsageError.
 */
export async function closeRanges(world: World, cluster: ClusterOptions): Promise<void> {
  for (const range of routedRanges(cluster)) await ipRoute(world, 'replace', routeOf(cluster, range));
}

/** Undoes closeRanges(). Call it after all components and pods have ended. Idempotent. */
export async function releaseRanges(world: World, cluster: ClusterOptions): Promise<void> {
  for (const range of routedRanges(cluster))
    await ipRoute(world, 'flush', ['type', ...routeOf(cluster, range)]);
}

const routeOf = ({ port }: ClusterOptions, range: string) => [
  'unreachable',
  range,
  'metric',
  String(metricMin + port),
];

async function ipRoute(world: World, verb: 'replace' | 'flush', route: readonly string[]): Promise<void> {
  const args = [route.some((part) => part.includes(':')) ? '-6' : '-4', 'route', verb, ...route];
  const { exitCode, stderr } = await world.processes.run({
    command: 'ip',
    args,
    env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' },
    workingDirectory: '/',
    timeoutMs: 30_000,
    outputBytesMax: 4_096,
  });
  if (exitCode !== 0)
    throw new UsageError(`'ip ${args.join(' ')}' failed: ${new TextDecoder().decode(stderr).trim()}`);
}
