// Deploys kubelab with Docker Swarm, as docs/tasks/swarm.md describes, on three simulated machines, then
// checks that the cluster survives machine failures.

import { join } from 'node:path';
import t, { type Test } from 'tap';
import { readCredentials, sendRequest } from '../src/api-request.js';
import { isBriefRun } from '../src/brief.js';
import { root } from '../src/cluster.js';
import { installLeakCounter } from '../src/leak-counter.js';
import { type Load, measureOutageMs, startWriteLoad } from '../src/load.js';
import { until } from '../src/run.js';
import { findGuideCommands } from './guide.js';
import type { Machine } from './machine.js';
import { startNameServer } from './name-server.js';
import {
  callApi,
  describeMachines,
  firstMachine,
  formSwarm,
  kubeconfig,
  kubectl,
  machines,
  prepareMachines,
  runOnNode,
} from './stack.js';

const waitOptions = { timeoutMs: 180_000, everyMs: 500 };
/** The pause between writes is long, so that the containers get enough CPU time. */
const loadPauseMs = 200;
const configMapsPath = '/api/v1/namespaces/default/configmaps';
const replicas = 3;

const nodeNameOf = ({ number }: Machine) => `node-${number}`;
const secondsSince = (startMs: number) => `${((performance.now() - startMs) / 1000).toFixed(1)} s`;

let hasFailed = false;
/**
 * Registers a test. Each step needs the cluster that the previous step leaves, so no step runs after a
 * failure.
 */
function testStep(title: string, body: (t: Test) => Promise<void>): void {
  t.test(title, async (t) => {
    if (hasFailed) throw new Error('an earlier step has failed');
    try {
      await body(t);
    } catch (error) {
      hasFailed = true;
      process.stderr.write(`${await describeMachines()}\n`);
      throw error;
    }
  });
}

/** Returns the names of the ready pods of examples/echo.yaml, with their nodes. */
async function listReadyPods(machine: Machine): Promise<Map<string, unknown>> {
  const list = await callApi(machine, '/api/v1/namespaces/default/pods?labelSelector=app%3Decho');
  const ready = list
    .items()
    .filter((pod) => pod.at('status.containerStatuses.0.ready') === true)
    .filter((pod) => pod.at('metadata.deletionTimestamp') === undefined);
  return new Map(ready.map((pod) => [String(pod.at('metadata.name')), pod.at('spec.nodeName')]));
}

/** Waits until all pods are ready on these machines, and returns their names. */
function untilPodsOn(runningMachines: readonly Machine[]): Promise<string[]> {
  const nodes: unknown[] = runningMachines.map(nodeNameOf);
  const areReady = async () => {
    const pods = await listReadyPods(runningMachines[0] ?? firstMachine);
    if (pods.size === replicas && [...pods.values()].every((node) => nodes.includes(node)))
      return [...pods.keys()];
    throw new Error(`ready are: ${[...pods].join(' ')}`);
  };
  return until(`all pods are ready on ${nodes.join(', ')}`, areReady, waitOptions);
}

/** Waits until each of the machines reaches each pod by the Service's name, without a failure. */
async function untilServiceReachesAllPods(runningMachines: readonly Machine[]): Promise<void> {
  const untilServedOn = (machine: Machine) => {
    const isServed = async () => {
      const pods = await untilPodsOn(runningMachines);
      const responses = await runOnNode(machine, 'node', '--eval', serviceClientScript);
      return pods.every((pod) => responses.includes(pod));
    };
    return until(`all pods answer ${nodeNameOf(machine)} through the Service`, isServed, waitOptions);
  };
  await Promise.all(runningMachines.map(untilServedOn));
}

/**
 * A script that prints the responses to 18 requests through the Service and 2 through the Ingress. Each
 * request makes a new DNS query and connection, and is never retried.
 */
const serviceClientScript = `(async () => {
  for (let count = 0; count < 20; count += 1) {
    const resolver = new dns.promises.Resolver({ timeout: 2000, tries: 1 });
    resolver.setServers(['10.96.0.10']);
    const service = count < 18 ? 'echo.default' : 'kubelab-ingress.kube-system';
    const [address] = await resolver.resolve4(service + '.svc.cluster.local');
    const options = { headers: { connection: 'close' }, signal: AbortSignal.timeout(3000) };
    const answer = await fetch('http://' + address, options);
    assert.equal(answer.status, 200, service);
    console.log(await answer.text());
  }
})()`;

/** Waits until each Swarm service has a running task, and each component and each node is ready. */
async function untilClusterReady(): Promise<void> {
  const areRunning = async () => {
    const lines = await firstMachine.run('docker', 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}');
    const unreadyServices = lines.split('\n').filter((line) => line !== '' && !line.endsWith(' 1/1'));
    if (unreadyServices.length > 0) throw new Error(unreadyServices.join(', '));
    return true;
  };
  await until('all services run', areRunning, waitOptions);
  for (const machine of machines) {
    const checkReadiness = () => machine.run('bash', join(root, 'testing/e2e/swarm/ready.sh'));
    await until(`the components of machine ${machine.number} are ready`, checkReadiness, waitOptions);
    const isReady = async () =>
      (await kubectl(machine, 'get', 'node', nodeNameOf(machine))).includes(' Ready ');
    await until(`${nodeNameOf(machine)} is Ready`, isReady, waitOptions);
  }
}

/** One writer for each machine, which uses only that machine's port. */
function startWriters(prefix: string): Map<Machine, Load> {
  const startWriter = (machine: Machine) => {
    const createConfigMap = async (name: string) =>
      void (await callApi(machine, configMapsPath, { metadata: { name } }));
    return startWriteLoad(createConfigMap, `${prefix}-through-${machine.number}`, loadPauseMs);
  };
  return new Map(machines.map((machine) => [machine, startWriter(machine)]));
}

async function untilWritesSucceed(
  writers: ReadonlyMap<Machine, Load>,
  runningMachines: readonly Machine[],
): Promise<void> {
  const sinceMs = performance.now();
  for (const [machine, load] of writers) {
    if (!runningMachines.includes(machine)) continue;
    const hasWritten = async () => {
      if (Number.isFinite(measureOutageMs(load, sinceMs))) return true;
      throw new Error(load.attempts.at(-1)?.what);
    };
    await until(`machine ${machine.number} accepts a write`, hasWritten, { ...waitOptions, everyMs: 100 });
  }
}

async function findLostWrites(writers: ReadonlyMap<Machine, Load>, machine: Machine): Promise<string[]> {
  const acknowledgedWrites = [...writers.values()].flatMap(({ attempts }) => attempts.filter(({ ok }) => ok));
  const list = await until(
    'the ConfigMaps can be listed',
    () => callApi(machine, configMapsPath),
    waitOptions,
  );
  const storedNames = new Set(list.items().map((item) => item.at('metadata.name')));
  // For a successful write, `what` is the ConfigMap's name.
  return acknowledgedWrites.map(({ what }) => what).filter((name) => !storedNames.has(name));
}

function longestPauseMs({ attempts }: Load): number {
  const successTimesMs = attempts.filter(({ ok }) => ok).map(({ endedMs }) => endedMs);
  return Math.max(...successTimesMs.map((timeMs, index) => timeMs - (successTimesMs[index - 1] ?? timeMs)));
}

// Counts packets for pod or Service addresses that reach the machines' default gateway. There should be none,
// because the overlay network encapsulates traffic between nodes.
const leakCounter = await installLeakCounter('prerouting', 'iifname "switch"');
const stopNameServer = await startNameServer();
t.teardown(async () => {
  await Promise.all(machines.filter(({ isRunning }) => isRunning).map((machine) => machine.kill()));
  stopNameServer();
});

testStep('the commands of docs/tasks/swarm.md start a cluster on three machines', async (t) => {
  await prepareMachines();
  await formSwarm();
  const startMs = performance.now();
  await firstMachine.runScript(findGuideCommands('kubelab=1 HOST-1'));
  await untilClusterReady();
  t.comment(`the cluster is ready after ${secondsSince(startMs)}`);
  await kubectl(firstMachine, 'apply', '--filename', 'examples/echo.yaml');
  await kubectl(firstMachine, 'create', 'ingress', 'echo', '--default-backend=echo:80');
  await untilServiceReachesAllPods(machines);
  t.strictSame(
    [...(await listReadyPods(firstMachine)).values()].sort(),
    machines.map(nodeNameOf),
    'each node has a pod',
  );
});

testStep(
  'the dashboard has a sign-in link, and the documented firewall rules block other machines',
  async (t) => {
    const loginLink = (await firstMachine.runScript(findGuideCommands('kubelab.mjs dashboard'))).trim();
    t.match(loginLink, /^https:\/\/127.0.0.1:6498\/login\?token=/);
    const dashboardUrl = `https://${firstMachine.address}:6498/`;
    const requestDashboard = () =>
      sendRequest(readCredentials(kubeconfig), dashboardUrl, { servername: 'localhost' });
    await t.resolves(requestDashboard(), 'the dashboard responds');
    await firstMachine.runScript(findGuideCommands('DOCKER-USER'));
    await Promise.all([
      t.rejects(requestDashboard(), /no answer/),
      t.rejects(callApi(firstMachine, '/version'), /no answer/),
    ]);
    const nodeList = await firstMachine.runScript(findGuideCommands('kubectl get nodes'));
    t.comment(nodeList);
    t.match(nodeList, /node-3 +Ready/, 'local access still works');
    await firstMachine.run('iptables', '--flush', 'DOCKER-USER');
  },
);

for (const victim of machines.toReversed().filter(({ number }) => !isBriefRun || number !== 2)) {
  testStep(`machine ${victim.number} fails and returns, under writes`, async (t) => {
    const survivors = machines.filter((machine) => machine !== victim);
    const [survivor = firstMachine] = survivors;
    const writers = startWriters(`without-${victim.number}`);
    t.teardown(() => Promise.all([...writers.values()].map((load) => load.stop())));
    await untilWritesSucceed(writers, machines);
    t.ok([...(await listReadyPods(survivor)).values()].includes(nodeNameOf(victim)), 'the victim runs a pod');

    await victim.kill();
    const killedAtMs = performance.now();
    await untilWritesSucceed(writers, survivors);
    t.comment(`both other machines accept writes after ${secondsSince(killedAtMs)}`);
    await untilPodsOn(survivors);
    t.comment(`the pods have moved after ${secondsSince(killedAtMs)}`);
    await untilServiceReachesAllPods(survivors);
    t.comment(`the pods answer after ${secondsSince(killedAtMs)}`);
    t.strictSame(
      await findLostWrites(writers, survivor),
      [],
      'the other machines have every acknowledged write',
    );
    // Swarm's own election can outlast kubelab's whole recovery: each round takes 10 to 20 s.
    const listNodes = () => survivor.run('docker', 'node', 'ls');
    t.match(await until('Swarm responds', listNodes, waitOptions), /Leader/, 'Swarm has a leader');

    const bootedAtMs = performance.now();
    await victim.boot();
    await untilWritesSucceed(writers, machines);
    t.comment(`the victim's port accepts writes ${secondsSince(bootedAtMs)} after the boot`);
    await untilClusterReady();
    await untilServiceReachesAllPods(machines);
    t.comment(`the cluster is ready ${secondsSince(bootedAtMs)} after the boot`);
    t.strictSame(await findLostWrites(writers, victim), [], 'no acknowledged write is lost');
    const pausesMs = [...writers]
      .filter(([machine]) => machine !== victim)
      .map(([, load]) => longestPauseMs(load));
    t.comment(`the longest pause between writes on the survivors: ${Math.round(Math.max(...pausesMs))} ms`);
  });
}

testStep('with namespace.yml, pods are containers', async (t) => {
  await firstMachine.runScript(findGuideCommands('namespace.yml'));
  const allNodesUseNamespaceRuntime = async () => {
    const nodes = (await callApi(firstMachine, '/api/v1/nodes')).items();
    return nodes.every((node) =>
      /^namespace:/.test(String(node.at('status.nodeInfo.containerRuntimeVersion'))),
    );
  };
  await until('all nodes have the namespace runtime', allNodesUseNamespaceRuntime, waitOptions);
  await untilServiceReachesAllPods(machines);
  for (const pod of await untilPodsOn(machines)) {
    const hostname = await kubectl(firstMachine, 'exec', pod, '--', 'node', '--print', 'os.hostname()');
    t.equal(hostname.trim(), pod, 'a pod has its own host name');
  }
});

testStep('no packet for a pod or a Service has left the machines', async (t) => {
  t.equal(await leakCounter.count(), 0);
});
