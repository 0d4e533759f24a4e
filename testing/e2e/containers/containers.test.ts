// End-to-end tests of kubelab under Docker Compose. They share one cluster and run in order. An incident is
// kubelab's report of a failure and its recovery. A brief run (`isBriefRun`) is the shortened suite.

import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { root } from '../src/cluster.js';
import { curl } from '../src/http.js';
import { installLeakCounter } from '../src/leak-counter.js';
import { listNames, startHttpLoad } from '../src/load.js';
import {
  listIncidents,
  mainStepKindsOf,
  nodeFailureSteps,
  readNodeLossRecords,
  waitForIncident,
} from '../src/recorded-history.js';
import { mustRun, run, runInBackground, until } from '../src/run.js';
import { runSteps } from '../src/run-steps.js';
import { checkSecretIsRedacted } from '../src/secret-redaction.js';
import { afterComposeUp, composeUp, toLocalStep, tourSteps } from '../src/tours.js';
import { chaosFaultTests, faultContractTests } from './chaos-faults.js';
import {
  type ClusterTest,
  createComposeCluster,
  docker,
  findFreeSubnet,
  waitTimeoutMs,
} from './compose-cluster.js';
import { courseTests } from './course.js';
import { dockerFaultTests } from './docker-faults.js';
import { mockDockerHub } from './docker-hub.js';
import { failoverTests } from './failover.js';
import { nodeTests } from './nodes.js';
import { blockUpstreamDns, takeTourWithDashboard } from './offline-tour.js';
import { reconfigureTests, replaceMemberTest } from './reconfigure.js';
import { untilEchoPodsReady } from './recovery-checks.js';
import { reloadTests } from './reload.js';
import { restartTests } from './restarts.js';
import { serviceTests } from './services.js';
import { createWindowsCheckout } from './windows-checkout.js';
import { wrapperTests } from './wrapper.js';

const buildMsMax = 900_000;
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
rules: [{ level: Metadata, verbs: [create] }]`;
const checkout = await createWindowsCheckout();
const imageEnv = { KUBELAB_IMAGE: 'kubelab/e2e', BASE_IMAGE: process.env.BASE_IMAGE ?? 'kubelab/base' };
const cluster = await createComposeCluster({
  project: 'kubelab-e2e',
  checkout: checkout.path,
  version: 'current',
  env: imageEnv,
});
blockUpstreamDns(cluster);
/** Options for a shell whose PATH has Docker, but neither Node.js nor kubectl. */
const dockerOnlyShell = { cwd: checkout.path, env: { ...cluster.env, PATH: checkout.dockerOnlyPath } };
const cleanUps: (() => unknown)[] = [checkout.remove, cluster.remove];
// Counts packets for pod or Service IPs that leak out of Docker's networks, which the host would forward
// along its default route.
const leakCounter =
  process.getuid?.() === 0
    ? await installLeakCounter('forward', `iifname "br-*" oifname != "br-*"`)
    : undefined;
if (leakCounter !== undefined) cleanUps.unshift(leakCounter.remove);
/** The test during which each leaked flow first appeared. */
const leakedFlows = new Map<string, string>();
t.afterEach(async ({ name }) => {
  for (const flow of (await leakCounter?.flows()) ?? [])
    if (!leakedFlows.has(flow)) leakedFlows.set(flow, name);
});
let readUpOutput = () => '';

t.teardown(async () => {
  for (const cleanUp of cleanUps.reverse()) await cleanUp();
});

function runTests(tests: readonly ClusterTest[]): void {
  for (const { title, run } of tests) t.test(title, (t) => run(t, cluster));
}

t.test(
  'in a CRLF checkout without Node.js, `docker compose up` prints a working sign-in link last',
  { bail: true },
  async (t) => {
    t.not((await run('sh', ['-c', 'command -v node || command -v kubectl'], dockerOnlyShell)).code, 0);
    await cluster.compose('down', '--volumes', '--remove-orphans');
    const upProcess = runInBackground('sh', ['-c', `exec ${composeUp.command}`], dockerOnlyShell);
    // Stopping `up` with SIGKILL leaves its containers running.
    cleanUps.push(upProcess.stop);
    const hasPrintedLink = async () => {
      const { stdout, stderr } = upProcess.output();
      if (composeUp.outputPattern.test(stdout)) return true;
      throw new Error(`${stdout.slice(-3_000)}\n${stderr.slice(-3_000)}`);
    };
    await until('the link is printed', hasPrintedLink, { timeoutMs: buildMsMax });
    readUpOutput = () => upProcess.output().stdout;
    const containerLines = readUpOutput().match(/^[\w-]+ +\| .*/gm) ?? [];
    t.ok(containerLines.length > 0 && containerLines.length <= 40, 'the containers print at most 40 lines', {
      ours: containerLines,
    });
    t.notMatch(
      containerLines.join('\n'),
      /\{"| [WE] |warning/i,
      'the container output has no JSON or warnings',
    );
    await runSteps(t, afterComposeUp, dockerOnlyShell);
    const lastLines = upProcess.output().stdout.split('\n').slice(-30).join('\n');
    const [link = ''] = /http:\S+login\?token=\S+/.exec(lastLines) ?? [];
    t.ok(link, 'the link is among the last lines', { end: lastLines });
    t.equal((await fetch(link)).status, 200, 'the link is valid');
    cleanUps.push(await mockDockerHub(cluster));
  },
);

t.test("README's tour with Docker works word for word", async (t) => {
  await takeTourWithDashboard(t, cluster, dockerOnlyShell);
  await cluster.kubectl('delete', 'deployment,service', 'nginx');
});

/**
 * The incident of the node that the README's tour kills, with its logs and resource usage. A later test
 * checks that these records survive a restart.
 */
let nodeLoss:
  | { readonly id: number; readonly traces: Awaited<ReturnType<typeof readNodeLossRecords>> }
  | undefined;

t.test('containers killed in the tour appear as incidents, with pod logs and resource usage', async (t) => {
  const incident = await waitForIncident(cluster, 'node-1');
  t.strictSame(mainStepKindsOf(incident), nodeFailureSteps);
  // Kills that follow each other within half a second share an incident.
  t.match((await listIncidents(cluster)).map(({ title }) => title).join('\n'), /etcd-raft-\d \(the leader\)/);
  await until(
    '`docker compose up` prints the incident',
    async () => readUpOutput().includes(`Incident ${incident.id}: `),
    {
      timeoutMs: waitTimeoutMs,
    },
  );
  nodeLoss = { id: incident.id, traces: await readNodeLossRecords(cluster, incident.id) };
  t.match(nodeLoss.traces.lines.map(({ text }) => text).join('\n'), 'start worker process');
  t.match(nodeLoss.traces.nodes, [{ name: 'node-1', curves: { memory: Array } }]);
});

t.test('a traced message is shown with its response, and Secret values are redacted', (t) =>
  checkSecretIsRedacted(t, cluster.kubelab, cluster.kubectl),
);

t.test('starting one container leaves the other killed containers down', async (t) => {
  await cluster.compose('kill', 'etcd-raft-1', 'apiserver-1', 'scheduler-0', 'supervisor');
  await cluster.kubectl('config', 'set-context', 'mine', '--namespace=shop');
  await cluster.compose('start', 'scheduler-0');
  t.match(
    await cluster.kubectl('config', 'get-contexts'),
    /mine +shop/,
    'the set-up container keeps the kubeconfig',
  );
  t.equal(
    (await cluster.compose('logs', 'set-up')).match(/certificates in/g)?.length,
    1,
    'the set-up container does not repeat its message',
  );
  const runningServices = await cluster.compose('ps', '--services', '--status=running');
  t.match(runningServices, 'scheduler-0');
  t.notMatch(runningServices, /etcd-raft-1|apiserver-1|supervisor/);
  await cluster.compose('start', 'etcd-raft-1', 'apiserver-1', 'supervisor');
  await cluster.untilReady();
});

t.test('`kubelab status` suggests a fix for a node that was reconnected without its address', async (t) => {
  const containerId = await cluster.containerIdOf('machine-2');
  await docker('network', 'disconnect', cluster.network, containerId);
  await docker('network', 'connect', cluster.network, containerId);
  const findSuggestedCommand = async () =>
    /unexpected IP address.*: '(docker .*)'/.exec((await cluster.runKubelabScript(['status'])).stdout)?.[1];
  const suggestedCommand = await until('status names the cause', findSuggestedCommand, {
    timeoutMs: waitTimeoutMs,
  });
  await mustRun('sh', ['-c', suggestedCommand], dockerOnlyShell);
  await t.resolves(cluster.untilReady());
});

runTests([
  ...wrapperTests,
  ...failoverTests,
  ...serviceTests,
  ...nodeTests,
  ...faultContractTests,
  ...courseTests,
  ...reloadTests,
]);

t.test('the tour in docs/start/tour.md works from the tools container', async (t) => {
  await runSteps(t, tourSteps, dockerOnlyShell);
  await cluster.kubectl('delete', '-f', `${checkout.path}/examples/web.yaml`);
});

runTests(restartTests);

t.test('the consistency checker (`kubelab verdict`) starts', async (t) => {
  await cluster.untilReady();
  t.match(await cluster.kubelab('verdict', 'start'), /./);
});

runTests([...dockerFaultTests, ...chaosFaultTests, ...reconfigureTests]);

t.test('the state is the same after all containers have exited and started', async (t) => {
  await cluster.kubelab('verdict', 'stop');
  const configMapsBefore = await listNames(cluster.kubectl, 'configmaps');
  const readLastIncident = async () => (await listIncidents(cluster)).at(-1)?.title;
  const incident = await readLastIncident();
  const client = startHttpLoad('http://127.0.0.1:30080/', 150);
  t.teardown(client.stop);
  // A brief run tests only `down`, which also stops the containers.
  const restartCommands = [
    ['down', 'up', '--detach'],
    ['stop', 'start'],
  ] as const;
  for (const [stopCommand, ...startCommand] of restartCommands.slice(0, isBriefRun ? 1 : 2)) {
    await cluster.compose(stopCommand);
    await cluster.compose(...(startCommand as [string]));
    await cluster.untilReady();
    t.strictSame(await listNames(cluster.kubectl, 'configmaps'), configMapsBefore, `after ${stopCommand}`);
    await untilEchoPodsReady(cluster);
    const responds = async () => (await curl('http://127.0.0.1:30080/')).code === 200;
    await until('the NodePort responds', responds, { timeoutMs: waitTimeoutMs });
    const readLossRecords = () => readNodeLossRecords(cluster, nodeLoss?.id ?? 0);
    const traces = await until('history-0 has read its archive', readLossRecords, {
      timeoutMs: waitTimeoutMs,
    });
    t.has(traces, nodeLoss?.traces, 'the history of the lost node is kept');
    const incidentAfter = await readLastIncident();
    t.equal(
      incidentAfter,
      stopCommand === 'down' ? incident : 'the whole cluster stopped unexpectedly',
      `stop is an incident, and down is none (the last incident: ${incidentAfter})`,
    );
  }
});

t.test('a second cluster of another size runs alongside the first, with docker-compose 1.29', async (t) => {
  // Uses a Compose project that has never run, like that of a new checkout.
  const env = {
    ...dockerOnlyShell.env,
    COMPOSE_PROJECT_NAME: 'kubelab-e2e-large',
    KUBELAB_NET: await findFreeSubnet(),
  };
  const composeFileArgs = ['compose-file', '--nodes=3', '--members=5', 'large.yml'];
  t.match(await run('./kubelab', composeFileArgs, { ...dockerOnlyShell, env }), { code: 0 });
  await mustRun('docker', ['compose', '--profile=tools', 'down', '--volumes'], { ...dockerOnlyShell, env });
  const secondCluster = await createComposeCluster({
    project: 'kubelab-e2e-large',
    checkout: checkout.path,
    version: '1.29',
    portPrefix: '2',
    env: { ...imageEnv, COMPOSE_FILE: 'large.yml', KUBELAB_AUDIT_POLICY: auditPolicy },
  });
  t.teardown(secondCluster.remove);
  await secondCluster.compose('up', '--detach');
  const status = await secondCluster.untilReady();
  t.strictSame([status.match(/^etcd-raft-/gm)?.length, status.match(/^node-/gm)?.length], [5, 3]);
  t.match(await cluster.untilReady(), '6443 is ready', 'the first cluster keeps running');
  await cluster.compose('stop');
  const readAuditLog = (service: string) =>
    secondCluster.compose('exec', '-T', service, 'head', '-1', '/data/audit.log');
  t.match(
    `${await readAuditLog('apiserver-0')}${await readAuditLog('apiserver-1')}`,
    '"verb":"create"',
    'the second cluster has an audit log',
  );

  await t.test('the tour works from the checkout, with stock kubectl and non-default ports', async (t) => {
    // A brief run skips the tour's fault commands, which were already tested on the first cluster.
    const steps = tourSteps.filter(
      ({ command }) => !isBriefRun || !/kubelab (kill|pause|resume|start|chaos|incidents)/.test(command),
    );
    const checkoutSteps = steps.map(toLocalStep).map((step) => ({
      ...step,
      command: step.command.replace('./kubelab', 'node "$MAIN" --data "$DATA"').replace('30080', '20080'),
    }));
    const env = {
      MAIN: `${root}/dist/kubelab.mjs`,
      DATA: secondCluster.dataFolder,
      KUBECONFIG: secondCluster.kubeconfig,
    };
    await runSteps(t, checkoutSteps, { cwd: checkout.path, env });
  });

  await t.test(replaceMemberTest.title, (t) => replaceMemberTest.run(t, secondCluster));

  // A brief run skips the next test, because earlier tests already kill and restart a node on the first
  // cluster.
  if (isBriefRun) return;
  await t.test('one command kills a node, and one brings it back', async (t) => {
    const untilNodeState = (state: string) =>
      until(
        `node-3 is ${state}`,
        async () => (await secondCluster.kubectl('get', 'node', 'node-3')).includes(` ${state} `),
        {
          timeoutMs: waitTimeoutMs,
        },
      );
    await secondCluster.compose('kill', 'machine-3');
    await untilNodeState('NotReady');
    await secondCluster.compose('start', 'machine-3');
    await untilNodeState('Ready');
    await t.resolves(secondCluster.untilReady());
  });
});

t.test('no packet for a pod or a Service has left the clusters', async (t) => {
  if (leakCounter === undefined) return void t.pass(t.name, { skip: 'needs root' });
  const flows = [...leakedFlows].map(([flow, test]) => `${flow} during "${test}"`);
  t.equal(await leakCounter.count(), 0, `leaked packets: ${flows.join('; ') || 'none'}`);
});
