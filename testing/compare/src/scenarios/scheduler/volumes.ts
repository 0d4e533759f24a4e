// The scheduler's volume plugins. Each scenario runs on Kubernetes and on kubelab, and the results are
// compared. An `exclusive` scenario runs alone and starts without nodes. `session.snapshot(label)` records
// the scenario's objects and Events.

import type { PersistentVolumeClaim, Pod } from '@kubelab/api';
import type { Scenario, Session } from '../../contract.js';
import {
  inZone,
  makeManifest,
  makePod,
  selectorIn,
  storageFactories,
  storageRequest,
  withPvcVolumes,
  zoneLabel,
} from '../cluster/objects.js';
import {
  createAndSettle,
  createBoundPvcs,
  deleteAndWait,
  schedulePods,
  untilRunning,
} from '../cluster/steps.js';

// The factories use the StorageClass `fast`, and prefix PV names with `fast-`.
const { driver, makeStorageClass, makePvc, makePv } = storageFactories('fast');
const delayedBinding = { volumeBindingMode: 'WaitForFirstConsumer' };
const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
const zoneAffinity = (zone: string) => ({
  nodeAffinity: { required: { nodeSelectorTerms: [selectorIn(zoneLabel, zone)] } },
});
/**
 * These Events vary between runs: the PV controller repeats its Events every 15 s, and each of its writes may
 * trigger another scheduling attempt.
 */
const ignoreRepeatedEvents = {
  nondeterministic: ['Event.count', 'Event:FailedScheduling', 'Event:WaitForPodScheduled'],
};

async function addDriverAndNodes(session: Session, driverSpec: object = {}): Promise<void> {
  await session.create(
    makeManifest('storage.k8s.io/v1', 'CSIDriver', driver, {
      spec: { attachRequired: false, ...driverSpec },
    }),
  );
  for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
}

function untilNodeSelected(session: Session): Promise<void> {
  return session.until(
    'a node is selected',
    async () =>
      (await session.get('persistentvolumeclaims/data'))?.metadata.annotations?.[selectedNodeAnnotation],
  );
}

export const volumeScenarios: readonly Scenario[] = [
  {
    name: 'unusable-claims',
    covers: ['VolumeBinding', 'VolumeRestrictions'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      await session.create(
        makePvc('unbound'),
        makePvc({ name: 'leaving', finalizers: ['example.com/hold'] }),
      );
      await session.delete('persistentvolumeclaims/leaving');
      await session.settle();
      await schedulePods(
        session,
        ...['missing', 'unbound', 'leaving'].map((name) => makePod(name, withPvcVolumes(name))),
      );
      await session.snapshot('all wait', { nondeterministic: ['Event.count'] });
      await session.patch('persistentvolumeclaims/leaving', { metadata: { finalizers: null } });
    },
  },
  {
    name: 'local-volumes',
    covers: ['VolumeBinding', 'persistentvolume-binder'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      await createAndSettle(
        session,
        makeStorageClass({ ...delayedBinding, provisioner: 'kubernetes.io/no-provisioner' }),
        makePv('small', zoneAffinity('a')),
        makePv('large', { ...zoneAffinity('b'), capacity: { storage: '5Gi' } }),
      );
      await createAndSettle(
        session,
        makePvc('data', storageRequest('2Gi')),
        makePvc('huge', storageRequest('1Ti')),
      );
      await schedulePods(
        session,
        makePod('web', withPvcVolumes('data')),
        makePod('elsewhere', { ...withPvcVolumes('data'), nodeSelector: { [zoneLabel]: 'a' } }),
        makePod('both', withPvcVolumes('data', 'huge')),
      );
      await session.snapshot('decided', ignoreRepeatedEvents);
    },
  },
  {
    name: 'delayed-provisioning',
    covers: ['VolumeBinding', 'persistentvolume-binder'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      await createAndSettle(
        session,
        makeStorageClass({
          ...delayedBinding,
          allowedTopologies: [{ matchLabelExpressions: [{ key: zoneLabel, values: ['b'] }] }],
        }),
      );
      await createAndSettle(session, makePvc('data'));
      await session.create(makePod('web', withPvcVolumes('data')));
      await untilNodeSelected(session);
      await session.snapshot('selected', ignoreRepeatedEvents);
      await session.patch('persistentvolumeclaims/data', {
        metadata: { annotations: { [selectedNodeAnnotation]: null } },
      });
      await untilNodeSelected(session);
      await session.snapshot('the provisioner gave up once', ignoreRepeatedEvents);
      const { name, namespace, uid } =
        (await session.get<PersistentVolumeClaim>('persistentvolumeclaims/data'))?.metadata ?? {};
      await session.create(makePv('made', { ...zoneAffinity('b'), claimRef: { name, namespace, uid } }));
      await untilRunning(session, 'web');
      await session.snapshot('provisioned', ignoreRepeatedEvents);
    },
  },
  {
    name: 'storage-capacity',
    covers: ['VolumeBinding'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session, { storageCapacity: true });
      const makeZoneCapacity = (zone: string, sizes: object) =>
        makeManifest('storage.k8s.io/v1', 'CSIStorageCapacity', zone, {
          storageClassName: 'fast',
          nodeTopology: selectorIn(zoneLabel, zone),
          ...sizes,
        });
      await createAndSettle(
        session,
        makeStorageClass(delayedBinding),
        makeZoneCapacity('a', { capacity: '1Ti', maximumVolumeSize: '1Gi' }),
      );
      await createAndSettle(session, makePvc('data', storageRequest('2Gi')));
      await schedulePods(session, makePod('web', withPvcVolumes('data')));
      await session.snapshot('no room', ignoreRepeatedEvents);
      await session.create(makeZoneCapacity('b', { capacity: '2Gi' }));
      await untilNodeSelected(session);
      await session.snapshot('room', ignoreRepeatedEvents);
    },
  },
  {
    name: 'volume-zones',
    covers: ['VolumeZone'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      // In a PV's zone label, `__` separates several zones.
      const labelsByName = {
        several: { [zoneLabel]: 'b__c' },
        far: { [zoneLabel]: 'c' },
        old: { 'failure-domain.beta.kubernetes.io/zone': 'a' },
      };
      for (const [name, labels] of Object.entries(labelsByName))
        await session.create(makePv(name, {}, { labels }));
      await session.settle();
      const volumeNames = Object.keys(labelsByName);
      await createBoundPvcs(
        session,
        ...volumeNames.map((name) => makePvc(name, { volumeName: `fast-${name}` })),
      );
      await schedulePods(session, ...volumeNames.map((name) => makePod(name, withPvcVolumes(name))));
      await session.snapshot('decided');
    },
  },
  {
    name: 'exclusive-volumes',
    covers: ['VolumeRestrictions', 'DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      const singlePodAccess = { accessModes: ['ReadWriteOncePod'] };
      await createAndSettle(session, makePv('data', { ...singlePodAccess, ...zoneAffinity('a') }));
      await createBoundPvcs(session, makePvc('data', singlePodAccess));
      const rbdDiskSpec = {
        nodeSelector: { [zoneLabel]: 'b' },
        volumes: [{ name: 'disk', rbd: { monitors: ['ceph'], image: 'disk' } }],
      };
      await schedulePods(
        session,
        makePod('first', withPvcVolumes('data')),
        makePod('second', withPvcVolumes('data')),
        makePod('disk-1', rbdDiskSpec),
        makePod('disk-2', rbdDiskSpec),
      );
      await session.snapshot('in use');
      await deleteAndWait(session, 'pods/first');
      await untilRunning(session, 'second');
      await session.snapshot('handed over');
    },
  },
  {
    name: 'volume-limits',
    covers: ['NodeVolumeLimits'],
    exclusive: true,
    async run(session) {
      await addDriverAndNodes(session);
      const drivers = [{ name: driver, nodeID: 'a', allocatable: { count: 2 } }];
      const attachment = { attacher: driver, nodeName: 'a', source: { persistentVolumeName: 'fast-left' } };
      await createAndSettle(
        session,
        makeManifest('storage.k8s.io/v1', 'CSINode', 'a', { spec: { drivers } }),
        makeManifest('storage.k8s.io/v1', 'VolumeAttachment', 'left', { spec: attachment }),
        ...['x', 'y', 'left'].map((name) => makePv(name, zoneAffinity('a'))),
      );
      await createBoundPvcs(
        session,
        ...['x', 'y'].map((name) => makePvc(name, { volumeName: `fast-${name}` })),
      );
      await schedulePods(
        session,
        makePod('first', withPvcVolumes('x')),
        makePod('shares', withPvcVolumes('x')),
        makePod('second', withPvcVolumes('y')),
      );
      await session.snapshot('at the limit');
      await session.delete('volumeattachments/left');
      await untilRunning(session, 'second');
      await session.snapshot('detached');
    },
  },
];

export const storageScoreScenario: Scenario = {
  name: 'roomiest-storage',
  covers: ['VolumeBinding'],
  exclusive: true,
  async run(session) {
    await addDriverAndNodes(session, { storageCapacity: true });
    const makeZoneCapacity = (zone: string, capacity: string) =>
      makeManifest('storage.k8s.io/v1', 'CSIStorageCapacity', zone, {
        storageClassName: 'fast',
        nodeTopology: { matchLabels: { [zoneLabel]: zone } },
        capacity,
      });
    await createAndSettle(
      session,
      makeStorageClass(delayedBinding),
      makeZoneCapacity('a', '2Gi'),
      makeZoneCapacity('b', '50Gi'),
      makePvc('data'),
    );
    await session.create(makePod('db', withPvcVolumes('data')));
    await untilNodeSelected(session);
    await session.settle();
    session.record('nominated', (await session.get<Pod>('pods/db'))?.status?.nominatedNodeName);
  },
};
