// Checks that the outages in incident reports match what independent clients measure. Each case injects one
// fault into one type of container. KUBELAB_ROWS selects cases by name (README.md).
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import t, { type Test } from 'tap';
import { createComposeCluster, waitTimeoutMs } from '../containers/compose-cluster.js';
import { runNextSteps, untilIncidentsClose } from '../containers/next-steps.js';
import { untilEchoPodsReady } from '../containers/recovery-checks.js';
import { root } from '../src/cluster.js';
import { judgeReports, type MeasuredFault } from '../src/incident-judge.js';
import { sleep, until } from '../src/run.js';
import { type Client, startClients } from './clients.js';
import { type FaultCase, faultCases, liveRows } from './fault-matrix.js';
import { saveRecording } from './recording.js';

const faultDurationMs = 10_000;
/**
 * How long the test waits until history-0, the component that writes incident reports, has received all
 * measurements. The pause also prevents consecutive faults from being merged into one incident.
 */
const settleMs = 5_000;

const filters = (process.env.KUBELAB_ROWS ?? '').split(' ').filter(Boolean);
const unmatchedFilter = filters.find((filter) => !faultCases.some(({ name }) => name.includes(filter)));
if (unmatchedFilter !== undefined)
  throw new Error(
    `no row matches ${unmatchedFilter}; the rows are:\n${faultCases.map(({ name }) => name).join('\n')}`,
  );
const isRecording = filters.length === 0 && process.env.KUBELAB_UPDATE_GOLDEN === '1';
const selectedCases = faultCases.filter(({ name }) =>
  filters.length > 0
    ? filters.some((filter) => name.includes(filter))
    : isRecording || liveRows.includes(name),
);
const measuredFaults: MeasuredFault[] = [];
const cluster = await createComposeCluster({
  project: 'kubelab-incidents',
  checkout: root,
  version: 'current',
  // With a higher prefix, the test's own clients can take the port of a container while it is down.
  portPrefix: '2',
});
t.teardown(cluster.remove);

t.test('the cluster serves examples/echo.yaml', { bail: true }, async (t) => {
  await cluster.compose('down', '--volumes', '--remove-orphans');
  await cluster.compose('up', '--detach', '--no-build');
  await cluster.untilReady();
  await cluster.kubectl('apply', '-f', join(root, 'examples/echo.yaml'));
  await t.resolves(untilEchoPodsReady(cluster));
});

for (const faultCase of selectedCases) t.test(faultCase.name, (t) => runFaultCase(t, faultCase));
if (isRecording) t.test('the recording is saved', (t) => t.resolves(saveRecording(cluster, measuredFaults)));

async function runFaultCase(t: Test, faultCase: FaultCase): Promise<void> {
  // A cluster that has not recovered from the previous fault would time out in every remaining case.
  await spreadPods().catch((error) => t.bailout(`the cluster is not usable: ${error}`));
  const clients = startClients(cluster);
  for (const client of clients) t.teardown(client.stop);
  await untilServed(clients);
  const fromMs = Date.now();
  const { subjects, hasNextSteps, heal } = await faultCase.inject(cluster);
  await sleep(faultDurationMs);
  try {
    if (hasNextSteps) t.comment((await runNextSteps(cluster, subjects)).join('; '));
    else await heal();
    await cluster.untilReady();
  } catch (error) {
    // Lets the remaining rows run. Docker refuses to heal what the next steps have already repaired.
    await heal().catch((healError) => t.comment(String(healError)));
    throw error;
  }
  await untilEchoPodsReady(cluster);
  await untilServed(clients);
  const period = { fromMs, toMs: Date.now() };
  await sleep(settleMs);
  await t.resolves(untilIncidentsClose(cluster, subjects), 'the incidents are resolved');
  const incidents = await fetchIncidentsSince(fromMs);
  const fault = { name: faultCase.name, subjects, period, clients };
  measuredFaults.push(fault);
  for (const { summary, problems } of judgeReports(fault, incidents)) t.strictSame(problems, [], summary);
  if (t.passing()) return;
  const file = join(mkdtempSync(join(tmpdir(), 'kubelab-incidents-')), `${faultCase.name}.json`);
  writeFileSync(file, JSON.stringify({ period, clients, incidents }));
  t.comment(`the reports and the clients' records are in ${file}`);
}

/** Deletes pods until both nodes run a pod, because an earlier fault may have moved all pods to one node. */
async function spreadPods(): Promise<void> {
  const isSpread = async () => {
    const pods = (await cluster.kubectl.json('get', 'pods', '-l', 'app=echo')).items();
    if (pods.length !== 3) return false;
    if (new Set(pods.map((pod) => pod.at('spec.nodeName'))).size > 1) return true;
    await cluster.kubectl('delete', 'pod', String(pods[0]?.at('metadata.name')));
    await untilEchoPodsReady(cluster);
    return false;
  };
  await until('both nodes run a pod', isSpread, { timeoutMs: waitTimeoutMs });
}

/** Waits until each client has had five more successful requests. */
async function untilServed(clients: readonly Client[]): Promise<void> {
  const sinceMs = Date.now();
  const areServed = async () => clients.every(({ successesMs }) => (successesMs.at(-5) ?? 0) > sinceMs);
  await until('all clients are served', areServed, { timeoutMs: waitTimeoutMs });
}

async function fetchIncidentsSince(sinceMs: number): Promise<Incident[]> {
  const allIncidents: IncidentSummary[] = JSON.parse(await cluster.kubelab('incidents', '-o', 'json'));
  const recentIncidents = allIncidents.filter(({ lastMs }) => lastMs >= sinceMs);
  return Promise.all(
    recentIncidents.map(async ({ id }) =>
      JSON.parse(await cluster.kubelab('incidents', `${id}`, '-o', 'json')),
    ),
  );
}
