import { UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { hollowPodRanges, networkOf, routedRanges, subnetOf } from '../cluster/addresses.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';

/**
 * Higher than the route metrics of the nodes' routes. The cluster's port is added to the metric, because two
 * clusters can have equal ranges.
 */
const routeMetricMin = 4_096;
/** A routing rule only takes effect if it precedes the main table's rule, which has the priority 32766. */
const rulePriorityMax = 32_000;
const searchPath = ['/usr/sbin', '/sbin', '/usr/bin', '/bin'];

/**
 * Makes the ranges of pods and Services unreachable on this machine, except where a node has set a route.
 * Otherwise packets take the default route while nodes start or are down. Idempotent. Throws UsageError.
 */
export async function blockRanges(world: World, cluster: ClusterOptions): Promise<void> {
  for (const range of await rangesToBlock(world, cluster))
    await runIpCommand(world, cluster, ['route', 'replace', ...unreachableRouteArgs(cluster, range)]);
  await blockForPods(world, cluster, hollowPodRanges(cluster));
}

/** Undoes `blockRanges`. Call it after all components and pods have exited. Idempotent. */
export async function unblockRanges(world: World, cluster: ClusterOptions): Promise<void> {
  for (const range of await rangesToBlock(world, cluster))
    await runIpCommand(world, cluster, ['route', 'flush', 'type', ...unreachableRouteArgs(cluster, range)]);
  await blockForPods(world, cluster, []);
}

/**
 * With the process runtime, only pods on external nodes that joined the cluster have addresses outside the
 * loopback network.
 */
async function rangesToBlock({ disk }: World, cluster: ClusterOptions): Promise<string[]> {
  if (cluster.runtime === 'namespace' || cluster.advertiseAddress === undefined) return routedRanges(cluster);
  const hasIpCommandByFolder = await Promise.all(searchPath.map((folder) => disk.exists(`${folder}/ip`)));
  return hasIpCommandByFolder.includes(true) ? [`10.${64 + subnetOf(cluster.port)}.128.0/17`] : [];
}

/**
 * The machine's own network may use the addresses of simulated pods on hollow nodes, so these ranges are
 * blocked only for traffic from real pods.
 */
async function blockForPods(world: World, cluster: ClusterOptions, ranges: readonly string[]): Promise<void> {
  if (cluster.runtime !== 'namespace' || cluster.hollowNodes === 0) return;
  const ruleArgs = [
    'priority',
    String(1 + (cluster.port % rulePriorityMax)),
    'from',
    networkOf(cluster).podRange,
  ];
  await runIpCommand(world, cluster, ['rule', 'flush', ...ruleArgs]);
  for (const range of ranges)
    await runIpCommand(world, cluster, ['rule', 'add', ...ruleArgs, 'to', range, 'unreachable']);
}

const unreachableRouteArgs = ({ port }: ClusterOptions, range: string) => [
  'unreachable',
  range,
  'metric',
  String(routeMetricMin + port),
];

async function runIpCommand(
  world: World,
  { runtime }: ClusterOptions,
  commandArgs: readonly string[],
): Promise<void> {
  const args = [commandArgs.some((part) => part.includes(':')) ? '-6' : '-4', ...commandArgs];
  const { exitCode, stderr } = await world.processes.run({
    command: 'ip',
    args,
    env: { PATH: searchPath.join(':') },
    workingDirectory: '/',
    timeoutMs: 30_000,
    outputBytesMax: 4_096,
  });
  const errorOutput = new TextDecoder().decode(stderr).trim();
  // Ignore permission errors, because the process runtime must work without root. `join-command` shows
  // non-root users which route to set.
  if (runtime !== 'namespace' && /not permitted|denied/i.test(errorOutput)) return;
  if (exitCode !== 0) throw new UsageError(`'ip ${args.join(' ')}' failed: ${errorOutput}`);
}
