import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiCluster } from '../api/api-cluster.js';
import { describeMachine } from '../machine.js';

export interface FairnessOptions {
  readonly root: string;
  readonly seconds: number;
  readonly json: boolean;
}

interface Result {
  readonly name: string;
  readonly requests: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly listsPerSecond: number;
}

const objectCount = 2_000;
const parallelLists = 200;
const configMapsPath = '/api/v1/namespaces/default/configmaps';
const flowSchemasPath = '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas';

/**
 * Measures the GET latency of a quiet client in three runs: with no other load; while a busy client runs 200
 * concurrent lists under API Priority and Fairness; and under the same load with both clients exempt.
 */
export async function benchFairness(options: FairnessOptions): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-fairness-'));
  const main = join(options.root, 'dist/apiserver.mjs');
  const cluster = await ApiCluster.create({ root: options.root, directory, main });
  process.once('SIGINT', () => void cluster.stop().finally(() => process.exit(130)));
  try {
    await cluster.start();
    await createFixtures(cluster);
    const results = [await measureLatency(cluster, 'alone', 0, options.seconds)];
    results.push(await measureLatency(cluster, 'with priority and fairness', parallelLists, options.seconds));
    await exemptUsers(cluster);
    results.push(await measureLatency(cluster, 'without it', parallelLists, options.seconds));
    printReport(options, results);
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function createObject(cluster: ApiCluster, path: string, body: object): Promise<void> {
  const { code, body: response } = await cluster.call('POST', path, body);
  if (code !== 201) throw new Error(response.toString());
}

async function createFixtures(cluster: ApiCluster): Promise<void> {
  const rbacGroup = 'rbac.authorization.k8s.io';
  await createObject(cluster, `/apis/${rbacGroup}/v1/clusterrolebindings`, {
    metadata: { name: 'bench' },
    subjects: ['busy', 'quiet'].map((name) => ({ kind: 'User', apiGroup: rbacGroup, name })),
    roleRef: { apiGroup: rbacGroup, kind: 'ClusterRole', name: 'cluster-admin' },
  });
  const data = { text: 'x'.repeat(1_000) };
  for (let batchStart = 0; batchStart < objectCount; batchStart += 50)
    await Promise.all(
      Array.from({ length: 50 }, (_, index) =>
        createObject(cluster, configMapsPath, { metadata: { name: `map-${batchStart + index}` }, data }),
      ),
    );
}

/** Assigns both users to the "exempt" priority level. */
async function exemptUsers(cluster: ApiCluster): Promise<void> {
  const matchAllRule = {
    verbs: ['*'],
    apiGroups: ['*'],
    resources: ['*'],
    clusterScope: true,
    namespaces: ['*'],
  };
  const subjects = ['busy', 'quiet'].map((name) => ({ kind: 'User', user: { name } }));
  await createObject(cluster, flowSchemasPath, {
    metadata: { name: 'bench' },
    spec: {
      priorityLevelConfiguration: { name: 'exempt' },
      matchingPrecedence: 2,
      rules: [{ subjects, resourceRules: [matchAllRule] }],
    },
  });
}

async function measureLatency(
  cluster: ApiCluster,
  name: string,
  concurrentLists: number,
  seconds: number,
): Promise<Result> {
  let isFinished = false;
  let listCount = 0;
  const listRepeatedly = async () => {
    while (!isFinished) {
      const { code } = await cluster.call('GET', configMapsPath, undefined, { 'impersonate-user': 'busy' });
      if (code === 200) listCount += 1;
    }
  };
  const listLoops = Array.from({ length: concurrentLists }, listRepeatedly);
  const getAsQuietUser = async () => {
    const { code } = await cluster.call('GET', `${configMapsPath}/map-1`, undefined, {
      'impersonate-user': 'quiet',
    });
    if (code !== 200) throw new Error(`a request of the quiet client got ${code}`);
  };
  // All clients connect before the measurement.
  while (concurrentLists > 0 && listCount === 0) await getAsQuietUser();
  listCount = 0;
  const startedAtMs = performance.now();
  const latenciesMs: number[] = [];
  while (performance.now() - startedAtMs < seconds * 1_000) {
    const sentAtMs = performance.now();
    await getAsQuietUser();
    latenciesMs.push(performance.now() - sentAtMs);
  }
  const elapsedSeconds = (performance.now() - startedAtMs) / 1_000;
  // Lists still in flight finish outside the measured interval, so they must not count.
  const listsPerSecond = listCount / elapsedSeconds;
  isFinished = true;
  await Promise.all(listLoops);
  latenciesMs.sort((a, b) => a - b);
  const quantile = (fraction: number) => latenciesMs[Math.floor(latenciesMs.length * fraction)] ?? 0;
  return {
    name,
    requests: latenciesMs.length,
    p50Ms: quantile(0.5),
    p99Ms: quantile(0.99),
    listsPerSecond,
  };
}

function printReport({ json, root, seconds }: FairnessOptions, results: readonly Result[]): void {
  const runInfo = { ...describeMachine(root), seconds };
  if (json) {
    process.stdout.write(`${JSON.stringify({ name: 'fairness', ...runInfo, results }, undefined, 2)}\n`);
    return;
  }
  const lines = results.map(
    ({ name, p50Ms, p99Ms, requests, listsPerSecond }) =>
      `${name.padEnd(28)} p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms (${requests} requests; ${listsPerSecond.toFixed(1)} lists/s)`,
  );
  const description = `one client gets single objects while another runs ${parallelLists} lists of ${objectCount} objects at a time`;
  process.stdout.write(
    `${[description, `${runInfo.machine}, commit ${runInfo.commit}`, ...lines].join('\n')}\n`,
  );
}
