// Tests single decisions of the EndpointSlice controller. A `ControllerFixture` runs the controller against
// fixed objects and records its writes.

import { apiError } from '@kubelab/api';
import t from 'tap';
import { endpointSliceController } from '../src/controllers/services/endpointslice.js';
import { type EndpointGroup, planSlices } from '../src/controllers/services/slices-plan.js';
import {
  baseObject,
  ControllerFixture,
  deletionMetadata,
  labels,
  type Metadata,
  ownedBy,
  podInState,
} from './controller-fixture.js';

const service = { ...baseObject('Service', 'web'), spec: { selector: labels, ports: [{ port: 80 }] } };
const node = baseObject('Node', 'a', { labels: { 'topology.kubernetes.io/zone': 'east' } });
const sliceLabels = {
  'kubernetes.io/service-name': 'web',
  'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
};
const makeGroup = (addresses: string) => ({
  addressType: 'IPv4',
  ports: [],
  endpoints: [...addresses].map((address) => ({ addresses: [address], targetRef: { name: address } })),
});
/** Builds a slice with one endpoint per letter of `addresses`. The letters are also the slice's name. */
const makeSlice = (addresses: string, metadata: Metadata = {}) => ({
  ...baseObject('EndpointSlice', addresses, { labels: sliceLabels, ...ownedBy(service), ...metadata }),
  ...makeGroup(addresses),
});

t.test(
  'new endpoints go to a changed slice, then to the fullest slice that fits them all (KEP-752)',
  async (t) => {
    const formatGroup = ({ endpoints }: EndpointGroup) =>
      endpoints.map(({ addresses }) => addresses).join('');
    // Each letter is an endpoint and each word a slice of at most three endpoints. In the expected writes,
    // `+def` creates a slice, `bc=bcd` updates a slice, and `-b` deletes a slice.
    for (const [existingSlices, desiredEndpoints, expected] of [
      ['a bc', 'abc', ''],
      ['a bc', 'abcd', 'bc=bcd'],
      ['a bc', 'abcde', 'a=ade'],
      ['a bc', 'abcdefg', '+def +g'],
      ['ab cd', 'acdefg', 'ab=aef cd=cdg'],
      ['b ab', 'ab', '-b'],
      ['b a', '', 'a= -b'],
    ] as const) {
      const { create, update, remove } = planSlices(
        existingSlices.split(' ').map((name) => makeSlice(name)),
        [makeGroup(desiredEndpoints)],
        3,
        () => true,
      );
      const writes = [
        ...create.map((group) => `+${formatGroup(group)}`),
        ...update.map(({ slice: { metadata }, group }) => `${metadata.name}=${formatGroup(group)}`),
        ...remove.map(({ metadata }) => `-${metadata.name}`),
      ];
      t.equal(writes.join(' '), expected);
    }
  },
);

t.test('a slice is reused only if the Service owns it and the type of address is the same', async (t) => {
  for (const [objects, expected] of [
    [[service, makeSlice('s')], 'PUT'],
    [[service, { ...makeSlice('s'), addressType: 'IPv6' }], 'POST DELETE'],
    [[service, makeSlice('s', ownedBy(service, { uid: 'earlier' }))], 'POST DELETE'],
    [[service, makeSlice('s', deletionMetadata)], 'POST'],
    [[{ ...service, ...baseObject('Service', 'web', deletionMetadata) }], ''],
    [[makeSlice('s')], 'DELETE'],
    [[makeSlice('s', { ownerReferences: undefined })], ''],
  ] as const) {
    const writes = await new ControllerFixture(
      endpointSliceController,
      node,
      podInState('Ready', 'x'),
      ...objects,
    ).collectWrites();
    t.equal(writes.map((write) => write.split(' ')[0]).join(' '), expected);
  }
});

t.test('the controller waits up to two seconds for its last write to appear in the cache', async (t) => {
  const fixture = new ControllerFixture(endpointSliceController, service, node);
  await fixture.collectWrites();
  t.strictSame(
    [await fixture.put(podInState('Ready', 'x')).collectWrites(1_900), await fixture.collectWrites(100)],
    [[], ['POST endpointslices']],
  );
  t.hasStrict(fixture.lastWrite('POST'), { endpoints: [{ nodeName: 'a', zone: 'east' }] });
});

t.test('a pod is left out and reported until its Node exists', async (t) => {
  const fixture = new ControllerFixture(
    endpointSliceController,
    service,
    podInState('Ready', 'x'),
    podInState('Failed', 'ended'),
  );
  await fixture.collectWrites();
  t.strictSame(fixture.lastWrite('POST')?.endpoints, []);
  t.match(fixture.events, [/default\/web: skipping Pod x for Service default\/web: Node a Not Found$/]);
  await fixture.put(node).collectWrites(2_100);
  t.hasStrict(fixture.lastWrite('POST'), { endpoints: [{ targetRef: { name: 'x' } }] });
});

t.test('a refused write causes an Event, and a conflict does not', async (t) => {
  for (const [slices, reason, expected] of [
    [[], 'Forbidden', /failed to create/],
    [[makeSlice('s')], 'Forbidden', /failed to update s/],
    [[], 'Conflict', /^$/],
  ] as const) {
    const fixture = new ControllerFixture(endpointSliceController, service, ...slices);
    for (const method of ['POST', 'PUT']) fixture.writeErrors.set(method, apiError(reason, 'no'));
    await fixture.collectWrites();
    t.match(fixture.events.join(), expected);
  }
});

t.test('each change of the ready endpoints is recorded with its likely cause', async (t) => {
  const fixture = new ControllerFixture(
    endpointSliceController,
    service,
    node,
    makeSlice('xy'),
    podInState('Running', 'y'),
    podInState('Ready', 'z'),
  );
  await fixture.collectWrites();
  t.match(fixture.incidentSteps, [
    {
      kind: 'endpoint.removed',
      text: /^removes x from/,
      causes: [{ kind: 'pod.evicted' }, { kind: 'pod.deleted' }],
    },
    { kind: 'endpoint.removed', text: /^removes y from/, causes: [{ kind: 'pod.notReady' }] },
    { kind: 'endpoint.added', text: /^adds z to/, causes: [{ kind: 'pod.ready' }] },
  ]);
});

t.test('publishNotReadyAddresses also publishes a pod without a Node', async (t) => {
  const spec = { publishNotReadyAddresses: true, ...service.spec };
  const fixture = new ControllerFixture(
    endpointSliceController,
    { ...service, spec },
    podInState('Running', 'x'),
  );
  await fixture.collectWrites();
  t.hasStrict(fixture.lastWrite('POST'), { endpoints: [{ conditions: { ready: true, serving: false } }] });
});
