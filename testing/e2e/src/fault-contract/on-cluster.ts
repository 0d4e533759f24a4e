// Injects faults into a cluster, and checks that a client pod on node-1 and the API show the effects that the
// fault contract (table.ts) specifies. Each row of that table is one fault.

import type { Node, Pod } from '@kubelab/api';
import type { FaultRecord } from '@kubelab/chaos';
import type { Test } from 'tap';
import { isBriefRun } from '../brief.js';
import type { Kubectl } from '../kubectl.js';
import { reportRetry } from '../report-retry.js';
import { until } from '../run.js';
import { observeFault, peerArgs } from './peer.js';
import { type ContractRow, commandOf, isNodeFault } from './table.js';

export interface FaultCluster {
  readonly kubeconfig: string;
  readonly kubectl: Kubectl;
  kubelab(...args: readonly string[]): Promise<string>;
}

export const waitOptions = { timeoutMs: 120_000, everyMs: 1_000 };
/**
 * A node that becomes NotReady later than this was detected by the heartbeat timeout. That timeout is 40 s
 * from the last heartbeat, which can be up to 10 s before the fault.
 */
const heartbeatTimeoutMsMin = 25_000;
/**
 * Sidecars for the probe types other than the server's httpGet. Their names sort after `server`, so that the
 * server stays first in containerStatuses.
 */
const sidecarProbes = [
  { name: 'with-tcp', type: 'tcpSocket', handler: { port: 7_001 } },
  { name: 'with-exec', type: 'exec', handler: { command: ['true'] } },
] as const;
const image = 'kubelab/node';
const labels = { test: 'fault-contract' };

/** Starts a server with a Service, unless it exists. Returns the addresses of the pod and the Service. */
export async function startServer(
  { kubectl }: FaultCluster,
  name: string,
  nodeName: string,
  { hasLiveness = false, hasSidecars = false } = {},
): Promise<string[]> {
  const probe = { httpGet: { port: 7_001 }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 4 };
  const container = {
    name: 'server',
    image,
    args: [...peerArgs, 'server', '/state/started'],
    volumeMounts: [{ name: 'state', mountPath: '/state' }],
    startupProbe: { ...probe, failureThreshold: 60 },
    readinessProbe: probe,
    ...(hasLiveness ? { livenessProbe: probe } : {}),
  };
  const sidecars = sidecarProbes.map(({ name, type, handler }) => ({
    name,
    image,
    command: ['sleep', '3600'],
    readinessProbe: { ...probe, httpGet: undefined, [type]: handler },
  }));
  const commonFields = { apiVersion: 'v1', metadata: { name, labels: { ...labels, server: name } } };
  const ports = ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port: 7_000 }));
  const spec = {
    nodeName,
    containers: [container, ...(hasSidecars ? sidecars : [])],
    volumes: [{ name: 'state', emptyDir: {} }],
    terminationGracePeriodSeconds: 1,
    tolerations: [{ operator: 'Exists' }],
  };
  const items = [
    { ...commonFields, kind: 'Pod', spec },
    { ...commonFields, kind: 'Service', spec: { selector: { server: name }, ports } },
  ];
  await kubectl.applyText(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=55s');
  const outputFormat = 'jsonpath={.items[0].status.podIP} {.items[1].spec.clusterIP}';
  return (await kubectl('get', `pod/${name}`, `service/${name}`, '-o', outputFormat)).split(' ');
}

export async function removeServers({ kubectl }: FaultCluster): Promise<void> {
  await kubectl('delete', 'pods,services', `--selector=test=${labels.test}`);
}

export async function inject({ kubelab }: FaultCluster, command: string): Promise<FaultRecord> {
  return JSON.parse(await kubelab('chaos', 'inject', ...command.split(' '), '-o', 'json'));
}

/**
 * Retries, because `kubelab chaos heal` waits only 20 s, and a node may need longer to boot on a busy
 * machine.
 */
export async function heal({ kubelab }: FaultCluster, id: string): Promise<void> {
  let retries = 0;
  const attempt = () =>
    kubelab('chaos', 'heal', id).catch((error: unknown) => {
      retries += 1;
      reportRetry(`kubelab chaos heal ${id}`, retries, String(error));
      throw error;
    });
  await until(`${id} is healed`, attempt, waitOptions);
}

/**
 * The arguments with which kubectl runs the test client (peer-main.ts) in a pod. /proc/1/exe is the pod's
 * Node.js binary.
 */
export const peerExecArgs = (pod: string, ...args: string[]): string[] => [
  'exec',
  '-i',
  pod,
  '--',
  '/proc/1/exe',
  ...peerArgs,
  ...args,
];

/**
 * Injects one fault against a server pod on `node`, and compares the client's connection states and the API
 * status with the row.
 */
export async function checkFaultEffects(
  t: Test,
  cluster: FaultCluster,
  row: ContractRow,
  node: string,
): Promise<void> {
  const { kubectl, kubeconfig } = cluster;
  const pod = row.name;
  const serverIps = await startServer(cluster, pod, node, {
    hasLiveness: isNodeFault(row),
    hasSidecars: row.failingProbes !== undefined,
  });
  let id = '';
  let injectedAtMs = 0;
  const [directView, serviceView] = await observeFault(row, {
    clientCommand: [
      kubectl.path,
      `--kubeconfig=${kubeconfig}`,
      ...peerExecArgs('client', 'client', ...serverIps.slice(0, row.affectsKubeProxy ? 1 : 2)),
    ],
    inject: async () => {
      ({ id, injectedAtMs } = await inject(cluster, commandOf(row, { node, pod })));
    },
    heal: async () => {
      const apiMatches = async () =>
        (await readStateFromApi(kubectl, { node, pod, injectedAtMs })) === row.api;
      const title = `${pod}: the API shows ${row.api}`;
      // A brief run does not wait for the heartbeat timeout, which the in-browser cluster's test covers in
      // virtual time.
      if (!isBriefRun || row.api !== 'nodeLost')
        await t.resolves(until(title, apiMatches, waitOptions), title);
      if (row.failingProbes !== undefined) {
        const probeTitle = `${pod}: only the probes ${row.failingProbes.join(', ')} fail`;
        await t.resolves(
          until(probeTitle, () => probesMatch(kubectl, row), waitOptions),
          probeTitle,
        );
      }
      await heal(cluster, id);
    },
  });
  t.strictSame(directView, row.expectedOutcomes, `${pod}: at the pod's address`);
  // A new connection to a Service depends on whether the endpoint has been removed yet.
  if (serviceView !== undefined)
    t.strictSame(
      { ...serviceView, fresh: row.expectedOutcomes.fresh },
      row.expectedOutcomes,
      `${pod}: through a Service`,
    );
}

async function probesMatch(kubectl: Kubectl, row: ContractRow): Promise<boolean> {
  const { status }: Pod = JSON.parse(await kubectl('get', 'pod', row.name, '-o', 'json'));
  const readiness = new Map(status?.containerStatuses?.map(({ name, ready }) => [name, ready]));
  return sidecarProbes.every(({ name, type }) => readiness.get(name) === !row.failingProbes?.includes(type));
}

/**
 * Classifies the fault's effect. `nodeLost` means NotReady after the heartbeat timeout, and `nodeDown` means
 * NotReady earlier.
 */
async function readStateFromApi(
  kubectl: Kubectl,
  { node, pod, injectedAtMs }: { node: string; pod: string; injectedAtMs: number },
): Promise<ContractRow['api']> {
  const nodeObject: Node = JSON.parse(await kubectl('get', 'node', node, '-o', 'json'));
  const readyCondition = nodeObject.status?.conditions?.find(({ type }) => type === 'Ready');
  const detectionMs = Date.parse(readyCondition?.lastTransitionTime ?? '') - injectedAtMs;
  if (readyCondition?.status !== 'True') return detectionMs > heartbeatTimeoutMsMin ? 'nodeLost' : 'nodeDown';
  const { status }: Pod = JSON.parse(await kubectl('get', 'pod', pod, '-o', 'json'));
  const [container] = status?.containerStatuses ?? [];
  if (container?.restartCount === 1 && container.lastState?.terminated?.exitCode === 137) return 'restarted';
  return container?.ready ? 'unchanged' : 'notReady';
}

/**
 * Checks effects that table.ts does not cover: the measured packet loss, jitter and bandwidth, and a pod's
 * isolation from the API.
 */
export async function checkMeasuredFaults(t: Test, cluster: FaultCluster): Promise<void> {
  const serverIps = await startServer(cluster, 'measured', 'node-2');
  const runPeerIn = async (pod: string, ...args: string[]) =>
    JSON.parse(await cluster.kubectl(...peerExecArgs(pod, ...args)));
  const withFault = async <T>(command: string, action: () => Promise<T>) => {
    const { id } = await inject(cluster, command);
    return action().finally(() => heal(cluster, id));
  };
  const measure = (protocol: string) => async () => {
    const results: number[][] = [];
    for (const host of serverIps) results.push(await runPeerIn('client', 'measure', host, protocol));
    return results;
  };
  for (const timesMs of await withFault(
    'pod-link client measured --one-way --loss 50% --jitter 600ms',
    measure('udp'),
  )) {
    const sortedMs = timesMs.toSorted((a, b) => a - b);
    t.ok(timesMs.length > 65 && timesMs.length < 135, `${timesMs.length} of 200 datagrams return`);
    // The spread ignores about ten outliers at each end.
    t.ok((sortedMs.at(-10) ?? 0) - (sortedMs[10] ?? 0) > 250, 'the datagram delays vary', {
      sorted: sortedMs,
    });
  }
  const measureWithDelay = () => withFault('pod-delay client measured --delay 5ms', measure('tcp'));
  for (const [timeMs = 0] of await withFault(
    'pod-link client measured --bandwidth 100KB/s',
    measureWithDelay,
  )) {
    t.ok(
      timeMs > 1_900 && timeMs < 15_000,
      `200 kB take ${Math.round(timeMs)} ms at 100 kB/s, with a second fault`,
    );
  }
  const probeApi = () => Promise.all(['measured', 'client'].map((pod) => runPeerIn(pod, 'api')));
  t.strictSame(
    await withFault('isolate server=measured --from api', probeApi),
    ['silent', 'works'],
    'only the isolated pod cannot reach the API',
  );
  t.strictSame(await probeApi(), ['works', 'works']);
}
