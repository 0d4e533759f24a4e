// Scheduling with dynamic resource allocation. Each scenario runs on Kubernetes and on kubelab, and the
// results are compared. An `exclusive` scenario runs alone and starts without nodes.
// `session.snapshot(label)` records the scenario's objects and Events.

import type { Scenario } from '../../contract.js';
import { hostLabel, inZone, makeManifest, makePod, selectorIn, zoneLabel } from '../cluster/objects.js';
import {
  createAndSettle,
  deleteAndWait,
  schedulePods,
  untilEvent,
  untilGone,
  untilRunning,
} from '../cluster/steps.js';

const apiVersion = 'resource.k8s.io/v1';
const driver = 'gpu.example.com';
const celSelector = (expression: string) => ({ selectors: [{ cel: { expression } }] });
const deviceRequest = (name: string, fields: object = {}) => ({
  name,
  exactly: { deviceClassName: 'gpu', ...fields },
});
const oneDevice = { requests: [deviceRequest('gpu')] };
const makeClaim = (name: string, devices: object = oneDevice) =>
  makeManifest(apiVersion, 'ResourceClaim', name, { spec: { devices } });
const podWithClaim = (name: string, resourceClaimName = name, spec: object = {}) =>
  makePod(name, { resourceClaims: [{ name: 'gpu', resourceClaimName }], ...spec });
const opaque = { driver, parameters: { sharing: 'none' } };
const deviceClass = makeManifest(apiVersion, 'DeviceClass', 'gpu', {
  spec: { ...celSelector(`device.driver == "${driver}"`), config: [{ opaque }] },
});
/** Omits FailedScheduling Events from a snapshot, because they vary between runs. */
const ignoreFailedScheduling = { nondeterministic: ['Event:FailedScheduling'] };

/** Returns a ResourceSlice of GPUs. Device N has N + 1 GiB of memory, and its `bus` attribute is N % 2. */
function makeResourceSlice(name: string, count: number, nodeSelection: object = { nodeName: name }) {
  const devices = Array.from({ length: count }, (_, index) => ({
    name: `gpu-${index}`,
    attributes: { bus: { int: index % 2 }, firmware: { version: `1.${index}.0` } },
    capacity: { memory: { value: `${index + 1}Gi` } },
  }));
  const pool = { name, generation: 1, resourceSliceCount: 1 };
  return makeManifest(apiVersion, 'ResourceSlice', name, {
    spec: { driver, pool, devices, ...nodeSelection },
  });
}

export const deviceScenarios: readonly Scenario[] = [
  {
    name: 'waiting-for-devices',
    covers: ['DynamicResources'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      await session.create(podWithClaim('web'));
      await session.snapshot('no claim');
      await session.create(makeClaim('web'));
      await session.snapshot('no class');
      await session.create(deviceClass);
      await session.snapshot('no device');
      await session.create(makeResourceSlice('a', 1));
      await untilRunning(session, 'web');
      await session.snapshot('allocated');
      await session.kubectl('get resourceclaims');
    },
  },
  {
    name: 'shared-devices',
    covers: ['DynamicResources', 'resourceclaim'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name);
      await createAndSettle(
        session,
        deviceClass,
        makeResourceSlice('b', 1),
        makeClaim('shared'),
        makeClaim('next'),
      );
      await schedulePods(
        session,
        podWithClaim('first', 'shared'),
        podWithClaim('second', 'shared'),
        podWithClaim('placed', 'shared', { nodeName: 'b' }),
        podWithClaim('far', 'shared', { nodeSelector: { [hostLabel]: 'a' } }),
        podWithClaim('next'),
      );
      await session.snapshot('shared', ignoreFailedScheduling);
      for (const name of ['far', 'first', 'second', 'placed']) await deleteAndWait(session, `pods/${name}`);
      await untilRunning(session, 'next');
      await session.delete('resourceclaims/next');
      await session.snapshot('handed over', ignoreFailedScheduling);
      await deleteAndWait(session, 'pods/next');
      await untilGone(session, 'resourceclaims/next');
    },
  },
  {
    name: 'claim-templates',
    covers: ['DynamicResources', 'resourceclaim'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', inZone('a'));
      await createAndSettle(
        session,
        deviceClass,
        makeResourceSlice('rack', 1, { nodeSelector: { nodeSelectorTerms: [selectorIn(zoneLabel, 'a')] } }),
      );
      await session.create(
        makePod('web', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }),
      );
      await untilEvent(session, 'FailedResourceClaimCreation');
      await session.create(
        makeManifest(apiVersion, 'ResourceClaimTemplate', 'gpu', {
          spec: { metadata: { labels: { app: 'web' } }, spec: { devices: oneDevice } },
        }),
      );
      await untilRunning(session, 'web');
      await session.snapshot('made');
      await session.kubelet.setPod('web', 'succeeded');
      await session.snapshot('removed');
    },
  },
  {
    name: 'device-selection',
    covers: ['DynamicResources'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      const attributes = `device.attributes["${driver}"]`;
      const makeSubrequest = (name: string, count: number) => ({ name, count, deviceClassName: 'gpu' });
      const claims = [
        makeClaim('nothing', {}),
        makeClaim('newest', {
          requests: [
            deviceRequest('gpu', {
              allocationMode: 'All',
              ...celSelector(`${attributes}.firmware.isGreaterThan(semver("1.5.0"))`),
            }),
          ],
        }),
        makeClaim('same-bus', {
          requests: [
            deviceRequest('any'),
            deviceRequest('large', celSelector(`device.capacity["${driver}"].memory == quantity("6Gi")`)),
          ],
          constraints: [{ matchAttribute: `${driver}/bus` }],
          config: [{ requests: ['any'], opaque }],
        }),
        makeClaim('fallback', {
          requests: [{ name: 'gpu', firstAvailable: [makeSubrequest('many', 5), makeSubrequest('few', 2)] }],
          config: [{ requests: ['gpu/many'], opaque }, { requests: ['gpu/few'], opaque }, { opaque }],
        }),
        makeClaim('admin', { requests: [deviceRequest('gpu', { adminAccess: true })] }),
        makeClaim('all', { requests: [deviceRequest('gpu', { allocationMode: 'All' })] }),
        makeClaim('too-many', { requests: [deviceRequest('gpu', { count: 33 })] }),
        makeClaim('mistyped', { requests: [deviceRequest('gpu', celSelector(`${attributes}.buss == 1`))] }),
      ];
      await session.patch(`namespaces/${session.namespace}`, {
        metadata: { labels: { 'resource.kubernetes.io/admin-access': 'true' } },
      });
      await createAndSettle(
        session,
        deviceClass,
        makeResourceSlice('network', 8, { allNodes: true }),
        ...claims,
      );
      await schedulePods(session, ...claims.map(({ metadata }) => podWithClaim(metadata.name)));
      await session.snapshot('decided', ignoreFailedScheduling);
    },
  },
];

export const deviceTaintScenario: Scenario = {
  name: 'tainted-devices',
  covers: ['DynamicResources', 'device-taint-eviction'],
  exclusive: true,
  async run(session) {
    const taintDevices = (effect: string) => {
      const devices = ['gpu-0', 'gpu-1'].map((name) => ({ name, taints: [{ key: 'hot', effect }] }));
      return session.patch('resourceslices/a', { spec: { devices } });
    };
    // Kubernetes 1.34 does not copy tolerations to the allocation result, so the scenario does not test
    // NoExecute tolerations.
    const tolerations = [{ key: 'hot', operator: 'Exists', effect: 'NoSchedule' }];
    const disruptionPath = '.status.conditions[?(@.type=="DisruptionTarget")]';
    const columns = `A:.metadata.name,B:.spec.nodeName,C:${disruptionPath}.reason,D:${disruptionPath}.message`;
    await session.kubelet.addNode('a');
    await createAndSettle(session, deviceClass, makeResourceSlice('a', 2), makeClaim('plain'));
    await taintDevices('NoSchedule');
    await createAndSettle(
      session,
      makeClaim('tolerant', { requests: [deviceRequest('gpu', { tolerations })] }),
    );
    await schedulePods(session, podWithClaim('plain'), podWithClaim('tolerant'));
    // Evicted pods stay terminating, so that kubectl can still show their conditions.
    await session.kubelet.holdTermination(true);
    for (const effect of ['NoSchedule', 'NoExecute']) {
      await taintDevices(effect);
      await session.settle();
      await session.kubectl(`get pods -o custom-columns=${columns}`);
    }
    await session.kubelet.holdTermination(false);
  },
};
