// Own process: these tests run external programs in place of a component, and each program's watchdog kills
// the host's process group on exit.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Lease } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t, { type Test } from 'tap';
import { connectKubeconfig } from '../src/https/index.js';
import { holderNameOf } from '../src/leader-election.js';
import { startChild } from '../src/program/child.adapter.js';
import { buildProgramArgs, hostProgram } from '../src/program/host.js';
import { InferredTraces } from '../src/program/inferred-traces.js';
import { ObservedLease } from '../src/program/observed-lease.js';
import type { ApiRequest } from '../src/transport.js';
import { tls } from './loopback-tls.js';
import { jsonLine, jsonResponse, readAll, ScriptedTransport, simulatedHost, streamOf } from './support.js';

const encode = (value: unknown) => Buffer.from(JSON.stringify(value));

t.test('only an upstream Kubernetes binary gets default flags, and user flags override them', async (t) => {
  const argumentsFor = (path: string, args: string[]) =>
    buildProgramArgs({
      program: { path, args, directory: '/d' },
      lease: 'kube-scheduler',
      kubernetesFlags: { v: '1' },
    });
  t.strictSame(argumentsFor('/bin/kube-scheduler', ['--secure-port', '7', '--v=3']), [
    '--kubeconfig=/d/kubeconfig',
    '--bind-address=127.0.0.1',
    '--secure-port',
    '7',
    '--v=3',
  ]);
  t.strictSame(argumentsFor('/bin/mine', ['-k=$(KUBECONFIG)']), ['-k=/d/kubeconfig']);
});

t.test("the role follows the program's Lease requests and their responses", async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-2');
  const makeResponse = (body: Uint8Array, code = 200) => ({
    code,
    headers: { 'content-type': 'application/json' },
    body,
  });
  const termSignals: AbortSignal[] = [];
  const observedLease = new ObservedLease({
    world,
    telemetry: silentTelemetry(world, 'scheduler', 'scheduler-2'),
    transport: {
      request: async ({ body = encode({}) }) => makeResponse(body),
      stream: () => Promise.reject(new Error('nothing is watched')),
      close: async () => undefined,
    },
    lease: 'kube-scheduler',
    name: 'scheduler-2',
    address: { host: '127.0.0.1', port: 6486 },
    lead: async (signal) => void termSignals.push(signal),
  });
  // This helper returns the program's role and the holder name. The role `serving` means that the program has
  // not joined the election.
  const observeLeaseRequest = async (
    method: ApiRequest['method'],
    name: string,
    holderIdentity: string,
    code = 200,
  ) => {
    const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`;
    const spec = { holderIdentity, leaseDurationSeconds: 15 };
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec };
    const { body } = await observedLease.observe({ method, path }, makeResponse(encode(lease), code));
    const returnedLease: Lease = JSON.parse(Buffer.from(body).toString());
    return [observedLease.role, holderNameOf(returnedLease)];
  };
  t.strictSame(await observeLeaseRequest('PUT', 'another', 'host_1'), ['serving', 'host_1']);
  t.strictSame(await observeLeaseRequest('GET', 'kube-scheduler', 'scheduler-0'), ['standby', 'scheduler-0']);
  t.strictSame(await observeLeaseRequest('PUT', 'kube-scheduler', 'host_1', 409), ['standby', 'host_1']);
  t.strictSame(await observeLeaseRequest('PUT', 'kube-scheduler', 'host_1'), ['active', 'scheduler-2']);
  t.strictSame(await observeLeaseRequest('GET', 'kube-scheduler', 'scheduler-1'), ['standby', 'scheduler-1']);
  await observeLeaseRequest('PUT', 'kube-scheduler', 'host_1');
  await simulation.run({ untilMs: simulation.nowMs + 15_001 });
  t.equal(observedLease.role, 'standby', 'the program becomes a standby when its Lease expires');
  t.strictSame(
    termSignals.map(({ aborted }) => aborted),
    [true, true],
  );
});

t.test('a write continues the trace of the object that it references, for up to 10 s', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-2');
  const { tracer } = silentTelemetry(world, 'scheduler', 'scheduler-2');
  const traces = new InferredTraces(tracer, world.clock, 'mine');
  const podTrace = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
  const uid = world.random.uuid();
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'default', name: 'web', uid } };
  traces.recordWatchChunk('/api/v1/pods', encode({ type: 'ADDED', object }), podTrace);
  // The slice extracts the trace ID from the traceparent.
  const inferTraceId = (method: ApiRequest['method'], path: string, body = '') =>
    traces
      .traceFor({ method, path: `/api/v1/namespaces/default/${path}`, body: Buffer.from(body) })
      ?.slice(3, 35);
  t.equal(inferTraceId('POST', 'services/web'), undefined);
  t.equal(inferTraceId('GET', 'pods/web'), undefined);
  t.equal(inferTraceId('POST', 'pods/web/binding'), 'a'.repeat(32));
  // The body imitates protobuf, in which a UID is plain text.
  t.equal(inferTraceId('POST', 'configmaps', `\x12$${uid}\x1a`), 'a'.repeat(32));
  const otherTrace = `00-${'c'.repeat(32)}-${'d'.repeat(16)}-01`;
  // This call only registers a status write by the program.
  inferTraceId('PUT', 'pods/web/status');
  const ownerReferences = [{ uid: world.random.uuid() }];
  const statusUpdate = { ...object, metadata: { ...object.metadata, ownerReferences } };
  traces.recordWatchChunk('/api/v1/pods', encode({ type: 'MODIFIED', object: statusUpdate }), otherTrace);
  t.equal(
    inferTraceId('PUT', 'pods/web/status'),
    'a'.repeat(32),
    "the watch event for the program's own status write is ignored",
  );
  t.equal(
    inferTraceId('PUT', 'services/owner', ownerReferences[0]?.uid),
    'c'.repeat(32),
    'a write to the owner continues the trace of that status event',
  );
  await Promise.all([world.timers.sleep(10_001), simulation.run({ untilMs: simulation.nowMs + 11_000 })]);
  t.equal(inferTraceId('POST', 'pods/web/binding'), undefined);
});

t.test('the output and the exit of a program are reported', async (t) => {
  const lines: string[] = [];
  const options = {
    directory: '/',
    env: { WORD: 'last' },
    onOutput: (line: string) => void lines.push(line),
  };
  const child = await startChild({
    ...options,
    path: '/bin/sh',
    args: ['-c', 'printf "first\\n$WORD"; exit 3'],
  });
  t.equal(await child.exited, 'ended with exit code 3');
  t.strictSame(lines, ['first', 'last']);
  t.match(
    await (await startChild({ ...options, path: '/no/such', args: [] })).exited,
    /cannot be started: it is missing/,
  );
});

/** Hosts a real shell script, with a virtual clock and disk. The test makes the program's requests. */
async function hostScript(t: Test, script: string) {
  const host = simulatedHost();
  const api = new ScriptedTransport();
  const program = { path: '/bin/sh', args: ['-c', script], directory: '/tmp', failureMs: 2_000 };
  const address = { host: 'client', port: 1 };
  await host.advanceTime(10_000);
  const hostedProgram = await hostProgram({
    ...host,
    tls,
    program,
    address,
    transport: api,
    lease: 'lock',
    name: 'a',
    kubernetesFlags: {},
  });
  t.teardown(() => {
    if (hostedProgram.program.failure() === undefined) process.kill(hostedProgram.program.pid);
    return hostedProgram.stop();
  });
  const { transport } = await connectKubeconfig(host, { path: '/tmp/kubeconfig', userAgent: 'test' });
  return { api, hostedProgram, transport, ...host };
}

t.test(
  'a program is ready after one second with a successful response, or five seconds without requests',
  async (t) => {
    for (const [code, expected] of [
      [200, 'false,true,true'],
      [400, 'false,false,false'],
      [undefined, 'false,false,true'],
    ] as const) {
      const { api, hostedProgram, transport, advanceTime } = await hostScript(t, 'exec sleep 600');
      api.onRequest = () => jsonResponse({}, code);
      if (code !== undefined) await transport.request({ method: 'GET', path: '/api' });
      const readyStates: boolean[] = [];
      for (const pauseMs of [900, 200, 4_000])
        readyStates.push(await advanceTime(pauseMs).then(hostedProgram.ready));
      t.equal(readyStates.join(), expected);
    }
  },
);

t.test('a program gets JSON if it accepts that, except for ControllerRevisions', async (t) => {
  const { api, hostedProgram, transport, advanceTime } = await hostScript(t, 'exec sleep 600');
  const [protobuf, json] = ['application/vnd.kubernetes.protobuf', 'application/json'];
  const bothTypes = `${protobuf},${json}`;
  api.onStream = () => streamOf([jsonLine(1)]);
  for (const [path, accept, expected] of [
    ['/apis/apps/v1/deployments', bothTypes, json],
    ['/apis/apps/v1/deployments', protobuf, protobuf],
    ['/apis/apps/v1/controllerrevisions', bothTypes, bothTypes],
    ['/apis/other/v1/controllerrevisions', bothTypes, json],
  ] as const) {
    const chunks = await readAll(
      transport.stream({ method: 'GET', path, query: { watch: '1' }, headers: { accept } }),
    );
    t.strictSame([chunks.join(''), api.requests.pop()?.headers?.accept], ['1\n', expected]);
  }
  await advanceTime(1_100);
  t.ok(hostedProgram.ready(), 'a watch counts as a response');
  await hostedProgram.stop();
  t.equal(hostedProgram.program.failure(), '/bin/sh ended by SIGTERM');
});

t.test("a program's failure has its last eight lines, without stack frames", async (t) => {
  const script = 'printf "%s\\n" 1 2 3 4 5 6 7 "W0102 odd" "E0102 bad" "  at main"; exit 3';
  const { hostedProgram, runUntilSettled, advanceTime, simulation, logMessages } = await hostScript(
    t,
    script,
  );
  while (hostedProgram.program.failure() === undefined) await sleep(5);
  const { message } = await runUntilSettled(hostedProgram.failed);
  t.equal(message, '/bin/sh ended with exit code 3\n2\n3\n4\n5\n6\n7\nW0102 odd\nE0102 bad');
  t.strictSame(logMessages, ['warn W0102 odd', 'error E0102 bad']);
  t.equal(Math.floor(simulation.nowMs / 1000), 12, 'the failure stays readable for failureMs');
  await advanceTime(5_000);
  t.notOk(hostedProgram.ready());
});

t.test("renewals extend a program's term, and reads or dry runs do not start a term", async (t) => {
  const host = simulatedHost();
  const transport = new ScriptedTransport();
  transport.onRequest = () => jsonResponse('stale', 409);
  const observedLease = new ObservedLease({
    ...host,
    transport,
    lease: 'lock',
    name: 'a',
    address: { host: 'a', port: 1 },
  });
  const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
  const leaseRequests: [pauseMs: number, Partial<ApiRequest>, holder: string, role: string][] = [
    [0, { path: '/apis/coordination.k8s.io/v1/namespaces/other/leases/lock' }, 'me', 'serving'],
    [0, { query: { dryRun: 'All' } }, 'me', 'standby'],
    [0, { method: 'DELETE' }, 'b', 'standby'],
    [0, { method: 'POST', path: leasesPath }, 'me', 'active'],
    [3_000, {}, 'me', 'active'],
    [3_000, { method: 'GET' }, 'me', 'active'],
    [2_000, { method: 'GET' }, 'me', 'standby'],
    [0, {}, 'me', 'active'],
    [0, {}, '', 'standby'],
  ];
  for (const [pauseMs, request, holderIdentity, role] of leaseRequests) {
    await host.advanceTime(pauseMs);
    const spec = { holderIdentity, leaseDurationSeconds: 4 };
    const response = jsonResponse({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: 'lock' },
      spec,
    });
    const { body } = await observedLease.observe(
      { method: 'PUT', path: `${leasesPath}/lock`, ...request },
      response,
    );
    t.strictSame([observedLease.role, body === response.body], [role, true]);
  }
  // These are the timeline entries that were recorded for incident reports.
  t.match(host.incidentSteps, [
    { text: /b has not renewed it/, wait: { value: '4 s' } },
    { kind: 'lease.acquired' },
    { kind: 'lease.lost' },
  ]);
  t.equal(
    host.incidentSteps.at(-1)?.kind,
    'lease.acquired',
    'releasing the Lease does not report lease.lost',
  );
});

t.test("a write continues the latest change's trace, ignoring Leases and own status writes", async (t) => {
  const { world, telemetry, advanceTime } = simulatedHost();
  const traces = new InferredTraces(telemetry.tracer, world.clock, 'mine');
  const event = jsonLine({
    type: 'MODIFIED',
    object: { apiVersion: 'v1', kind: 'Any', metadata: { name: 'x' } },
  });
  // Each row has a resource, the trace ID digit of a watch event, the path of the next write, and the digit
  // of the trace that the write must continue.
  for (const [resource, eventDigit, writePath, expectedDigit] of [
    ['leases', 'a', 'x', undefined],
    ['nodes', 'b', 'x', 'b'],
    ['nodes', 'c', 'x/status', 'c'],
    ['nodes', 'd', 'x', 'c'],
    ['nodes', 'e', 'x', 'e'],
  ] as const) {
    traces.recordWatchChunk(`/api/v1/${resource}`, event, `00-${eventDigit.repeat(32)}-${'1'.repeat(16)}-01`);
    await advanceTime(1);
    t.equal(traces.traceFor({ method: 'PUT', path: `/api/v1/${resource}/${writePath}` })?.[3], expectedDigit);
  }
});
