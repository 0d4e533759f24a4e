import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { holdPortOffset } from '@kubelab/component';
import { ensurePki, reissueCertificate } from '@kubelab/pki';
import {
  type ClusterOptions,
  type ComponentKind,
  type ComponentSpec,
  local,
  readOperatorTls,
} from '@kubelab/supervisor/cluster';
import { startContainerSupervisor } from '@kubelab/supervisor/containers';
import {
  type ComponentStatus,
  type ControlAction,
  connectSupervisor,
  dockerAdvice,
} from '@kubelab/supervisor/control';
import { ManagedProcess } from '@kubelab/supervisor/processes';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { type ConnectOptions, createRealWorld, NetworkError } from '@kubelab/world';
import t from 'tap';
import { createSlowStartReporter } from '../src/actions/compose/supervise-containers.js';
import { containerFindings } from '../src/features/lifecycle/doctor-containers.js';

/*
 * Tests the supervisor of a Docker Compose cluster. The components are real processes that do no work.
 * ManagedProcess restarts them in place of Docker.
 */

t.setTimeout(120_000);

const folder = mkdtempSync(join(tmpdir(), 'kubelab-containers-'));
const pki = join(folder, 'pki');
const realWorld = createRealWorld({ host: 'test' });
let hasNetwork = true;
const connect = (options: ConnectOptions) =>
  hasNetwork
    ? realWorld.network.connect(options)
    : Promise.reject(new NetworkError('unreachable', 'no such host'));
const world = {
  ...realWorld,
  network: { listen: realWorld.network.listen.bind(realWorld.network), connect },
};
const context = { world, telemetry: silentTelemetry(world, 'test', 'test'), links: createLinks() };

/**
 * Finds a free port that is low enough for the component's second port, at `holdPortOffset` above it, to be
 * valid too.
 */
async function findFreePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  server.close();
  const found = typeof address === 'object' && address !== null ? address.port : 0;
  return found > 65_535 - holdPortOffset ? found - holdPortOffset : found;
}

async function makeSpec(name: string, kind: ComponentKind): Promise<ComponentSpec> {
  const listen = local(await findFreePort());
  const entry = fileURLToPath(new URL('../../../packages/component/dist/test/tiny-main.js', import.meta.url));
  const args = [
    `--name=${name}`,
    `--listen=127.0.0.1:${listen.port}`,
    `--file=${folder}/${name}.ended`,
    `--ca-file=${pki}/ca.crt`,
    `--cert-file=${pki}/${name}.crt`,
    `--key-file=${pki}/${name}.key`,
    '--exit-with-parent',
  ];
  return { name, kind, entry, args, listen, ports: [] };
}

const makeCertRequest = (name: string) => ({
  name,
  commonName: name,
  organizations: ['kubelab:operators'],
  hosts: ['127.0.0.1'],
});
await ensurePki(world, pki, ['admin', 'node-1', 'kube-proxy-1'].map(makeCertRequest));
await reissueCertificate(world, pki, makeCertRequest('node-1.expired'), { expired: true });
const tls = await readOperatorTls(world, pki);
const specs = [await makeSpec('node-1', 'kubelet'), await makeSpec('kube-proxy-1', 'kube-proxy')];
const processHost = {
  world: realWorld,
  log: context.telemetry.log,
  node: process.execPath,
  root: folder,
  env: {},
  logDirectory: folder,
};
const fakeContainers = new Map(specs.map((spec) => [spec.name, new ManagedProcess(processHost, spec)]));
const port = await findFreePort();
const reissuedNames: string[] = [];
const recordedSteps = t.capture(context.telemetry.tracer, 'recordStep');
const supervisor = await startContainerSupervisor({
  context,
  tls,
  specs,
  address: local(port),
  apiUrl: 'https://127.0.0.1:6443',
  reissueCertificate: async (name) => void reissuedNames.push(name),
});
const cluster: ClusterOptions = {
  port: 6443,
  nodes: 1,
  hollowNodes: 0,
  dataDirectory: folder,
  containers: true,
  fromMachine: true,
  published: { prefix: '', ports: { 6495: port }, address: '127.0.0.1' },
};
const client = connectSupervisor({ ...context, world: realWorld }, cluster, tls);

t.teardown(async () => {
  await Promise.all([client.close(), supervisor.close()]);
  await Promise.all([...fakeContainers.values()].map((managedProcess) => managedProcess.stop(1_000)));
  rmSync(folder, { recursive: true, force: true });
});

/** Returns each affected component with its state before the action, such as `node-1 running`. */
async function sendControl(action: ControlAction, name: string, wholeNode = false): Promise<string[]> {
  // Resets the backoff, which would otherwise slow down each restart.
  for (const managedProcess of fakeContainers.values()) managedProcess.consecutiveExits = 0;
  const affectedComponents = await client.control({ action, name, wholeNode });
  return affectedComponents.map((target) => `${target.name} ${target.before}`);
}

async function statusOf(name: string): Promise<ComponentStatus | undefined> {
  return (await client.status()).components.find((component) => component.name === name);
}

t.test('the supervisor records its start, which resolves the incident for its exit', async (t) => {
  t.match(recordedSteps.args(), [
    [{ kind: 'component.started', subject: 'component/test' }],
    [{ kind: 'component.ready', subject: 'component/test' }],
  ]);
});

t.test('the supervisor waits until all components are ready, and names the missing ones', async (t) => {
  const [reportSlowStart, notReadyStatus] = [createSlowStartReporter(), await client.status()];
  t.strictSame(reportSlowStart(notReadyStatus), [
    'kubelab is still starting; waiting for node-1, kube-proxy-1',
  ]);
  t.strictSame(reportSlowStart(notReadyStatus, 'overloaded'), [
    'kubelab is starting slowly: overloaded. Waiting for node-1, kube-proxy-1',
  ]);
  const lines = reportSlowStart(notReadyStatus);
  t.strictSame(reportSlowStart(notReadyStatus), []);
  t.match(lines[0], /still waiting for: node-1 \(stopped\), kube-proxy-1 \(stopped\)$/);
  t.equal(lines.at(-1), 'Check the logs first: docker compose logs node-1');
  t.match(containerFindings({ runtime: 'namespace' }, await client.status()), [{ ok: false }, { ok: false }]);
  await Promise.all([
    supervisor.waitUntilReady(),
    ...[...fakeContainers.values()].map((managedProcess) => managedProcess.start()),
  ]);
  const status = await client.status();
  t.match(status, { ready: true, components: [{ state: 'running', role: 'standing', restarts: 0 }] });
  t.match(containerFindings({ runtime: 'namespace' }, status), [{ ok: true }, { ok: true }]);
  t.match(containerFindings({ runtime: 'process' }, status), [{ ok: false, advice: [/KUBELAB_RUNTIME/] }]);
});

t.test('a kill counts as a restart, and the next action waits for the new process', async (t) => {
  const statusBefore = await statusOf('node-1');
  t.strictSame(await sendControl('kill', 'kubelet'), ['node-1 running']);
  // `needsDocker` is advice that names the Docker command which repairs the component.
  t.notOk((await statusOf('node-1'))?.needsDocker, 'Docker restarts it automatically');
  t.strictSame(await sendControl('pause', 'node-1'), ['node-1 running']);
  t.match(await statusOf('node-1'), { state: 'paused', needsDocker: undefined });
  t.strictSame(await sendControl('resume', 'node-1'), ['node-1 paused']);
  await supervisor.waitUntilReady();
  const statusAfter = await statusOf('node-1');
  t.match(statusAfter, { state: 'running', restarts: 1 });
  t.not(statusAfter?.startTime, statusBefore?.startTime);
});

t.test('`kubelab stop` leaves pods running, and --whole-node stops them even after a stop', async (t) => {
  const podsStopped = () => existsSync(`${folder}/node-1.ended`);
  await sendControl('stop', 'node-1');
  t.match(await statusOf('node-1'), { state: 'stopped', needsDocker: undefined });
  t.notOk(podsStopped());
  t.strictSame(await sendControl('kill', 'node-1', true), ['node-1 stopped', 'kube-proxy-1 running']);
  while (!podsStopped()) await world.timers.sleep(10);
  t.strictSame(await sendControl('start', 'node-1', true), ['node-1 stopped', 'kube-proxy-1 stopped']);
  await supervisor.waitUntilReady();
  t.match(
    (await client.status()).components,
    [{ restarts: 1 }, { restarts: 0 }],
    'a manual start does not count as a restart',
  );
});

t.test('an expired certificate is shown, and `kubelab renew` replaces it', async (t) => {
  await sendControl('expire', 'node-1');
  t.match(await statusOf('node-1'), { state: 'unresponsive', certificateExpired: /^\d{4}-\d\d-\d\dT/ });
  await t.rejects(sendControl('kill', 'node-1'), /run 'kubelab renew node-1'/);
  await sendControl('renew', 'node-1');
  await supervisor.waitUntilReady();
  t.strictSame(reissuedNames, ['node-1']);
});

t.test('a container paused or stopped by Docker is reported with the command to resume it', async (t) => {
  const container = fakeContainers.get('kube-proxy-1');
  container?.pause();
  // Hides the load in /proc: on an overloaded machine, a paused container may only be busy.
  world.disk = { ...realWorld.disk, readFile: async () => new Uint8Array() };
  t.match(await statusOf('kube-proxy-1'), {
    state: 'paused',
    needsDocker: "'docker compose unpause kube-proxy-1'",
  });
  world.disk = realWorld.disk;
  await container?.stop(1_000);
  t.match(await statusOf('kube-proxy-1'), { needsDocker: "'docker compose start kube-proxy-1'" });
  hasNetwork = false;
  await t.rejects(sendControl('stop', 'node-1', true), /'docker compose start machine-1'/);
  t.match(
    (await client.status()).components,
    [{ state: 'running' }, { state: 'stopped' }],
    'nothing was changed',
  );
  await t.rejects(client.shutdown(), /'docker compose stop'/);
});

t.test(
  'for a disconnected node, the advice is to recreate all containers that share its network',
  async (t) => {
    const serviceNames = ['etcd-raft-0', 'node-1', 'kube-proxy-1', 'node-2'];
    t.match(dockerAdvice('node-1', 'gone', serviceNames), /--force-recreate machine-1 node-1 kube-proxy-1'$/);
    t.match(dockerAdvice('etcd-raft-0', 'gone', serviceNames), /--force-recreate etcd-raft-0'$/);
  },
);

t.test('the supervisor records its stop, and commands then say how to start it', async (t) => {
  await supervisor.close();
  t.match(recordedSteps.args().at(-1), [{ kind: 'component.stopping', subject: 'component/test' }]);
  await t.rejects(client.status(), /'docker compose start supervisor'/);
});
