// Tests a complete scheduler with lagging watches, lost responses and a lost leadership.

import { type KubeObject, type Pod, podKind, statusErrors } from '@kubelab/api';
import type { ApiRequest, ApiResponse, ApiStream } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { propertiesOf } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { selectedNodeAnnotation } from '../src/plugins/volume-claims.js';
import { defaultConfig, setUp } from './running-scheduler.js';
import { makePod, node, withRequests } from './support.js';
import { boundPvc, makePv, makePvc, podWithPvcs, storageClasses } from './volume-objects.js';

/** Enforces the resourceVersion of patches, and can lose watch events and responses. */
class FaultyApi extends MemoryApi {
  /** The watches of this resource deliver no more events. */
  stalledResource = '';
  /** The next request whose path ends like this is executed, and then fails. */
  lostResponse: string | undefined;

  override async stream(request: ApiRequest): Promise<ApiStream> {
    const stream = await super.stream(request);
    const isStalled = () => request.path.endsWith(`/${this.stalledResource}`);
    async function* lines() {
      for await (const line of stream) if (!isStalled()) yield line;
    }
    return { ...stream, [Symbol.asyncIterator]: lines };
  }

  override async request(request: ApiRequest): Promise<ApiResponse> {
    if (request.method === 'PATCH') {
      const [, resource = '', name = ''] = /\/default\/(\w+)\/([^/]+)/.exec(request.path) ?? [];
      const { metadata } = propertiesOf(JSON.parse(new TextDecoder().decode(request.body)));
      const storedVersion = this.get(resource, `default/${name}`)?.metadata.resourceVersion;
      const { resourceVersion = storedVersion } = propertiesOf(metadata);
      if (resourceVersion !== storedVersion) throw statusErrors.modified(podKind, name);
    }
    const response = await super.request(request);
    if (this.lostResponse === undefined || !request.path.endsWith(this.lostResponse)) return response;
    this.lostResponse = undefined;
    throw statusErrors.internal('the connection was closed');
  }
}

async function setUpWithFaults(t: Test) {
  const api = new FaultyApi();
  for (const storageClass of storageClasses.list()) api.put('storageclasses', storageClass);
  return { ...(await setUp(t, defaultConfig, api)), api };
}

const wholeNode = withRequests('4');
const podNamesOf = (api: MemoryApi) => api.list('pods').map(({ metadata }) => metadata.name);

for (const losesResponse of [false, true])
  t.test(
    `a bound pod counts on its node while the watch lags; lost response: ${losesResponse}`,
    async (t) => {
      const { api, advance, nodeOf, scheduledCondition, putPod } = await setUpWithFaults(t);
      for (const name of ['p', 'q']) putPod(makePod(name, wholeNode));
      await advance(1_000);
      api.stalledResource = 'pods';
      if (losesResponse) api.lostResponse = '/binding';
      api.injectError = (method) => (method === 'GET' ? 503 : undefined);
      api.put('nodes', node('a'));
      await advance(10_000);
      api.injectError = undefined;
      await advance(400_000);
      t.strictSame([nodeOf('p'), nodeOf('q')], ['a', undefined]);
      t.equal(scheduledCondition('p')?.status, 'True');
    },
  );

t.test('the deletion of a pod whose binding the watch never showed frees its node', async (t) => {
  const { api, advance, nodeOf, putPod } = await setUpWithFaults(t);
  for (const name of ['p', 'q']) putPod(makePod(name, wholeNode));
  await advance(1_000);
  api.stalledResource = 'pods';
  api.put('nodes', node('a'));
  await advance(10_000);
  putPod(makePod('p', wholeNode)); // After a new list, an informer reports the last version that it knew.
  await advance(100);
  api.stalledResource = '';
  api.remove('pods', 'default/p');
  await advance(10_000);
  t.equal(nodeOf('q'), 'a');
});

const unseenChanges: Record<string, Pod> = {
  bound: makePod('high', { priority: 100, boundTo: 'b', ...wholeNode }),
  replaced: { ...makePod('high'), metadata: { namespace: 'default', name: 'high', uid: 'successor' } },
};
for (const [change, livePod] of Object.entries(unseenChanges))
  t.test(`a pod that has been ${change} gets no status, and preempts no pod`, async (t) => {
    const { api, advance, scheduledCondition, putPod } = await setUpWithFaults(t);
    putPod(makePod('low', { boundTo: 'a', ...wholeNode }));
    putPod(makePod('high', { priority: 100, ...wholeNode }));
    await advance(1_000);
    api.stalledResource = 'pods';
    putPod(livePod);
    api.put('nodes', node('a'));
    await advance(20_000);
    t.strictSame(podNamesOf(api), ['low', 'high']);
    t.equal(scheduledCondition('high'), undefined);
  });

t.test('a pod does not preempt again while the watch does not show its deleted victim', async (t) => {
  const { api, advance, putPod } = await setUpWithFaults(t);
  putPod(makePod('first', { priority: 2, boundTo: 'a', ...wholeNode }));
  putPod(makePod('second', { priority: 1, boundTo: 'b', ...wholeNode }));
  putPod(makePod('high', { priority: 100, ...wholeNode }));
  await advance(1_000);
  api.stalledResource = 'pods';
  for (const name of ['a', 'b']) {
    api.put('nodes', node(name));
    await advance(20_000);
  }
  t.strictSame(podNamesOf(api), ['second', 'high']);
});

t.test('a device whose allocation response was lost is not given to another claim', async (t) => {
  const { api, advance, nodeOf, putPod } = await setUpWithFaults(t);
  const put = (resource: string, kind: string, metadata: KubeObject['metadata'], spec: object) =>
    api.put(resource, { apiVersion: 'resource.k8s.io/v1', kind, metadata, spec });
  const pool = { name: 'a', generation: 1, resourceSliceCount: 1 };
  const requests = [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }];
  api.put('nodes', node('a'));
  put('deviceclasses', 'DeviceClass', { name: 'gpu' }, {});
  put(
    'resourceslices',
    'ResourceSlice',
    { name: 'a' },
    { driver: 'gpu', nodeName: 'a', pool, devices: [{ name: 'x' }] },
  );
  for (const name of ['p', 'q'])
    put('resourceclaims', 'ResourceClaim', { name, namespace: 'default' }, { devices: { requests } });
  await advance(100);
  api.stalledResource = 'resourceclaims';
  api.lostResponse = 'resourceclaims/p/status';
  for (const name of ['p', 'q'])
    putPod(makePod(name, { resourceClaims: [{ name: 'gpu', resourceClaimName: name }] }));
  await advance(20_000);
  t.strictSame([nodeOf('p'), nodeOf('q')], ['a', undefined]);
});

t.test("a PVC's selected node is not replaced while the watch does not show it", async (t) => {
  const { api, advance, putPod } = await setUpWithFaults(t);
  const claim = makePvc('data', { storageClassName: 'made' });
  api.put('nodes', node('a'));
  api.put('persistentvolumeclaims', claim);
  await advance(100);
  api.stalledResource = 'persistentvolumeclaims';
  const annotations = { [selectedNodeAnnotation]: 'b' };
  api.put('persistentvolumeclaims', { ...claim, metadata: { annotations, ...claim.metadata } });
  putPod(podWithPvcs('data'));
  await advance(5_000);
  t.strictSame(api.get('persistentvolumeclaims', 'default/data')?.metadata.annotations, annotations);
});

for (const losesLeadership of [false, true])
  t.test(
    `only the leader binds a pod whose volume is ready; former leader: ${losesLeadership}`,
    async (t) => {
      const { api, advance, nodeOf, putPod, loseLeadership } = await setUpWithFaults(t);
      api.put('nodes', node('a'));
      api.put('persistentvolumeclaims', makePvc('data', { storageClassName: 'made' }));
      await advance(100);
      putPod(podWithPvcs('data'));
      await advance(1_000);
      if (losesLeadership) loseLeadership();
      api.put('persistentvolumes', makePv('new'));
      api.put('persistentvolumeclaims', boundPvc('data', 'new'));
      await advance(1_000);
      t.equal(nodeOf('p'), losesLeadership ? undefined : 'a');
    },
  );
