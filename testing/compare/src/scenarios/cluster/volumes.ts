// PV binding, reclaiming, protection, expansion and attachment. Each scenario runs on Kubernetes and on
// kubelab, and the results are compared. `covers` lists the controllers under test. `snapshot` records the
// objects and Events under a label. An `exclusive` scenario runs alone in the cluster.

import { propertiesOf } from '@kubelab/world/helpers';
import type { Scenario } from '../../contract.js';
import {
  hostLabel,
  makeManifest,
  makePod,
  selectorIn,
  storageFactories,
  storageRequest,
  withPvcVolumes,
} from './objects.js';
import {
  createAndSettle,
  createBoundPvcs,
  deleteAndWait,
  schedulePods,
  untilEvent,
  untilGone,
  untilPhase,
} from './steps.js';

/**
 * Event counts vary between runs, because the PV controller repeats its Events at each resync (every 15 s).
 */
const ignoreEventCounts = { nondeterministic: ['Event.count'] };
const dataClaim = 'persistentvolumeclaims/data';

export const volumeScenarios: readonly Scenario[] = [
  {
    name: 'volume-matching',
    covers: ['persistentvolume-binder'],
    async run(session) {
      const { makePvc, makePv } = storageFactories(session.namespace);
      const withSize = (storage: string) => ({ capacity: { storage } });
      await createAndSettle(
        session,
        makePv('tiny', withSize('1Mi')),
        makePv('small', withSize('2Gi')),
        makePv('large', withSize('9Gi')),
        makePv('many', { accessModes: ['ReadWriteOnce', 'ReadWriteMany'] }),
        makePv('block', { volumeMode: 'Block' }),
        makePv('gold', withSize('20Gi'), { labels: { tier: 'gold' } }),
      );
      await session.create(
        makePvc('data'),
        makePvc('block', { volumeMode: 'Block' }),
        makePvc('gold', { selector: selectorIn('tier', 'gold') }),
        makePvc('huge', storageRequest('1Ti')),
        makePvc('classless', { storageClassName: '', ...storageRequest('1Pi') }),
      );
      await session.snapshot('bound', ignoreEventCounts);
      await session.kubectl('get pvc');
      await session.kubectl(`describe pv ${session.namespace}-small`);
    },
  },
  {
    name: 'volume-by-name',
    covers: ['persistentvolume-binder'],
    async run(session) {
      const { namespace } = session;
      const { makePvc, makePv } = storageFactories(namespace);
      await createAndSettle(
        session,
        makePv('free'),
        makePv('wanted'),
        makePv('reserved', { claimRef: { namespace, name: 'owner' } }),
      );
      const forVolume = (name: string) => ({ volumeName: `${namespace}-${name}` });
      const forFreeVolume = forVolume('free');
      await session.create(
        makePvc('large', { ...forFreeVolume, ...storageRequest('2Gi') }),
        makePvc('class', { ...forFreeVolume, storageClassName: 'other' }),
        makePvc('mode', { ...forFreeVolume, volumeMode: 'Block' }),
        makePvc('access', { ...forFreeVolume, accessModes: ['ReadWriteMany'] }),
        makePvc('data', forVolume('wanted')),
        makePvc('thief', forVolume('reserved')),
        makePvc('early', forVolume('missing')),
      );
      await untilPhase(session, 'persistentvolumeclaims/data', 'Bound');
      await session.snapshot('named', ignoreEventCounts);
      await session.create(makePvc('owner', { storageClassName: 'other' }));
      await session.snapshot('reserved', ignoreEventCounts);
    },
  },
  {
    name: 'volume-reclaim',
    covers: ['persistentvolume-binder'],
    async run(session) {
      const { namespace } = session;
      const { makePvc, makePv, driver } = storageFactories(namespace);
      const deletePolicy = { persistentVolumeReclaimPolicy: 'Delete' };
      const volumes = [
        makePv('kept'),
        makePv('csi', deletePolicy),
        makePv('made', deletePolicy, { annotations: { 'pv.kubernetes.io/provisioned-by': driver } }),
        makePv('nfs', { ...deletePolicy, csi: undefined, nfs: { server: 'nfs', path: '/' } }),
        makePv('host', { ...deletePolicy, csi: undefined, hostPath: { path: '/nonexistent/data' } }),
        makePv('recycled', { persistentVolumeReclaimPolicy: 'Recycle' }),
      ];
      await createAndSettle(session, ...volumes);
      await createBoundPvcs(
        session,
        ...volumes.map(({ metadata: { name } }) => makePvc(name, { volumeName: name })),
      );
      await session.kubectl('delete pvc --all');
      await session.snapshot('released', ignoreEventCounts);
      await session.patch(`persistentvolumes/${namespace}-kept`, { spec: { claimRef: null } });
      await session.snapshot('available again', ignoreEventCounts);
    },
  },
  {
    name: 'volume-protection',
    covers: ['persistentvolumeclaim-protection', 'persistentvolume-protection'],
    async run(session) {
      const { makePvc, makePv } = storageFactories(session.namespace);
      const dataVolume = `persistentvolumes/${session.namespace}-data`;
      await createAndSettle(session, makePv('data', { csi: undefined, nfs: { server: 'nfs', path: '/' } }));
      await createBoundPvcs(session, makePvc('data'));
      await schedulePods(session, makePod('web', withPvcVolumes('data')));
      await session.patch(dataClaim, { metadata: { finalizers: null } });
      await session.patch(dataVolume, { metadata: { finalizers: null } });
      await session.snapshot('protected again');
      await session.delete(dataClaim);
      await session.delete(dataVolume);
      await session.kubelet.setPod('web', 'succeeded');
      await session.snapshot('held by a pod that has ended');
      await session.kubectl('get pvc');
      await session.delete('pods/web');
      await untilGone(session, dataVolume);
      await session.snapshot('gone');
    },
  },
  {
    name: 'volume-lost',
    covers: ['persistentvolume-binder'],
    async run(session) {
      const { makePvc, makePv } = storageFactories(session.namespace);
      const dataVolume = `persistentvolumes/${session.namespace}-data`;
      await createAndSettle(session, makePv('data'));
      await createBoundPvcs(session, makePvc('data'));
      const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
      await session.create(
        makePvc({ name: 'copy', annotations }, { volumeName: `${session.namespace}-data` }),
        makePvc({ name: 'nameless', annotations }),
      );
      await session.snapshot('copies of a bound claim');
      await session.delete(dataVolume);
      await session.patch(dataVolume, { metadata: { finalizers: null } });
      await untilPhase(session, dataClaim, 'Lost');
      await session.snapshot('lost');
    },
  },
  {
    name: 'volume-provisioners',
    covers: ['persistentvolume-binder'],
    async run(session) {
      const storageClassFields = {
        external: {},
        none: { provisioner: 'kubernetes.io/no-provisioner' },
        migrated: { provisioner: 'kubernetes.io/aws-ebs' },
        late: { volumeBindingMode: 'WaitForFirstConsumer' },
      };
      for (const [name, fields] of Object.entries(storageClassFields)) {
        const { makePvc, makeStorageClass } = storageFactories(`${session.namespace}-${name}`);
        await createAndSettle(session, makeStorageClass(fields));
        await session.create(makePvc(name));
      }
      await session.snapshot('waiting', ignoreEventCounts);
      await createAndSettle(session, makePod('web', { ...withPvcVolumes('late'), schedulerName: 'other' }));
      await session.kubectl('label pvc late seen=again');
      await session.snapshot('a pod waits', ignoreEventCounts);
    },
  },
  {
    name: 'volume-expansion',
    covers: ['persistentvolume-expander'],
    async run(session) {
      const { makePvc, makePv, makeStorageClass } = storageFactories(session.namespace);
      await createAndSettle(session, makeStorageClass({ allowVolumeExpansion: true }), makePv('data'));
      await createBoundPvcs(session, makePvc('data'));
      await session.patch(dataClaim, { spec: storageRequest('2Gi') });
      await session.snapshot('requested');
      await session.patch(`persistentvolumes/${session.namespace}-data`, {
        spec: { capacity: { storage: '2Gi' } },
      });
      await session.snapshot('the volume has grown');
    },
  },
  {
    name: 'volume-attributes',
    covers: ['volumeattributesclass-protection', 'persistentvolume-binder'],
    async run(session) {
      const { makePvc, makePv, driver } = storageFactories(session.namespace);
      const attributesClass = { volumeAttributesClassName: session.namespace };
      const target = `volumeattributesclasses/${session.namespace}`;
      await createAndSettle(
        session,
        makeManifest('storage.k8s.io/v1', 'VolumeAttributesClass', session.namespace, {
          driverName: driver,
          parameters: { iops: '100' },
        }),
        makePv('plain'),
        makePv('tuned', { ...attributesClass, capacity: { storage: '2Gi' } }),
      );
      await createBoundPvcs(session, makePvc('data', attributesClass));
      await session.delete(target);
      await session.snapshot('in use');
      await deleteAndWait(session, dataClaim);
      await deleteAndWait(session, `persistentvolumes/${session.namespace}-tuned`);
      await untilGone(session, target);
    },
  },
  {
    name: 'ephemeral-claims',
    covers: ['ephemeral-volume'],
    async run(session) {
      const { makePvc } = storageFactories(session.namespace);
      const volumeClaimTemplate = {
        metadata: { labels: { app: 'web' } },
        spec: {
          storageClassName: session.namespace,
          accessModes: ['ReadWriteOnce'],
          ...storageRequest('1Gi'),
        },
      };
      const spec = {
        schedulerName: 'other',
        volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate } }],
      };
      await createAndSettle(session, makePvc('late-data'));
      await session.create(makePod('web', spec), makePod('late', spec));
      await session.snapshot('one name is taken', ignoreEventCounts);
      await session.delete('persistentvolumeclaims/late-data');
      await session.delete('pods/web');
      await untilGone(session, 'persistentvolumeclaims/web-data');
      await session.snapshot('the name is free', ignoreEventCounts);
    },
  },
  {
    name: 'volume-attachments',
    covers: ['attachdetach'],
    exclusive: true,
    async run(session) {
      const { makePvc, makePv } = storageFactories(session.namespace);
      const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' };
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, { metadata: { annotations } });
      await createAndSettle(session, makePv('data'));
      await createBoundPvcs(session, makePvc('data'));
      await schedulePods(session, makePod('first', { ...withPvcVolumes('data'), nodeName: 'a' }));
      const findAttachment = async (node: string) =>
        (await session.list('volumeattachments')).find(({ spec }) => propertiesOf(spec).nodeName === node);
      await session.until('an attachment', () => findAttachment('a'));
      await session.patch(`volumeattachments/${(await findAttachment('a'))?.metadata.name}/status`, {
        status: { attached: true },
      });
      await untilEvent(session, 'SuccessfulAttachVolume');
      await schedulePods(session, makePod('second', { ...withPvcVolumes('data'), nodeName: 'b' }));
      await untilEvent(session, 'FailedAttachVolume');
      await session.snapshot('attached to one node');
      await deleteAndWait(session, 'pods/first');
      await session.until('another attachment', () => findAttachment('b'));
      await session.snapshot('moved');
    },
  },
  {
    name: 'late-default-class',
    covers: ['persistentvolume-binder'],
    exclusive: true,
    slow: true,
    async run(session) {
      const { makePvc, makeStorageClass } = storageFactories(session.namespace);
      await createAndSettle(
        session,
        makePvc('data', { storageClassName: undefined }),
        makePvc('classless', { storageClassName: '' }),
      );
      const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
      await session.create(makeStorageClass({ metadata: { name: session.namespace, annotations } }));
      await untilEvent(session, 'ExternalProvisioning');
      await session.snapshot('has the class', ignoreEventCounts);
    },
  },
  {
    name: 'host-volumes',
    covers: ['persistentvolume-binder', 'persistentvolume-expander'],
    async run(session) {
      const { makePvc, makePv, makeStorageClass } = storageFactories(session.namespace);
      const commonSpec = { csi: undefined, persistentVolumeReclaimPolicy: 'Delete' };
      const nodeAffinity = { required: { nodeSelectorTerms: [selectorIn(hostLabel, 'node-0')] } };
      await createAndSettle(
        session,
        makeStorageClass({ allowVolumeExpansion: true, provisioner: 'kubernetes.io/no-provisioner' }),
        makePv('data', { ...commonSpec, hostPath: { path: '/nonexistent/data' } }),
        makePv('local', { ...commonSpec, local: { path: '/nonexistent/local' }, nodeAffinity }),
      );
      await createBoundPvcs(
        session,
        ...['data', 'local'].map((name) => makePvc(name, { volumeName: `${session.namespace}-${name}` })),
      );
      for (const name of ['data', 'local'])
        await session.patch(`persistentvolumeclaims/${name}`, { spec: storageRequest('2Gi') });
      await session.snapshot('nobody expands them');
      await session.kubectl('delete pvc --all');
      await session.snapshot('nobody deletes them');
    },
  },
];
