import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Event, Pod, Service } from '@kubelab/api';
import { describeMachine } from '../machine.js';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { type AdminCredentials, getOnNewConnection, isAdminCredentials, JsonApiClient } from './requests.js';

const replicas = 6;
const pauseBetweenRequestsMs = 100;
const podsTimeoutMs = 180_000;
const podsPath = '/api/v1/namespaces/default/pods?labelSelector=app%3Dweb';
const configMapsPath = '/api/v1/namespaces/default/configmaps';

export interface LoadOptions {
  readonly root: string;
  /** How long the machine is overloaded, for each kind of cluster. */
  readonly seconds: number;
  /** The number of CPU-bound processes that overload the machine. */
  readonly busyProcessCount: number;
  readonly only: string | undefined;
  readonly json: boolean;
}

interface Metrics {
  readonly loadAverage: number;
  readonly requests: number;
  /** The number of failed requests. */
  readonly failed: number;
  readonly slowestMs: number;
  /** How often a node was considered lost. */
  readonly nodesNotReady: number;
  readonly evictions: number;
  readonly podsReplaced: number;
  readonly restarts: number;
  /** The first five error messages. */
  readonly failures: readonly string[];
}

/**
 * Overloads the machine's CPUs and counts false alarms: NotReady nodes, evictions and container restarts. No
 * fault is injected, so each count should be 0.
 */
export async function benchLoad(options: LoadOptions): Promise<void> {
  const clusterKinds = [
    { name: 'processes', run: measureProcessCluster },
    { name: 'embedded', run: measureEmbeddedCluster },
  ].filter(({ name }) => options.only === undefined || name.includes(options.only));
  for (const { name, run } of clusterKinds) {
    const metrics = await run(options);
    const runInfo = {
      name,
      busy: options.busyProcessCount,
      seconds: options.seconds,
      ...describeMachine(options.root),
    };
    process.stdout.write(
      options.json ? `${JSON.stringify({ ...runInfo, ...metrics })}\n` : formatReport(runInfo, metrics),
    );
  }
}

function formatReport(
  runInfo: {
    readonly name: string;
    readonly busy: number;
    readonly seconds: number;
    readonly machine: string;
  },
  metrics: Metrics,
): string {
  const { requests, failed, slowestMs, nodesNotReady, evictions, podsReplaced, restarts } = metrics;
  const lines = [
    `${runInfo.name}, beside ${runInfo.busy} busy processes for ${runInfo.seconds} s (load average ${metrics.loadAverage.toFixed(0)}):`,
    `  ${requests} requests, ${failed} failed, the slowest took ${Math.round(slowestMs)} ms`,
    `  nodes not ready ${nodesNotReady}, evictions ${evictions}, pods replaced ${podsReplaced}, containers restarted ${restarts}`,
    ...metrics.failures.map((failure) => `  ${failure}`),
    `  ${runInfo.machine}`,
  ];
  return `${lines.join('\n')}\n`;
}

async function measureProcessCluster(options: LoadOptions): Promise<Metrics> {
  const cluster = new BenchCluster(options.root);
  try {
    // Starts two real nodes and no hollow (simulated) nodes.
    await cluster.up(2, 0);
    const readPkiFile = (file: string) =>
      readFileSync(join(cluster.processes.dataDirectory, 'pki', file), 'utf8');
    const credentials = {
      url: cluster.url,
      ca: readPkiFile('ca.crt'),
      cert: readPkiFile('admin.crt'),
      key: readPkiFile('admin.key'),
    };
    return await measureUnderLoad(credentials, options);
  } finally {
    await cluster.remove();
  }
}

async function measureEmbeddedCluster(options: LoadOptions): Promise<Metrics> {
  const script = join(options.root, 'testing/bench/dist/src/load/embedded-main.js');
  const child = spawn(process.execPath, [script], { stdio: ['pipe', 'pipe', 'inherit'] });
  const childExit = once(child, 'exit');
  try {
    const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), childExit]);
    const credentials: unknown = typeof line === 'string' ? JSON.parse(line) : undefined;
    if (!isAdminCredentials(credentials)) throw new Error('the embedded cluster did not start');
    return await measureUnderLoad(credentials, options);
  } finally {
    child.stdin.end();
    await childExit;
  }
}

async function measureUnderLoad(credentials: AdminCredentials, options: LoadOptions): Promise<Metrics> {
  const api = new JsonApiClient(credentials);
  const busyProcesses: ChildProcess[] = [];
  try {
    const url = await deploy(api);
    const podsBefore = await listReadyPods(api);
    for (let count = 0; count < options.busyProcessCount; count += 1)
      busyProcesses.push(spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' }));
    const endAtMs = performance.now() + options.seconds * 1000;
    const latenciesMs: number[] = [];
    const failures: string[] = [];
    const repeatRequest = async (request: (round: number) => Promise<unknown>) => {
      for (let round = 0; performance.now() < endAtMs; round += 1) {
        const startedAtMs = performance.now();
        await request(round).catch((error: unknown) => failures.push(String(error)));
        latenciesMs.push(performance.now() - startedAtMs);
        await sleep(pauseBetweenRequestsMs);
      }
    };
    const buildMetadata = (round: number) => ({ name: `load-${round}` });
    await Promise.all([
      repeatRequest(() => getOnNewConnection(url)),
      repeatRequest(() => api.call('GET', podsPath)),
      repeatRequest((round) => api.call('POST', configMapsPath, { metadata: buildMetadata(round) })),
    ]);
    const [loadAverage = 0] = loadavg();
    for (const child of busyProcesses) child.kill('SIGKILL');
    return {
      loadAverage,
      requests: latenciesMs.length,
      failed: failures.length,
      slowestMs: Math.max(...latenciesMs),
      ...(await countFalseAlarms(api, podsBefore)),
      failures: failures.slice(0, 5),
    };
  } finally {
    for (const child of busyProcesses) child.kill('SIGKILL');
    api.close();
  }
}

/** Creates a Deployment and a Service, and returns the Service's URL when all pods are ready. */
async function deploy(api: JsonApiClient): Promise<string> {
  const labels = { app: 'web' };
  const container = {
    name: 'echo',
    image: 'kubelab/echo',
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 5, timeoutSeconds: 10 },
  };
  await api.call('POST', '/apis/apps/v1/namespaces/default/deployments', {
    metadata: { name: 'web' },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  });
  const spec = { selector: labels, ports: [{ port: 80, targetPort: 8080 }] };
  const service = await api.call('POST', '/api/v1/namespaces/default/services', {
    metadata: { name: 'web' },
    spec,
  });
  const deadlineAtMs = performance.now() + podsTimeoutMs;
  while ((await listReadyPods(api)).length < replicas) {
    if (performance.now() > deadlineAtMs) throw new Error('the pods were not ready in time');
    await sleep(500);
  }
  const url = `http://${(service as Service).spec?.clusterIP}/`;
  while (
    !(await getOnNewConnection(url).then(
      () => true,
      () => false,
    ))
  ) {
    if (performance.now() > deadlineAtMs) throw new Error(`${url} did not answer in time`);
    await sleep(500);
  }
  return url;
}

async function listReadyPods(api: JsonApiClient): Promise<Pod[]> {
  const { items } = (await api.call('GET', podsPath)) as { items: Pod[] };
  return items.filter(({ status }) =>
    status?.conditions?.some(
      ({ type, status: conditionStatus }) => type === 'Ready' && conditionStatus === 'True',
    ),
  );
}

async function countFalseAlarms(api: JsonApiClient, podsBefore: readonly Pod[]) {
  const { items: events } = (await api.call('GET', '/api/v1/events')) as { items: Event[] };
  const { items: podsAfter } = (await api.call('GET', podsPath)) as { items: Pod[] };
  const countEvents = (reason: string, kind: string) =>
    events
      .filter((event) => event.reason === reason && event.involvedObject?.kind === kind)
      .reduce((sum, event) => sum + (event.count ?? 1), 0);
  const remainingUids = new Set(podsAfter.map(({ metadata }) => metadata.uid));
  const containerStatuses = podsAfter.flatMap(({ status }) => status?.containerStatuses ?? []);
  return {
    nodesNotReady: countEvents('NodeNotReady', 'Node'),
    evictions: countEvents('TaintManagerEviction', 'Pod'),
    podsReplaced: podsBefore.filter(({ metadata }) => !remainingUids.has(metadata.uid)).length,
    restarts: containerStatuses.reduce((sum, { restartCount }) => sum + (restartCount ?? 0), 0),
  };
}
