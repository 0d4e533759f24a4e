// Tests the DynamicResources plugin, which allocates devices to the ResourceClaims of a pod.

import { type Pod, type ResourceResourceClaim as ResourceClaim, statusErrors } from '@kubelab/api';
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import { schedulePod } from '../src/framework/schedule-pod.js';
import { HintTable } from '../src/queue/hint-table.js';
import {
  chosenNodeOrMessage,
  createCluster,
  joinedFeasibleNodeNames,
  listerOf,
  makePod,
  node,
} from './support.js';
import { metadataFor, pinnedToNode } from './volume-objects.js';

const baseObject = (kind: string) => ({ apiVersion: 'resource.k8s.io/v1', kind, metadata: { name: 'gpu' } });
const makeClaim = (
  name: string,
  status: ResourceClaim['status'] = {},
  metadata = {},
  deviceClassName = 'gpu',
): ResourceClaim => ({
  ...baseObject('ResourceClaim'),
  metadata: { resourceVersion: '1', ...metadataFor(name), ...metadata },
  spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName } }] } },
  status,
});
const allocatedOn = (name: string, ...consumerPods: string[]) => ({
  allocation: { nodeSelector: pinnedToNode(name).nodeAffinity.required },
  reservedFor: consumerPods.map((podName) => ({
    resource: 'pods',
    name: podName,
    uid: `uid-default-${podName}`,
  })),
});
const podWithClaims = (...names: string[]) =>
  makePod('p', { resourceClaims: names.map((name) => ({ name, resourceClaimName: name })) });

/** Creates a cluster with these claims, nodes a and b, and a single device on node b. */
function clusterWithClaims(...claims: ResourceClaim[]) {
  const spec = {
    driver: 'd',
    nodeName: 'b',
    devices: [{ name: 'gpu-0' }],
    pool: { name: 'b', generation: 1, resourceSliceCount: 1 },
  };
  const writes: string[] = [];
  const testCluster = createCluster({
    nodes: [node('a'), node('b')],
    listers: {
      resourceClaims: listerOf(claims),
      deviceClasses: listerOf([{ spec: {}, ...baseObject('DeviceClass') }]),
      resourceSlices: listerOf([{ spec, ...baseObject('ResourceSlice') }]),
    },
    actions: {
      deallocateClaim: async ({ metadata }) => void writes.push(`free ${metadata.name}`),
      reserveClaim: async ({ metadata: { name } }, _pod, allocation) => {
        writes.push(
          `${name}: ${allocation === undefined ? 'as it is' : allocation.devices?.results?.[0]?.device}`,
        );
        return makeClaim(name, { allocation }, { resourceVersion: '2' });
      },
    },
  });
  const { profile, snapshot, nominator, handle, cache } = testCluster;
  const plugin = profile.plugins.reserve.find(({ name }) => name === 'DynamicResources');
  const reserve = (incomingPod: Pod) => {
    const info = createPodInfo(incomingPod);
    snapshot.update(cache);
    const decision = schedulePod(
      { profile, snapshot, nominations: nominator, random: handle.random, searchCursor: { index: 0 } },
      info,
    );
    if (decision.kind !== 'fits' || plugin?.reserve?.(info, decision.node) !== undefined)
      throw new Error('no node');
    return { bind: () => plugin?.preBind?.(info, 'b'), unreserve: () => plugin?.unreserve?.(info, 'b') };
  };
  return { writes, reserve, plugin, ...testCluster };
}

t.test('a pod runs where its devices are, and waits for claims that it cannot use', async (t) => {
  const ownedBy = (uid: string, controller = true) => ({ ownerReferences: [{ uid, controller }] });
  // Pod p is the controller of the claim `own` only. `odd` has an unknown DeviceClass. `near` and `anywhere`
  // are already allocated.
  const { schedule, plugin } = clusterWithClaims(
    makeClaim('own', {}, ownedBy('uid-default-p')),
    makeClaim('foreign', {}, ownedBy('other')),
    makeClaim('loose', {}, ownedBy('uid-default-p', false)),
    makeClaim('going', {}, { deletionTimestamp: 'now' }),
    makeClaim('odd', {}, {}, 'tpu'),
    makeClaim('near', allocatedOn('b')),
    makeClaim('anywhere', { allocation: {} }),
  );
  const podWithTemplate = makePod('p', { resourceClaims: [{ name: 'c', resourceClaimTemplateName: 't' }] });
  const podWithGeneratedClaim = (resourceClaimName?: string) => ({
    ...podWithTemplate,
    status: { resourceClaimStatuses: [{ name: 'c', resourceClaimName }] },
  });
  // `expected` matches the chosen node or the failure message. `isQueued` is whether preEnqueue admits the
  // pod.
  for (const [incomingPod, expected, isQueued] of [
    [podWithClaims('own', 'own'), /^b$/, true],
    [podWithClaims('near', 'anywhere'), /^b$/, true],
    [podWithGeneratedClaim('own'), /^b$/, true],
    [podWithGeneratedClaim(), /^a$/, true],
    [podWithClaims('own', 'foreign'), /2 cannot allocate all claims/, true],
    [podWithClaims('odd'), /class tpu does not exist/, true],
    [podWithClaims('absent'), /could not find/, false],
    [podWithClaims('going'), /is being deleted/, false],
    [podWithTemplate, /not created yet/, false],
    [podWithGeneratedClaim('foreign'), /pod is not owner/, false],
    [podWithGeneratedClaim('loose'), /pod is not owner/, false],
  ] as const) {
    t.match(chosenNodeOrMessage(schedule(incomingPod)), expected);
    t.equal(plugin?.preEnqueue?.(createPodInfo(incomingPod)) === undefined, isQueued);
  }
});

t.test('a reserved device is unavailable to other pods until its binding fails', async (t) => {
  const testCluster = clusterWithClaims(makeClaim('x'), makeClaim('y'));
  const { bind, unreserve } = testCluster.reserve(podWithClaims('x'));
  t.equal(joinedFeasibleNodeNames(testCluster, podWithClaims('y')), '');
  t.match(chosenNodeOrMessage(testCluster.schedule(podWithClaims('x'))), /in the process of being allocated/);
  testCluster.handle.actions.reserveClaim = () => Promise.reject(statusErrors.badRequest('no'));
  t.match(await bind(), { code: 'error', reasons: ['no'] });
  unreserve();
  t.equal(joinedFeasibleNodeNames(testCluster, podWithClaims('y')), 'b');
});

t.test('preBind writes only missing allocations and reservations; unreserve keeps the writes', async (t) => {
  const testCluster = clusterWithClaims(
    makeClaim('x'),
    makeClaim('y'),
    makeClaim('shared', allocatedOn('b', 'q')),
    makeClaim('mine', allocatedOn('b', 'p')),
  );
  const { bind, unreserve } = testCluster.reserve(podWithClaims('x', 'shared', 'mine'));
  t.strictSame([await bind(), testCluster.writes], [undefined, ['x: gpu-0', 'shared: as it is']]);
  unreserve();
  t.equal(joinedFeasibleNodeNames(testCluster, podWithClaims('y')), '');
});

t.test('a claim allocated on an unusable node is deallocated, unless another pod uses it', async (t) => {
  for (const [consumerPods, message, expected] of [
    [['p'], /deallocation of/, ['free x']],
    [['p', 'q'], /still not schedulable/, []],
  ] as const) {
    const { schedule, writes } = clusterWithClaims(makeClaim('x', allocatedOn('gone', ...consumerPods)));
    t.match(schedule(podWithClaims('x')), { message });
    t.strictSame(writes, expected);
  }
});

t.test('a pod is tried again if its claim changes, or if another claim frees its devices', async (t) => {
  const table = new HintTable(clusterWithClaims(makeClaim('x')).profile);
  const requeues = (object: ResourceClaim, before?: ResourceClaim, incomingPod = podWithClaims('x')) =>
    table.shouldRequeue('DynamicResources', createPodInfo(incomingPod), {
      kind: 'ResourceClaim/Change',
      object,
      before,
    });
  const [podClaim, otherClaim, allocatedClaim] = [
    makeClaim('x'),
    makeClaim('y'),
    makeClaim('y', allocatedOn('b')),
  ];
  t.strictSame(
    [
      requeues(podClaim),
      requeues(makeClaim('x', allocatedOn('b')), podClaim),
      requeues(otherClaim, allocatedClaim),
    ],
    [true, true, true],
  );
  t.strictSame(
    [
      requeues(podClaim, podClaim),
      requeues(otherClaim),
      requeues(allocatedClaim, allocatedClaim),
      requeues(podClaim, undefined, podWithClaims('x', 'z')),
    ],
    [false, false, false, false],
  );
});
