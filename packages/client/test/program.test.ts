// Own process: the watchdog of a program ends the process group of its host.
import type { Lease } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { holderNameOf } from '../src/leader-election.js';
import { startChild } from '../src/program/child.adapter.js';
import { argumentsOf } from '../src/program/host.js';
import { InferredTraces } from '../src/program/inferred-traces.js';
import { ObservedLease } from '../src/program/observed-lease.js';
import type { ApiRequest } from '../src/transport.js';

const encode = (value: unknown) => Buffer.from(JSON.stringify(value));

t.test("only Kubernetes' program gets flags, and none that the user gives", async (t) => {
  const of = (path: string, args: string[]) =>
    argumentsOf({
      program: { path, args, directory: '/d' },
      lease: 'kube-scheduler',
      kubernetesFlags: { v: '1' },
    });
  t.same(of('/bin/kube-scheduler', ['--secure-port', '7', '--v=3']), [
    '--kubeconfig=/d/kubeconfig',
    '--bind-address=127.0.0.1',
    '--secure-port',
    '7',
    '--v=3',
  ]);
  t.same(of('/bin/mine', ['-k=$(KUBECONFIG)']), ['-k=/d/kubeconfig']);
});

t.test('the role follows the exchanges about the Lease', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-2');
  const answer = (body: Uint8Array, code = 200) => ({
    code,
    headers: { 'content-type': 'application/json' },
    body,
  });
  const terms: AbortSignal[] = [];
  const observed = new ObservedLease({
    world,
    telemetry: silentTelemetry(world, 'scheduler', 'scheduler-2'),
    transport: {
      request: async ({ body = encode({}) }) => answer(body),
      stream: () => Promise.reject(new Error('nothing is watched')),
      close: async () => undefined,
    },
    lease: 'kube-scheduler',
    name: 'scheduler-2',
    address: { host: '127.0.0.1', port: 6486 },
    lead: async (signal) => void terms.push(signal),
  });
  const exchange = async (method: ApiRequest['method'], name: string, holderIdentity: string, code = 200) => {
    const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`;
    const spec = { holderIdentity, leaseDurationSeconds: 15 };
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec };
    const { body } = await observed.observe({ method, path }, answer(encode(lease), code));
    const seen: Lease = JSON.parse(Buffer.from(body).toString());
    return [observed.role, holderNameOf(seen)];
  };
  t.same(await exchange('PUT', 'another', 'host_1'), ['serving', 'host_1']);
  t.same(await exchange('GET', 'kube-scheduler', 'scheduler-0'), ['standby', 'scheduler-0']);
  t.same(await exchange('PUT', 'kube-scheduler', 'host_1', 409), ['standby', 'host_1']);
  t.same(await exchange('PUT', 'kube-scheduler', 'host_1'), ['active', 'scheduler-2']);
  t.same(await exchange('GET', 'kube-scheduler', 'scheduler-1'), ['standby', 'scheduler-1']);
  await exchange('PUT', 'kube-scheduler', 'host_1');
  await simulation.run({ untilMs: simulation.nowMs + 15_001 });
  t.equal(observed.role, 'standby', 'without a renewal');
  t.same(
    terms.map(({ aborted }) => aborted),
    [true, true],
  );
});

t.test('a write continues the trace of the object that it names, for a while', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-2');
  const { tracer } = silentTelemetry(world, 'scheduler', 'scheduler-2');
  const traces = new InferredTraces(tracer, world.clock, 'mine');
  const cause = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
  const uid = world.random.uuid();
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'default', name: 'web', uid } };
  traces.received('/api/v1/pods', encode({ type: 'ADDED', object }), cause);
  const traceId = (method: ApiRequest['method'], path: string, body = '') =>
    traces.of({ method, path: `/api/v1/namespaces/default/${path}`, body: Buffer.from(body) })?.slice(3, 35);
  t.equal(traceId('POST', 'services/web'), undefined);
  t.equal(traceId('GET', 'pods/web'), undefined);
  t.equal(traceId('POST', 'pods/web/binding'), 'a'.repeat(32));
  t.equal(traceId('POST', 'configmaps', `\x12$${uid}\x1a`), 'a'.repeat(32));
  const other = `00-${'c'.repeat(32)}-${'d'.repeat(16)}-01`;
  traceId('PUT', 'pods/web/status');
  const ownerReferences = [{ uid: world.random.uuid() }];
  const echo = { ...object, metadata: { ...object.metadata, ownerReferences } };
  traces.received('/api/v1/pods', encode({ type: 'MODIFIED', object: echo }), other);
  t.equal(traceId('PUT', 'pods/web/status'), 'a'.repeat(32), 'its own write is no cause');
  t.equal(traceId('PUT', 'services/owner', ownerReferences[0]?.uid), 'c'.repeat(32), 'except for the owner');
  await Promise.all([world.timers.sleep(10_001), simulation.run({ untilMs: simulation.nowMs + 11_000 })]);
  t.equal(traceId('POST', 'pods/web/binding'), undefined);
});

t.test('the output and the end of a program are reported', async (t) => {
  const lines: string[] = [];
  const options = { directory: '/', env: { WORD: 'last' }, output: (line: string) => void lines.push(line) };
  const child = await startChild({
    ...options,
    path: '/bin/sh',
    args: ['-c', 'printf "first\\n$WORD"; exit 3'],
  });
  t.equal(await child.ended, 'ended with exit code 3');
  t.same(lines, ['first', 'last']);
  t.match(
    await (await startChild({ ...options, path: '/no/such', args: [] })).ended,
    /cannot be started: it is missing/,
  );
});
