import { deploymentKind, type Node, podKind, statusErrors } from '@kubelab/api';
import t from 'tap';
import { Client, isConflict, isNotFound } from '../src/client.js';
import { MemoryApi } from '../src/memory-api.js';
import { renewNodeLease } from '../src/node-lease.js';
import type { ApiStream } from '../src/transport.js';
import { jsonLine, jsonResponse, ScriptedTransport, streamOf, textOf } from './support.js';

const podRef = { namespace: 'shop', name: 'web' };
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: podRef };

function clientWithResponse(value: unknown, code = 200) {
  const transport = new ScriptedTransport();
  transport.onRequest = () => jsonResponse(value, code);
  const client = new Client(transport);
  return { transport, client, pods: client.for(podKind) };
}

async function collectWatchEvents(stream: ApiStream) {
  const { transport, pods } = clientWithResponse({});
  transport.onStream = () => stream;
  const events: unknown[] = [];
  for await (const { type, object } of pods.watch({}, new AbortController().signal))
    events.push({ type, object });
  return events;
}

t.test("each verb has the method, path, query and body of Kubernetes' API", async (t) => {
  const { transport, pods } = clientWithResponse(pod);
  const cases: [() => Promise<unknown>, string, query?: object, body?: object][] = [
    [() => pods.get('shop', 'web', { resourceVersion: '0' }), 'GET pods/web', { resourceVersion: '0' }],
    [() => pods.create(pod), 'POST pods', {}, pod],
    [() => pods.update(pod), 'PUT pods/web', {}, pod],
    [() => pods.updateStatus(pod), 'PUT pods/web/status', {}, pod],
    [() => pods.patch({ subresource: 'status', ...podRef }, 'json', []), 'PATCH pods/web/status', {}, []],
    [() => pods.patch(podRef, 'apply', pod, { force: true }), 'PATCH pods/web', { force: 'true' }, pod],
    [() => pods.delete(podRef, { gracePeriodSeconds: 0 }), 'DELETE pods/web', {}, { gracePeriodSeconds: 0 }],
    [() => pods.post(podRef, 'eviction', {}), 'POST pods/web/eviction', {}, {}],
    [() => pods.put(podRef, 'resize', pod), 'PUT pods/web/resize', {}, pod],
  ];
  for (const [call, methodAndPath, query, body] of cases) {
    await call();
    const sentRequest = transport.requests.pop();
    t.strictSame(
      [
        `${sentRequest?.method} ${sentRequest?.path}`,
        JSON.stringify(sentRequest?.query),
        textOf(sentRequest?.body),
      ].map((text) => text ?? '{}'),
      [
        methodAndPath.replace(' ', ' /api/v1/namespaces/shop/'),
        JSON.stringify(query),
        JSON.stringify(body) ?? '',
      ],
    );
  }
});

t.test('a response of an unexpected shape causes an ApiError', async (t) => {
  for (const value of [
    null,
    5,
    { ...pod, kind: 'Node' },
    { kind: 'Pod', items: [] },
    { items: [], metadata: null },
  ]) {
    const { client, pods } = clientWithResponse(value);
    for (const call of [
      () => pods.get('shop', 'web'),
      () => pods.list(),
      () => client.readScale(deploymentKind, 'shop', 'web'),
    ])
      await t.rejects(async (): Promise<unknown> => call(), { code: 500 });
  }
  const scale = { ...pod, kind: 'Scale' };
  t.strictSame(await clientWithResponse(scale).client.readScale(deploymentKind, 'shop', 'web'), scale);
});

t.test("an ApiError carries the response's Status, or uses a non-Status body as its message", async (t) => {
  const getListError = (body: unknown, code: number) =>
    clientWithResponse(body, code)
      .pods.list()
      .catch((error) => error);
  const { status } = statusErrors.badRequest('no');
  t.strictSame((await getListError(status, 400)).status, status);
  t.match(await getListError({ proxy: 'down' }, 502), { code: 502, message: '{"proxy":"down"}' });
  for (const reason of ['Conflict', 'NotFound', 'AlreadyExists']) {
    const error = await getListError({ ...status, reason }, 409);
    t.strictSame([isConflict(error), isNotFound(error)], [reason === 'Conflict', reason === 'NotFound']);
  }
});

t.test('watch events may be split anywhere, even inside a character', async (t) => {
  const events = ['ADDED', 'BOOKMARK'].map((type) => ({
    type,
    object: { ...pod, status: { message: 'größer €' } },
  }));
  const bytes = Buffer.concat([...events.map(jsonLine), Buffer.from('\n')]);
  t.strictSame(await collectWatchEvents(streamOf([bytes])), events);
  t.strictSame(await collectWatchEvents(streamOf([...bytes].map((byte) => Uint8Array.of(byte)))), events);
});

t.test('a watch throws on error responses, ERROR events and malformed lines', async (t) => {
  const { status } = statusErrors.badRequest('no');
  await t.rejects(collectWatchEvents(streamOf([jsonLine(status)], 400)), { code: 400 });
  await t.rejects(collectWatchEvents(streamOf([jsonLine({ type: 'ERROR', object: status })])), { code: 400 });
  for (const value of [null, 5, { type: 'ADDED' }, { object: pod }, { type: 'ERROR', object: {} }])
    await t.rejects(collectWatchEvents(streamOf([jsonLine(value)])), {
      code: 500,
      message: /invalid watch event|not a valid Status/,
    });
});

t.test("a node's Lease is created once, and then renewed", async (t) => {
  const api = new MemoryApi();
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', uid: 'u' } };
  for (const nowMs of [0, 10_000]) await renewNodeLease(new Client(api), node, nowMs);
  t.hasStrict(api.get('leases', 'kube-node-lease/a'), {
    metadata: { ownerReferences: [{ kind: 'Node', name: 'a', uid: 'u' }] },
    spec: { holderIdentity: 'a', leaseDurationSeconds: 40, renewTime: '1970-01-01T00:00:10.000000Z' },
  });
  api.injectError = () => 500;
  await t.rejects(renewNodeLease(new Client(api), node, 0), { code: 500 });
  t.equal(api.writeCount('POST leases'), 1);
});
