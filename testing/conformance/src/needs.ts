import { spawnSync } from 'node:child_process';
import type { Connection } from '@kubelab/e2e/connection';
import type { Prerequisite } from './contract.js';
import { fieldAt, including } from './match.js';

/** Facts about the cluster that decide which conformance checks can run. */
export interface ClusterFacts {
  readonly version: string;
  readonly minorVersion: number;
  /** The unmet prerequisites, each with the reason that the report shows for skipped checks. */
  readonly unmetNeeds: ReadonlyMap<Prerequisite, string>;
}

export async function detectClusterFacts(
  connection: Connection,
  { slow }: { readonly slow: boolean },
): Promise<ClusterFacts> {
  const versionResponse = await connection.call('GET', '/version');
  if (versionResponse.code !== 200)
    throw new Error(
      `${connection.server.href} returned ${versionResponse.code} for /version: ${versionResponse.text.slice(0, 200)}`,
    );
  const nodes = fieldAt((await connection.call('GET', '/api/v1/nodes')).body, 'items');
  const readyNodes = (Array.isArray(nodes) ? nodes : []).filter(
    (node) =>
      including({ type: 'Ready', status: 'True' })(fieldAt(node, 'status.conditions')) &&
      fieldAt(node, 'spec.unschedulable') !== true,
  );
  const runtimes = readyNodes.map((node) => String(fieldAt(node, 'status.nodeInfo.containerRuntimeVersion')));
  const dnsResponse = await connection.call('GET', '/api/v1/namespaces/kube-system/services/kube-dns');
  const unmetNeeds = new Map<Prerequisite, string>();
  if (readyNodes.length === 0) unmetNeeds.set('nodes', 'needs a ready node');
  if (readyNodes.length < 2) unmetNeeds.set('two nodes', 'needs two ready nodes');
  if (readyNodes.length === 0 || runtimes.some((runtime) => runtime.startsWith('process:')))
    unmetNeeds.set(
      'isolated containers',
      'needs containers with their own users and files (--runtime namespace)',
    );
  if (!/^(127\.|localhost$|\[::1\]$)/.test(connection.server.hostname))
    unmetNeeds.set('webhooks', 'needs a cluster on this machine, whose apiserver reaches 127.0.0.1');
  if (dnsResponse.code !== 200) unmetNeeds.set('DNS', 'needs cluster DNS');
  else if (unmetNeeds.has('isolated containers') && !canBindMount())
    unmetNeeds.set('DNS', 'needs containers with their own resolv.conf (root, or --runtime namespace)');
  if (spawnSync('kubectl', ['version', '--client']).status !== 0) unmetNeeds.set('kubectl', 'needs kubectl');
  if (!slow) unmetNeeds.set('patience', 'takes several minutes; run it with --slow');
  return {
    version: String(fieldAt(versionResponse.body, 'gitVersion')),
    minorVersion: Number.parseInt(String(fieldAt(versionResponse.body, 'minor')), 10),
    unmetNeeds,
  };
}

/**
 * Whether bind mounts are permitted, which the process runtime needs to give each pod a separate resolv.conf
 * (docs/tasks/networking.md).
 */
function canBindMount(): boolean {
  const bind = 'mount --bind /etc/resolv.conf /etc/resolv.conf';
  return spawnSync('unshare', ['--mount', '--propagation', 'slave', 'sh', '-c', bind]).status === 0;
}
