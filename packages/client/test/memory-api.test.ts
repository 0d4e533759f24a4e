import { namespaceKind, podKind } from '@kubelab/api';
import t from 'tap';
import { Client } from '../src/client.js';
import { MemoryApi } from '../src/memory-api.js';

const podRef = { namespace: 'shop', name: 'web' };
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: podRef,
  spec: { containers: [{ name: 'a' }], nodeName: '' },
  status: { phase: 'Pending' },
};

t.test('objects are created, patched, bound and deleted as by an apiserver', async (t) => {
  const api = new MemoryApi();
  const client = new Client(api);
  const pods = client.for(podKind);
  await pods.create(pod);
  await t.rejects(pods.create(pod), { code: 409 });
  await pods.patch(podRef, 'merge', { spec: { containers: [{ name: 'b' }] } });
  await pods.patch(podRef, 'strategic', { spec: { containers: [{ name: 'c' }] } });
  const bind = () => pods.post(podRef, 'binding', { target: { name: 'node-1' } });
  await bind();
  await t.rejects(bind, { code: 409 });
  const { spec, status } = await pods.get('shop', 'web');
  t.strictSame(spec, { containers: [{ name: 'c' }, { name: 'b' }], nodeName: 'node-1' });
  t.strictSame(status, { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'True' }] });
  await pods.delete(podRef);
  for (const call of [bind, () => pods.get('shop', 'web'), () => client.read('/api/v1/others', {})])
    await t.rejects(call, { code: 404 });
  t.strictSame(
    [api.writes.length, api.writeCount('POST pods'), api.writeCount('POST pods/binding')],
    [8, 2, 3],
  );
});

t.test('a watch delivers the changes of one kind after a resourceVersion, until aborted', async (t) => {
  const api = new MemoryApi();
  const namespaces = new Client(api).for(namespaceKind);
  const putNamespace = (name: string) =>
    api.put('namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  putNamespace('old');
  const { resourceVersion } = (await namespaces.get(undefined, 'old')).metadata;
  api.put('pods', pod);
  putNamespace('old');
  const abortController = new AbortController();
  const nextActions = [
    () => putNamespace('new'),
    () => api.remove('namespaces', 'old'),
    () => abortController.abort(),
  ];
  const eventTypes: string[] = [];
  for await (const { type } of namespaces.watch({ resourceVersion }, abortController.signal)) {
    eventTypes.push(type);
    api.remove('namespaces', 'absent');
    setImmediate(() => nextActions.shift()?.());
  }
  t.strictSame(eventTypes, ['MODIFIED', 'ADDED', 'DELETED']);
});
