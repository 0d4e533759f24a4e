import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@kubelab/e2e';
import type { ApiCluster } from './api-cluster.js';
import { type Bundle, bundles, generateBundleObjects } from './bundles.js';
import type { HttpResult } from './http-client.js';
import { webhookLabel, withWebhook } from './webhook.js';

export interface ApiMeasurement {
  /** Number of requests or events. */
  readonly count: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** More about the measurement, for example the size of each response. */
  readonly note?: string;
}

/** One case of the apiserver benchmark, which becomes one row of its report. */
export interface ApiRow {
  readonly name: string;
  measure(cluster: ApiCluster, seconds: number): Promise<ApiMeasurement>;
}

interface LoadLimit {
  readonly seconds?: number;
  readonly count?: number;
}

const namespacePath = '/api/v1/namespaces/bench';
const podsPath = `${namespacePath}/pods`;
/** A namespace with only 100 pods, for the small list. */
const fewPodsPath = '/api/v1/namespaces/few/pods';
/** A namespace for the pods that are created after the apiserver has warmed up. */
const warmPodsPath = '/api/v1/namespaces/warm/pods';
const configMapsPath = `${namespacePath}/configmaps`;
const podCount = 10_000;
const fanOutWatcherCount = 1_000;
const coldFanOutWrites = 20;
/**
 * The number of writes in the warmed-up fan-out run. The cold run lasts about a second, during which V8 is
 * still compiling and collecting garbage from the TLS handshakes.
 */
const warmFanOutWrites = 200;
const protobufFormat = 'vnd.kubernetes.protobuf';
const mergePatchType = 'application/merge-patch+json';

function buildPod(name: string): object {
  const resources = { requests: { cpu: '100m', memory: '64Mi' }, limits: { cpu: '1', memory: '128Mi' } };
  const env = ['A', 'B', 'C', 'D'].map((letter) => ({ name: letter, value: `value-of-${letter}` }));
  const probe = { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 5 };
  const container = { name: 'c', image: 'example.com/app:v1', env, resources, readinessProbe: probe };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: 'bench', tier: `t${name.length}` } },
    spec: { containers: [container] },
  };
}

async function timeRequest(
  request: Promise<HttpResult>,
  latencies: number[],
  expectedCode = 200,
): Promise<HttpResult> {
  const startedAtMs = performance.now();
  const response = await request;
  latencies.push(performance.now() - startedAtMs);
  if (response.code !== expectedCode)
    throw new Error(`${response.code}: ${response.body.toString().slice(0, 300)}`);
  return response;
}

function summarizeLatencies(latencies: readonly number[], elapsedMs: number, note?: string): ApiMeasurement {
  const sortedLatencies = [...latencies].sort((a, b) => a - b);
  const quantile = (fraction: number) =>
    sortedLatencies[Math.min(sortedLatencies.length - 1, Math.floor(sortedLatencies.length * fraction))] ?? 0;
  const perSecond = (latencies.length * 1000) / elapsedMs;
  return {
    count: latencies.length,
    perSecond,
    p50Ms: quantile(0.5),
    p99Ms: quantile(0.99),
    ...(note === undefined ? {} : { note }),
  };
}

/**
 * Runs `clientCount` clients, each with one call at a time, until the time is up or `count` calls were made.
 */
export async function runLoad(
  clientCount: number,
  limit: LoadLimit,
  sendRequest: (n: number, latencies: number[]) => Promise<unknown>,
): Promise<ApiMeasurement> {
  const latencies: number[] = [];
  const startedAtMs = performance.now();
  const endAtMs = startedAtMs + (limit.seconds ?? 3_600) * 1000;
  let nextIndex = 0;
  const runClient = async () => {
    while (performance.now() < endAtMs && nextIndex < (limit.count ?? Number.POSITIVE_INFINITY)) {
      const callIndex = nextIndex;
      nextIndex += 1;
      await sendRequest(callIndex, latencies);
    }
  };
  await Promise.all(Array.from({ length: clientCount }, runClient));
  return summarizeLatencies(latencies, performance.now() - startedAtMs);
}

/** Multiplies by a prime, so that consecutive calls are spread over all pods. */
const existingPodName = (n: number) => `p-${(n * 7919) % podCount}`;

/** The benchmark cases, in execution order. The first cases create the pods that later cases read. */
export const apiRows: readonly ApiRow[] = [
  {
    name: 'create pod, 1 client',
    measure: async (cluster) => {
      for (const name of ['bench', 'few', 'warm']) {
        await cluster.call('POST', '/api/v1/namespaces', { metadata: { name } });
        // Every pod needs this service account, and there are no controllers to create it.
        const account = { metadata: { name: 'default' } };
        await cluster.call('POST', `/api/v1/namespaces/${name}/serviceaccounts`, account);
      }
      return runLoad(1, { count: 100 }, (n, latencies) =>
        timeRequest(cluster.call('POST', fewPodsPath, buildPod(`p-${n}`)), latencies, 201),
      );
    },
  },
  {
    name: `create ${podCount.toLocaleString('en-US')} pods, 32 clients`,
    measure: (cluster) =>
      runLoad(32, { count: podCount }, (n, latencies) =>
        timeRequest(cluster.call('POST', podsPath, buildPod(`p-${n}`)), latencies, 201),
      ),
  },
  {
    name: 'create pod after warm-up, 1 client',
    measure: (cluster) =>
      runLoad(1, { count: 1_000 }, (n, latencies) =>
        timeRequest(cluster.call('POST', warmPodsPath, buildPod(`p-${n}`)), latencies, 201),
      ),
  },
  ...[1, 32].map(
    (clientCount): ApiRow => ({
      name: `get pod, ${clientCount} client${clientCount === 1 ? '' : 's'}`,
      measure: (cluster, seconds) =>
        runLoad(clientCount, { seconds }, (n, latencies) =>
          timeRequest(cluster.call('GET', `${podsPath}/${existingPodName(n)}`), latencies),
        ),
    }),
  ),
  {
    name: 'get pod from the cache (resourceVersion=0), 32 clients',
    measure: (cluster, seconds) =>
      runLoad(32, { seconds }, (n, latencies) =>
        timeRequest(cluster.call('GET', `${podsPath}/${existingPodName(n)}?resourceVersion=0`), latencies),
      ),
  },
  {
    name: 'list 100 pods, 8 clients',
    measure: (cluster, seconds) =>
      runLoad(8, { seconds }, (_n, latencies) => timeRequest(cluster.call('GET', fewPodsPath), latencies)),
  },
  {
    name: 'list 10,000 pods, 1 client',
    measure: async (cluster, seconds) => {
      let bytes = 0;
      const measurement = await runLoad(1, { seconds: Math.max(3, seconds) }, async (_n, latencies) => {
        bytes = (await timeRequest(cluster.call('GET', podsPath), latencies)).bodyBytes;
      });
      return { ...measurement, note: `${(bytes / 2 ** 20).toFixed(1)} MiB each` };
    },
  },
  {
    name: 'list 10,000 pods as yaml, 1 client',
    measure: (cluster, seconds) => listPodsAs(cluster, 'yaml', { seconds }),
  },
  // kubelab keeps the protobuf encoding of each pod, so only the first list has to encode them.
  {
    name: 'first list of 10,000 pods as protobuf',
    measure: (cluster) => listPodsAs(cluster, protobufFormat, { count: 1 }),
  },
  {
    name: 'later lists of 10,000 pods as protobuf, 1 client',
    measure: async (cluster, seconds) => {
      // `--only` may have left out the previous row.
      await listPodsAs(cluster, protobufFormat, { count: 1 });
      return listPodsAs(cluster, protobufFormat, { seconds: Math.max(3, seconds) });
    },
  },
  {
    name: 'list 10,000 pods at a revision (Exact), 1 client',
    measure: async (cluster, seconds) => {
      const { body } = await cluster.call('GET', `${podsPath}?limit=1`);
      const revision = /"resourceVersion":"(\d+)"/.exec(body.toString())?.[1] ?? '';
      return runLoad(1, { seconds }, (_n, latencies) =>
        timeRequest(
          cluster.call('GET', `${podsPath}?resourceVersion=${revision}&resourceVersionMatch=Exact`),
          latencies,
        ),
      );
    },
  },
  {
    name: 'list 10,000 pods in pages of 500, 1 client',
    measure: async (cluster) => {
      const latencies: number[] = [];
      const startedAtMs = performance.now();
      for (let token = ''; ; ) {
        const path = `${podsPath}?limit=500${token === '' ? '' : `&continue=${token}`}`;
        const { body } = await timeRequest(cluster.call('GET', path), latencies);
        const nextToken = /"continue":"([^"]+)"/.exec(body.subarray(0, 1_000).toString())?.[1];
        if (nextToken === undefined) break;
        token = nextToken;
      }
      return summarizeLatencies(latencies, performance.now() - startedAtMs, 'a page each');
    },
  },
  {
    name: 'patch pod (merge), 16 clients',
    measure: (cluster, seconds) =>
      runLoad(16, { seconds }, (n, latencies) =>
        timeRequest(
          cluster.call(
            'PATCH',
            `${podsPath}/${existingPodName(n)}`,
            { metadata: { annotations: { n: String(n) } } },
            { 'content-type': mergePatchType },
          ),
          latencies,
        ),
      ),
  },
  {
    name: 'write to event, 1 watcher',
    measure: (cluster) => measureWatchFanOut(cluster, 'one', 1, 200),
  },
  {
    name: `write to event, ${fanOutWatcherCount.toLocaleString('en-US')} watchers`,
    measure: (cluster) => measureWatchFanOut(cluster, 'many', fanOutWatcherCount, coldFanOutWrites),
  },
  {
    name: `write to event after warm-up, ${fanOutWatcherCount.toLocaleString('en-US')} watchers`,
    measure: (cluster) => measureWatchFanOut(cluster, 'later', fanOutWatcherCount, warmFanOutWrites),
  },
  {
    name: 'create pod with a webhook, 16 clients',
    measure: (cluster) => withWebhook(cluster, () => createLabelledPods(cluster)),
  },
  ...bundles.flatMap((bundle) => [
    bundleInstallRow(bundle, 'create', ['create']),
    bundleInstallRow(bundle, 'apply', ['apply', '--server-side']),
  ]),
];

function listPodsAs(cluster: ApiCluster, format: string, limit: LoadLimit): Promise<ApiMeasurement> {
  return runLoad(1, limit, (_n, latencies) =>
    timeRequest(cluster.call('GET', podsPath, undefined, { accept: `application/${format}` }), latencies),
  );
}

async function createLabelledPods(cluster: ApiCluster): Promise<ApiMeasurement> {
  await until(
    'the webhook is called',
    async () =>
      (await cluster.call('POST', `${warmPodsPath}?dryRun=All`, buildPod('trial'))).body.includes(
        webhookLabel,
      ),
    { timeoutMs: 10_000, everyMs: 20 },
  );
  return runLoad(16, { count: 1_000 }, async (n, latencies) => {
    const { body } = await timeRequest(
      cluster.call('POST', warmPodsPath, buildPod(`labelled-${n}`)),
      latencies,
      201,
    );
    if (!body.includes(webhookLabel)) throw new Error('a pod was created without the webhook');
  });
}

/** Installs a bundle with kubectl. The row's CPU time is that of the whole installation. */
function bundleInstallRow(bundle: Bundle, id: string, command: readonly string[]): ApiRow {
  return {
    name: `${bundle.name}: kubectl ${command.join(' ')}`,
    measure: async (cluster) => {
      const group = `${id}.${bundle.name.toLowerCase().replaceAll(' ', '-')}.bench.kubelab.dev`;
      const objects = generateBundleObjects(bundle, group);
      const file = cluster.writeManifest(`${group}.yaml`, objects);
      const startedAtMs = performance.now();
      await cluster.kubectl(...command, '-f', file);
      const elapsedMs = performance.now() - startedAtMs;
      // The apiserver loads the CRDs' caches after kubectl exits. Waits, to count that CPU time.
      await sleep(1_000);
      const sizeMiB = (JSON.stringify(objects).length / 2 ** 20).toFixed(1);
      return summarizeLatencies([elapsedMs], elapsedMs, `${objects.length} objects, ${sizeMiB} MiB`);
    },
  };
}

/** Measures from sending a write until each watcher has received its event. The rate counts events. */
async function measureWatchFanOut(
  cluster: ApiCluster,
  name: string,
  watcherCount: number,
  writeCount: number,
): Promise<ApiMeasurement> {
  const latencies: number[] = [];
  let sentAtMs = 0;
  let resolveAllArrived = () => {};
  const path = `${configMapsPath}?watch=1&resourceVersion=0&labelSelector=fan=${name}`;
  const watchClosers: (() => void)[] = [];
  for (let openedCount = 0; openedCount < watcherCount; openedCount += 50) {
    const batch = Array.from({ length: Math.min(50, watcherCount - openedCount) }, () =>
      cluster.watch(path, () => {
        if (latencies.push(performance.now() - sentAtMs) % watcherCount === 0) resolveAllArrived();
      }),
    );
    watchClosers.push(...(await Promise.all(batch)));
  }
  await sleep(500);
  const startedAtMs = performance.now();
  for (let n = 0; n < writeCount; n += 1) {
    sentAtMs = performance.now();
    const labels = { fan: name };
    // Waits without polling, which would take a CPU away from the servers.
    const allArrived = new Promise<void>((resolve, reject) => {
      resolveAllArrived = resolve;
      setTimeout(() => reject(new Error('an event never came')), 20_000).unref();
    });
    await cluster.call('POST', configMapsPath, {
      metadata: { name: `${name}-${n}`, labels },
      data: { n: String(n) },
    });
    await allArrived;
  }
  const elapsedMs = performance.now() - startedAtMs;
  for (const closeWatch of watchClosers) closeWatch();
  await sleep(200);
  return summarizeLatencies(latencies, elapsedMs, 'events');
}
