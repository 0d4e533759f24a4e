import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { ManagedProcess } from '../src/processes/managed-process.js';
import { statusFromNotification } from '../src/processes/prober.js';
import { createStartupProgress } from '../src/processes/progress.js';
import { recordDataLoss, restartDelayMs } from '../src/processes/restarts.js';

t.test('an oversized output file is truncated, and still shows why the component exited', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-output-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const realWorld = createRealWorld({ host: 'supervisor' });
  // Makes the periodic file size check run every 20 ms.
  const timers = {
    ...realWorld.timers,
    setInterval: (work: () => void) => realWorld.timers.setInterval(work, 20),
  };
  const entry = join(folder, 'talkative.cjs');
  const script = `process.stderr.write('x'.repeat(3 << 20));
    require('node:fs').writeFileSync('talked', '');
    process.on('SIGTERM', () => { process.stderr.write('the reason'); process.exit(1); });
    setInterval(() => {}, 1000);`;
  writeFileSync(entry, script);
  const component = new ManagedProcess(
    {
      world: { ...realWorld, timers },
      log: silentTelemetry(realWorld, 'cli', 'supervisor').log,
      env: {},
      node: process.execPath,
      root: folder,
      logDirectory: folder,
    },
    {
      name: 'talkative-0',
      kind: 'endpoint',
      entry,
      args: [],
      listen: { host: '127.0.0.1', port: 1 },
      ports: [],
    },
  );
  await component.start();
  const outputFileSize = () => statSync(join(folder, 'talkative-0.err')).size;
  while (!existsSync(join(folder, 'talked'))) await realWorld.timers.sleep(10);
  while (outputFileSize() > 0) await realWorld.timers.sleep(10);
  await component.stop(10_000);
  while (component.lastError === undefined) await realWorld.timers.sleep(10);
  t.equal(component.lastError, 'the reason');
  t.equal(outputFileSize(), 'the reason'.length);
});

t.test('a component reports that it is ready, and waiting callers get a response immediately', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-ready-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const world = createRealWorld({ host: 'supervisor' });
  const entry = join(folder, 'reporting.cjs');
  const script = `const fd = Number(process.argv[process.argv.indexOf('--notification-fd') + 1]);
    require('node:fs').writeSync(fd, 'leader\\n');
    setInterval(() => {}, 1000);`;
  writeFileSync(entry, script);
  // Disables the response timeout, so that only a notification can complete a wait.
  const hourMs = 3_600_000;
  const timers = { ...world.timers, setTimeout: (work: () => void) => world.timers.setTimeout(work, hourMs) };
  const getReportedStatuses = () => [statusFromNotification(component)];
  let passesStatusCheck = false;
  const queryStatus = async () => ({
    ready: passesStatusCheck,
    api: '',
    components: getReportedStatuses().map((status) => ({ ...status, ready: passesStatusCheck })),
  });
  const progress = createStartupProgress(timers, getReportedStatuses, queryStatus, '');
  const component = new ManagedProcess(
    {
      world,
      log: silentTelemetry(world, 'cli', 'supervisor').log,
      env: {},
      onChange: progress.notifyChanged,
      node: process.execPath,
      root: folder,
      logDirectory: folder,
    },
    {
      name: 'reporting-0',
      kind: 'endpoint',
      entry,
      args: [],
      listen: { host: '127.0.0.1', port: 1 },
      ports: [],
    },
  );
  // `nextStatus(n)` waits for a change if exactly n components have announced that they are ready.
  const pendingStatus = progress.nextStatus(0);
  await component.start();
  t.match(
    await pendingStatus,
    { ready: false, components: [{ role: 'leader', ready: false }] },
    'a component that fails its status check is not ready',
  );
  passesStatusCheck = true;
  t.match(await progress.nextStatus(0), { ready: true, components: [{ role: 'leader' }] });
  const statusAfterExit = progress.nextStatus(1);
  await component.stop(10_000);
  t.match(await statusAfterExit, { ready: false, components: [{ state: 'stopped', role: '' }] });
});

t.test('a crash counts as a restart, and a manual restart does not', async (t) => {
  const folder = t.testdir({ 'idle.cjs': 'setInterval(() => {}, 1000);' });
  const world = createRealWorld({ host: 'supervisor' });
  let exits = 0;
  const component = new ManagedProcess(
    {
      world,
      log: silentTelemetry(world, 'cli', 'supervisor').log,
      env: {},
      onChange: () => {
        exits += 1;
      },
      node: process.execPath,
      root: folder,
      logDirectory: folder,
    },
    {
      name: 'idle-0',
      kind: 'endpoint',
      entry: join(folder, 'idle.cjs'),
      args: [],
      listen: { host: '127.0.0.1', port: 1 },
      ports: [],
    },
  );
  await component.start();
  await component.stop(10_000);
  await component.start();
  while (exits < 1) await world.timers.sleep(10);
  await world.timers.sleep(2 * restartDelayMs(1));
  t.strictSame([component.state, component.restarts, component.consecutiveExits], ['running', 0, 0]);
  component.kill({ stayDown: false });
  while (exits < 2 || component.state !== 'running') await world.timers.sleep(10);
  t.equal(component.restarts, 1);
  await component.stop(10_000);
});

t.test('an exit because of lost data is recorded with its remedy', async (t) => {
  const { tracer } = silentTelemetry(createRealWorld({ host: 'supervisor' }), 'cli', 'supervisor');
  const stepCalls = t.capture(tracer, 'recordStep');
  const dataLossError = "the log is damaged. 'kubelab replace NAME' makes it a new member";
  for (const error of [undefined, 'the port is in use', dataLossError])
    recordDataLoss(tracer, 'etcd-raft-1', error);
  t.match(stepCalls.args(), {
    length: 1,
    0: [{ title: 'etcd-raft-1 lost its data', remedy: 'kubelab replace etcd-raft-1' }],
  });
});
