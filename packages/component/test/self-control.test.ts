// Tests the debug RPCs with which a component stops, pauses or kills itself. They run against a minimal
// component (tiny-main.ts) in a child process. While stopped or paused, the component takes requests on its
// "hold port", at `holdPortOffset` above its normal port. The status there has the field `held`: `down`
// (stopped), `asleep` (paused) or `expired`. The tests share the child process and run in order.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { adminName, ensurePki, loadTls, reissueCertificate } from '@kubelab/pki';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, dialWire, headOnly, type UnaryMethod, WireError } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { expiredFilePath, holdPortOffset } from '../src/index.js';
import { debugMethods, holdMethods, processMethods, resetMethods } from '../src/methods.js';
import { tinyMethods } from './tiny-methods.js';

const directory = mkdtempSync(join(tmpdir(), 'kubelab-self-'));
const world = createRealWorld({ host: 'test' });
const context = { world, telemetry: silentTelemetry(world, 'test', 'test'), links: createLinks() };
const pkiPath = (name: string, extension: string) => join(directory, 'pki', `${name}.${extension}`);
const loadTlsFor = (name: string) =>
  loadTls(world, {
    caFile: pkiPath('ca', 'crt'),
    certFile: pkiPath(name, 'crt'),
    keyFile: pkiPath(name, 'key'),
  });
/** The test component has no pods. It writes this file when it is told to kill them. */
const podsKilledMarker = join(directory, 'machine');
const waitTimeoutMs = 30_000;
let port = 0;
let child: ChildProcess | undefined;

t.before(async () => {
  const hosts = ['localhost', '127.0.0.1'];
  await ensurePki(world, join(directory, 'pki'), [
    { name: 'tiny-0', commonName: 'tiny-0', organizations: [], hosts },
    { name: adminName, commonName: 'admin', organizations: ['kubelab:operators'], hosts },
  ]);
  port = await findFreePort();
});

t.teardown(() => {
  child?.kill('SIGCONT');
  child?.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true });
});

/** Finds a free port whose hold port also is a valid port. */
async function findFreePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  server.close();
  const assignedPort = typeof address === 'object' && address !== null ? address.port : 0;
  return assignedPort > 65_535 - holdPortOffset ? assignedPort - holdPortOffset : assignedPort;
}

/** Returns the arguments that start the component. */
function componentArgs(): string[] {
  const entryPath = fileURLToPath(new URL('./tiny-main.js', import.meta.url));
  const flags = {
    name: 'tiny-0',
    listen: `127.0.0.1:${port}`,
    file: podsKilledMarker,
    'log-level': 'silent',
    'ca-file': pkiPath('ca', 'crt'),
    'cert-file': pkiPath('tiny-0', 'crt'),
    'key-file': pkiPath('tiny-0', 'key'),
  };
  return [entryPath, ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)];
}

/** Starts the component, like a container engine would. */
async function startComponent(nodeArgs: readonly string[] = []): Promise<number> {
  child = spawn(process.execPath, [...nodeArgs, ...componentArgs()], {
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  await waitUntil(async () => (await sendRequest(port, debugMethods.status)).ready === true);
  return child.pid ?? 0;
}

async function sendRequest(
  targetPort: number,
  method: UnaryMethod,
  head: object = {},
  options: { name?: string; deadlineMs?: number } = {},
): Promise<Record<string, unknown>> {
  const tls = await loadTlsFor(options.name ?? adminName);
  const client = dialWire(context, {
    addresses: [{ host: '127.0.0.1', port: targetPort }],
    tls,
    to: 'tiny-0',
  });
  try {
    const { deadlineMs = 15_000 } = options;
    const response: unknown = await client.call(method, head, { deadlineMs });
    return { ...(response as object) };
  } finally {
    await client.close();
  }
}

const tryGetStatus = (targetPort: number) =>
  sendRequest(targetPort, debugMethods.status, {}, { deadlineMs: 500 }).then(
    (head) => head,
    (error: unknown) => {
      if (error instanceof WireError) return undefined;
      throw error;
    },
  );

async function waitUntil(condition: () => Promise<boolean>): Promise<void> {
  const deadlineAtMs = world.clock.monotonicMs() + waitTimeoutMs;
  for (;;) {
    if (await condition().catch(() => false)) return;
    if (world.clock.monotonicMs() > deadlineAtMs) throw new Error('timed out waiting for the condition');
    await world.timers.sleep(50);
  }
}

const waitForExit = async () => {
  if (child === undefined || child.exitCode !== null || child.signalCode !== null)
    return child?.signalCode ?? child?.exitCode;
  const [code, signal] = await once(child, 'exit');
  return signal ?? code;
};

t.test('only operators have access', async (t) => {
  await startComponent();
  for (const method of [
    processMethods.process,
    debugMethods.setDisk,
    debugMethods.setClock,
    debugMethods.faults,
  ])
    await t.rejects(sendRequest(port, method, { action: 'kill' }, { name: 'tiny-0' }), {
      code: 'permissionDenied',
    });
  await t.rejects(sendRequest(port, processMethods.process, { action: 'dance' }), {
    code: 'invalidArgument',
  });
  t.ok(await tryGetStatus(port));
});

t.test('a running component accepts clock skew, and debug.faults lists the active faults', async (t) => {
  const clockOffsetMs = async () =>
    Number((await sendRequest(port, tinyMethods.now)).nowMs) - world.clock.nowMs();
  t.ok(Math.abs(await clockOffsetMs()) < 5_000);
  await sendRequest(port, debugMethods.setClock, { skewMs: 3_600_000 });
  t.ok(Math.abs((await clockOffsetMs()) - 3_600_000) < 5_000);
  await sendRequest(port, debugMethods.setDisk, { full: true });
  t.strictSame(await sendRequest(port, debugMethods.faults), {
    links: {},
    disk: { full: true },
    skewMs: 3_600_000,
  });
  await sendRequest(port, debugMethods.setDisk, {});
  await sendRequest(port, debugMethods.setClock, { skewMs: 0 });
  t.strictSame(await sendRequest(port, debugMethods.faults), { links: {}, skewMs: 0 });
});

t.test('a paused component does not respond until its helper resumes it', async (t) => {
  const { pid } = await sendRequest(port, debugMethods.status);
  await sendRequest(port, processMethods.process, { action: 'pause' });
  await waitUntil(async () => (await tryGetStatus(port)) === undefined);
  t.strictSame(await sendRequest(port + holdPortOffset, holdMethods.status), {
    held: 'asleep',
    notAfter: undefined,
  });
  await t.rejects(sendRequest(port + holdPortOffset, processMethods.process, { action: 'start' }), {
    code: 'invalidArgument',
  });
  await t.rejects(
    sendRequest(port + holdPortOffset, processMethods.process, { action: 'resume' }, { name: 'tiny-0' }),
    {
      code: 'permissionDenied',
    },
  );
  await sendRequest(port + holdPortOffset, processMethods.process, { action: 'resume' });
  await waitUntil(async () => (await tryGetStatus(port))?.pid === pid);
  await waitUntil(async () => (await tryGetStatus(port + holdPortOffset)) === undefined);
});

t.test('the pause helper exits when the paused process is killed', async (t) => {
  await sendRequest(port, processMethods.process, { action: 'pause' });
  await waitUntil(async () => (await tryGetStatus(port)) === undefined);
  t.ok(await tryGetStatus(port + holdPortOffset));
  child?.kill('SIGKILL');
  t.equal(await waitForExit(), 'SIGKILL');
  await waitUntil(async () => (await tryGetStatus(port + holdPortOffset)) === undefined);
  await startComponent();
});

t.test('a stopped component does not listen until it is started again', async (t) => {
  await sendRequest(port, processMethods.process, { action: 'stop' });
  await waitUntil(async () => (await tryGetStatus(port)) === undefined);
  t.strictSame(await sendRequest(port + holdPortOffset, holdMethods.status), { held: 'down' });
  t.equal(child?.exitCode, null, 'the process keeps running');
  t.notOk(existsSync(podsKilledMarker));
  await sendRequest(port + holdPortOffset, processMethods.process, { action: 'start' });
  t.equal(await waitForExit(), 0);
  await startComponent();
  await sendRequest(port, processMethods.process, { action: 'stop', wholeNode: true });
  await waitUntil(async () => existsSync(podsKilledMarker));
  await sendRequest(port + holdPortOffset, processMethods.process, { action: 'start' });
  t.equal(await waitForExit(), 0);
});

t.test(
  'a stopped component applies further faults without running again, even with a full disk',
  async (t) => {
    rmSync(podsKilledMarker);
    await startComponent();
    const holdPort = port + holdPortOffset;
    await sendRequest(port, debugMethods.setDisk, { full: true });
    await sendRequest(port, processMethods.process, { action: 'stop' });
    await sendRequest(holdPort, processMethods.process, { action: 'stop', wholeNode: true });
    t.ok(existsSync(podsKilledMarker), 'the pods are killed');
    await sendRequest(holdPort, processMethods.process, { action: 'pause' });
    t.strictSame(await sendRequest(holdPort, holdMethods.status), { held: 'asleep', hasStopped: true });
    await t.rejects(sendRequest(holdPort, processMethods.process, { action: 'start' }), {
      code: 'invalidArgument',
    });
    await sendRequest(holdPort, processMethods.process, { action: 'resume' });
    t.equal(await waitForExit(), 0);
  },
);

t.test(
  'after the action "expire", clients reject the component\'s certificate until it is renewed',
  async (t) => {
    await startComponent();
    await t.rejects(sendRequest(port, processMethods.process, { action: 'expire' }), {
      code: 'failedPrecondition',
    });
    const name = expiredFilePath('tiny-0.crt').replace(/\.crt$/, '');
    const subject = { name, commonName: 'tiny-0', organizations: [], hosts: ['localhost', '127.0.0.1'] };
    await reissueCertificate(world, join(directory, 'pki'), subject, { expired: true });
    await sendRequest(port, processMethods.process, { action: 'expire' });
    const statusOrError = () =>
      sendRequest(port, debugMethods.status, {}, { deadlineMs: 500 }).catch((error: unknown) =>
        String(error),
      );
    await waitUntil(async () =>
      /x509: certificate has expired or is not yet valid/.test(String(await statusOrError())),
    );
    t.match(await sendRequest(port + holdPortOffset, holdMethods.status), {
      held: 'expired',
      notAfter: /^\d{4}-/,
    });
    await sendRequest(port + holdPortOffset, processMethods.process, { action: 'renew' });
    t.equal(await waitForExit(), 0);
    await waitUntil(async () => /ECONNREFUSED/.test(String(await statusOrError())));
  },
);

t.test('restart stops a component gracefully, kill does not', async (t) => {
  await startComponent();
  await sendRequest(port, processMethods.process, { action: 'restart' });
  t.equal(await waitForExit(), 0);
  await startComponent();
  await sendRequest(port, processMethods.process, { action: 'kill' });
  t.equal(await waitForExit(), 'SIGKILL');
});

t.test('where signals are refused, kill and pause name the remedies, and restart works', async (t) => {
  const refuseSignals = `process.kill = () => { throw Object.assign(new Error(), { code: 'EACCES' }); }`;
  await startComponent([`--import=data:text/javascript,${refuseSignals}`]);
  for (const action of ['kill', 'pause'])
    await t.rejects(sendRequest(port, processMethods.process, { action }), {
      code: 'failedPrecondition',
      message: /Engine to 29\.10\.1 .*apparmor_restrict_unprivileged_unconfined=0/,
    });
  await sendRequest(port, processMethods.process, { action: 'restart' });
  t.equal(await waitForExit(), 0);
});

t.test('with --exit-with-parent a component exits when the process that started it was killed', async (t) => {
  const script = `
    const [input, ...command] = process.argv.slice(1);
    const options = { stdio: [input, 'ignore', 'ignore'], detached: true };
    require('node:child_process').spawn(process.execPath, command, options);
    setInterval(() => {}, 1_000);`;
  for (const stdinMode of ['pipe', 'ignore']) {
    const parent = spawn(
      process.execPath,
      ['-e', script, stdinMode, ...componentArgs(), '--exit-with-parent'],
      {
        stdio: 'ignore',
      },
    );
    await waitUntil(async () => (await tryGetStatus(port)) !== undefined);
    parent.kill('SIGKILL');
    await waitUntil(async () => (await tryGetStatus(port)) === undefined);
    t.pass(`with the standard input: ${stdinMode}`);
  }
});

t.test('a reset replaces the component and its metrics in the same process', async (t) => {
  child?.kill('SIGKILL');
  port = await findFreePort();
  const pid = await startComponent();
  await t.rejects(sendRequest(port, resetMethods.reset, {}, { name: 'tiny-0' }), {
    code: 'permissionDenied',
  });
  await sendRequest(port, resetMethods.reset);
  await waitUntil(async () => (await tryGetStatus(port))?.role === 'reset');
  t.match(await sendRequest(port, debugMethods.status), { pid, ready: true });
  const addresses = [{ host: '127.0.0.1', port }];
  const client = dialWire(context, { addresses, tls: await loadTlsFor(adminName), to: 'tiny-0' });
  const { payload } = await client
    .request(debugMethods.metrics, headOnly(null))
    .finally(() => client.close());
  const types = new TextDecoder().decode(payload).match(/^# TYPE (tiny_total|process_cpu_seconds_total)/gm);
  t.strictSame(types, ['# TYPE process_cpu_seconds_total', '# TYPE tiny_total']);
});
