import { configMapKind } from '@kubelab/api';
import { Client, Informer } from '@kubelab/client';
import { connectKubeconfig } from '@kubelab/client/https';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { echoManifest, echoUrl, listReadyPods, untilPodsReady, waitTimeoutMs } from '../src/echo.js';
import { curl, findRespondingPods } from '../src/http.js';
import { reserveEchoPort } from '../src/port-locks.js';
import {
  listIncidents,
  mainStepKindsOf,
  nodeFailureSteps,
  readNodeLossRecords,
  waitForIncident,
} from '../src/recorded-history.js';
import { sleep, until } from '../src/run.js';
import { killComponent, measureFaultUnderLoad } from '../src/under-load.js';

/**
 * Kills the process of each component in turn, and then a whole node, and checks that the cluster recovers.
 * An incident is kubelab's report of a failure and its recovery.
 */
const cluster = testCluster({ port: 16_443 });

t.teardown(() => cluster.remove());

t.test('the cluster starts and serves the example', async (t) => {
  await reserveEchoPort();
  await cluster.up();
  const kubectl = cluster.kubectl();
  await kubectl('apply', '-f', echoManifest);
  t.equal((await untilPodsReady(kubectl, 3)).length, 3);
  await until('the NodePort responds', async () => (await curl(echoUrl)).code === 200, {
    timeoutMs: waitTimeoutMs,
  });
});

const victims: readonly { title: string; findName: () => Promise<string> }[] = [
  { title: 'the Raft leader', findName: async () => (await cluster.waitForRole('etcd-raft', 'leader')).name },
  { title: 'a follower', findName: async () => (await cluster.waitForRole('etcd-raft', 'follower')).name },
  { title: 'an apiserver', findName: async () => 'apiserver-0' },
  { title: 'the other apiserver', findName: async () => 'apiserver-1' },
  {
    title: 'the active scheduler',
    findName: async () => (await cluster.waitForRole('scheduler', 'active')).name,
  },
  {
    title: 'the active controller-manager',
    findName: async () => (await cluster.waitForRole('controller-manager', 'active')).name,
  },
  { title: 'a kube-proxy', findName: async () => 'kube-proxy-1' },
  { title: 'the API load balancer', findName: async () => 'endpoint-0' },
];

for (const [index, { title, findName }] of victims.entries()) {
  t.test(`kill -9 of ${title}: writes and requests continue; no acknowledged write is lost`, async (t) => {
    const name = await findName();
    const outcome = await measureFaultUnderLoad(cluster, `victim-${index}`, () =>
      killComponent(cluster, name),
    );
    t.strictSame(outcome.lostWrites, []);
    t.comment(
      `${name}: writes back after ${Math.round(outcome.writeOutageMs)} ms, requests after ${Math.round(outcome.requestOutageMs)} ms`,
    );
    await cluster.untilReady();
  });
}

t.test('standbys replace a killed scheduler and controller-manager, and complete a scale-up', async (t) => {
  const kubectl = cluster.kubectl();
  await Promise.all([
    killComponent(cluster, (await cluster.waitForRole('scheduler', 'active')).name),
    killComponent(cluster, (await cluster.waitForRole('controller-manager', 'active')).name),
  ]);
  await kubectl('scale', 'deployment/echo', '--replicas=5');
  t.equal((await untilPodsReady(kubectl, 5)).length, 5);
  await kubectl('scale', 'deployment/echo', '--replicas=3');
  await untilPodsReady(kubectl, 3);
  await cluster.untilReady();
});

t.test('a watch resumes after each apiserver is killed, and misses or repeats no event', async (t) => {
  const kubectl = cluster.kubectl();
  const world = createRealWorld({ host: 'e2e' });
  const { log } = silentTelemetry(world, 'client', 'e2e');
  const { transport } = await connectKubeconfig(
    { world, log },
    { path: cluster.kubeconfig, userAgent: 'e2e' },
  );
  const counts = { lists: 0, watches: 0 };
  const client = new Client({
    request: (request) => {
      counts.lists += 1;
      return transport.request(request);
    },
    stream: (request) => {
      counts.watches += 1;
      return transport.stream(request);
    },
    close: () => transport.close(),
  });
  // kubectl exits when its connection breaks. An informer resumes at the last resourceVersion.
  const informer = new Informer(client, configMapKind, { world, log, namespace: 'default' });
  t.teardown(async () => {
    informer.stop();
    await transport.close();
  });
  const seenNames: string[] = [];
  informer.start();
  await until('the informer is synced', async () => informer.synced, { timeoutMs: waitTimeoutMs });
  informer.addHandlers({
    changed: ({ metadata: { name } }) => name.startsWith('watched-') && seenNames.push(name),
  });
  const createdNames: string[] = [];
  const createAndAwaitEvent = async (name: string) => {
    await kubectl('create', 'configmap', name);
    createdNames.push(name);
    await until(`the watch shows ${name}`, async () => seenNames.includes(name), {
      timeoutMs: waitTimeoutMs,
    });
  };
  await createAndAwaitEvent('watched-first');
  const countsBefore = { ...counts };
  for (const name of ['apiserver-0', 'apiserver-1']) {
    const { pid } = await cluster.component(name);
    await killComponent(cluster, name);
    await until(`${name} restarts`, async () => ![pid, null].includes((await cluster.component(name)).pid), {
      timeoutMs: waitTimeoutMs,
    });
    await cluster.untilReady();
    await createAndAwaitEvent(`watched-after-${name}`);
  }
  t.strictSame(seenNames, createdNames);
  t.ok(counts.watches > countsBefore.watches, 'a kill has broken the connection of the watch');
  t.equal(counts.lists, countsBefore.lists, 'the informer did not have to list again');
});

t.test('pods keep running when their kubelet is killed, and the restarted kubelet adopts them', async (t) => {
  const kubectl = cluster.kubectl();
  const podsBefore = await untilPodsReady(kubectl, 3);
  const node = podsBefore[0]?.node ?? 'node-1';
  await killComponent(cluster, node);
  t.ok((await findRespondingPods(echoUrl, 9)).size === 3, 'all pods respond while their kubelet is gone');
  await cluster.untilReady();
  await sleep(2_000);
  const podsAfter = await kubectl.json('get', 'pods', '-l', 'app=echo');
  const restarts = podsAfter.items().map((pod) => Number(pod.at('status.containerStatuses.0.restartCount')));
  t.strictSame(
    restarts,
    restarts.map(() => 0),
    'no container was started again',
  );
  t.strictSame(
    new Set((await listReadyPods(kubectl)).map((pod) => pod.uid)),
    new Set(podsBefore.map((pod) => pod.uid)),
  );
});

t.test('a container restarts after its process is killed', async (t) => {
  const kubectl = cluster.kubectl();
  const [pod] = await untilPodsReady(kubectl, 3);
  const { body } = await curl(`http://${pod?.ip}:8080/`);
  const echoResponse: { pid: number } = JSON.parse(body);
  process.kill(echoResponse.pid, 'SIGKILL');
  await until(
    'the container was restarted',
    async () =>
      Number(
        (await kubectl.json('get', 'pod', pod?.name ?? '')).at('status.containerStatuses.0.restartCount'),
      ) === 1,
    { timeoutMs: waitTimeoutMs },
  );
  t.equal((await untilPodsReady(kubectl, 3)).length, 3);
  t.match((await listIncidents(cluster)).at(-1), { title: `pod default/${pod?.name} crashed` });
});

let nodeIncidentId = 0;

t.test('pods of a node that goes down move to the other node', async (t) => {
  const kubectl = cluster.kubectl();
  const pods = await untilPodsReady(kubectl, 3);
  const node = pods[0]?.node ?? 'node-1';
  await cluster.kubelab('kill', node, '--whole-node');
  await until(
    'three pods run on the other node',
    async () => (await listReadyPods(kubectl)).filter((pod) => pod.node !== node).length === 3,
    { timeoutMs: 120_000 },
  );
  await until('the Service responds', async () => (await curl(echoUrl)).code === 200, {
    timeoutMs: waitTimeoutMs,
  });
  const incident = await waitForIncident(cluster, node);
  nodeIncidentId = incident.id;
  t.strictSame(mainStepKindsOf(incident), nodeFailureSteps, 'the incident has each step');
  const history = await cluster.kubelab('trace', 'deployment/echo');
  t.notMatch(history, /not traced/, 'each change of the Deployment has a trace');
  await cluster.kubelab('start', node, '--whole-node');
  await cluster.untilReady();
  await until('the node is Ready again', async () => /\sReady\s/.test(await kubectl('get', 'node', node)), {
    timeoutMs: waitTimeoutMs,
  });
  t.pass('the pods have moved, and the node is Ready again');
});

t.test('an external kill -9 becomes an incident, and all incidents survive a cluster restart', async (t) => {
  const { name, pid } = await cluster.waitForRole('etcd-raft', 'leader');
  process.kill(Number(pid), 'SIGKILL');
  const hasKillIncident = async () =>
    (await listIncidents(cluster)).at(-1)?.title === `${name} (the leader) went down`;
  await until('the kill is an incident', hasKillIncident, { timeoutMs: waitTimeoutMs });
  t.match(
    mainStepKindsOf(await waitForIncident(cluster, name)).join(' '),
    /^component.ended raft.leaderLost .* raft.committed$/,
  );
  await cluster.untilReady();
  const readHistory = async () => ({
    titles: (await listIncidents(cluster)).map(({ title }) => title),
    loss: await readNodeLossRecords(cluster, nodeIncidentId),
  });
  const historyBefore = await readHistory();
  t.match(historyBefore.loss, { lines: [{ text: String }], nodes: [{ name: 'node-1' }] });
  await cluster.down();
  await cluster.up();
  await untilPodsReady(cluster.kubectl(), 3);
  t.strictSame(await readHistory(), historyBefore);
});
