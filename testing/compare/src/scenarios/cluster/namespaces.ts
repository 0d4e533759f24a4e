// Namespace lifecycle and resource quotas. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. `covers` lists the controllers under test. `snapshot` records the objects and Events under a
// label. An `exclusive` scenario runs alone in the cluster.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Namespace, ResourceQuota } from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Scenario, Session } from '../../contract.js';
import { makeManifest, makePod, makeService, storageFactories, withRequests } from './objects.js';
import {
  createAndSettle,
  deleteAndWait,
  schedulePods,
  untilGone,
  untilPhase,
  untilRunning,
} from './steps.js';

const makeQuota = (name: string, hard: object, spec: object = {}) =>
  makeManifest('v1', 'ResourceQuota', name, { spec: { hard, ...spec } });
const finalizerMetadata = { name: 'held', finalizers: ['example.com/hold'] };

function waitForConditions(session: Session): Promise<void> {
  return session.until(
    'conditions',
    async () => (await session.get<Namespace>(`namespaces/${session.namespace}`))?.status?.conditions,
  );
}

export const namespaceScenarios: readonly Scenario[] = [
  {
    name: 'namespace-defaults',
    covers: ['serviceaccount', 'root-ca-publisher'],
    async run(session) {
      const recordDefaults = async () => {
        await session.settle();
        for (const target of ['serviceaccounts/default', 'configmaps/kube-root-ca.crt'])
          await session.request({
            path: `/api/v1/namespaces/${session.namespace}/${target}`,
            select: ({ body }) => propertiesOf(body).metadata,
          });
      };
      await recordDefaults();
      await session.delete('serviceaccounts/default');
      await session.patch('configmaps/kube-root-ca.crt', {
        metadata: { annotations: null },
        data: { more: 'x' },
      });
      await recordDefaults();
      await session.delete('configmaps/kube-root-ca.crt');
      await recordDefaults();
    },
  },
  {
    name: 'namespace-held',
    covers: ['namespace'],
    async run(session) {
      await session.create(
        makeManifest('v1', 'ConfigMap', finalizerMetadata),
        makeManifest('v1', 'Secret', 'plain'),
        makeManifest('rbac.authorization.k8s.io/v1', 'Role', finalizerMetadata),
      );
      await session.delete(`namespaces/${session.namespace}`);
      await waitForConditions(session);
      await session.snapshot('finalizers remain');
      await session.kubectl('create configmap late');
      for (const resource of ['configmaps', 'roles'])
        await session.patch(`${resource}/held`, { metadata: { finalizers: null } });
      await untilGone(session, `namespaces/${session.namespace}`);
    },
  },
  {
    name: 'namespace-pods-first',
    slow: true,
    covers: ['namespace'],
    async run(session) {
      await schedulePods(session, makePod('web', { terminationGracePeriodSeconds: 12 }));
      await session.create(makeManifest('v1', 'ConfigMap', 'settings'));
      await session.kubelet.holdTermination(true);
      await session.delete(`namespaces/${session.namespace}`);
      await waitForConditions(session);
      await session.snapshot('a pod remains');
      await session.until('it is overdue', async () =>
        JSON.stringify(await session.get(`namespaces/${session.namespace}`)).includes(
          'ContentDeletionFailed',
        ),
      );
      await session.snapshot('it is stuck');
      await session.kubelet.holdTermination(false);
      await untilGone(session, `namespaces/${session.namespace}`);
    },
  },
  {
    name: 'namespace-finalizer',
    covers: ['namespace'],
    async run(session) {
      const target = `namespaces/${session.namespace}`;
      await session.patch(target, { metadata: { finalizers: finalizerMetadata.finalizers } });
      await session.delete(target);
      await waitForConditions(session);
      await session.snapshot('empty');
      await session.patch(target, { metadata: { finalizers: null } });
      await untilGone(session, target);
    },
  },
  {
    name: 'quota-compute',
    covers: ['resourcequota'],
    async run(session) {
      await schedulePods(session, makePod('before', withRequests({ cpu: '300m', memory: '100Mi' })));
      await session.create(
        makeQuota('compute', {
          pods: 3,
          'count/pods': 5,
          'requests.cpu': 1,
          memory: '1Gi',
          'requests.example.com/gpu': 1,
        }),
      );
      await session.snapshot('counted');
      await session.create(makePod('unspecified'), makePod('large', withRequests({ cpu: 1, memory: '1Gi' })));
      await schedulePods(
        session,
        makePod('whole', { resources: { requests: { cpu: '500m', memory: '1M' } } }),
      );
      await session.snapshot('admitted');
      await session.kubelet.setPod('before', 'succeeded');
      await deleteAndWait(session, 'pods/whole');
      await session.snapshot('released');
      await session.kubectl('get quota');
      await session.patch('resourcequotas/compute', { spec: { hard: { pods: 0, memory: null } } });
      await session.snapshot('changed');
      await session.kubectl('describe quota');
    },
  },
  {
    name: 'quota-objects',
    covers: ['resourcequota'],
    async run(session) {
      const { makePvc } = storageFactories(session.namespace);
      const ignoreEventCounts = { nondeterministic: ['Event.count'] };
      await createAndSettle(
        session,
        makeQuota('objects', {
          configmaps: 2,
          services: 2,
          'services.nodeports': 1,
          'requests.storage': '3Gi',
          [`${session.namespace}.storageclass.storage.k8s.io/persistentvolumeclaims`]: 1,
          'count/roles.rbac.authorization.k8s.io': 1,
          'count/unknowns.example.com': 1,
          'example.com/thing': 1,
        }),
        makeQuota('empty', {}),
      );
      for (const name of ['a', 'b'])
        await session.create(
          makeManifest('v1', 'ConfigMap', name),
          makeService(name, { type: 'NodePort', selector: undefined }),
          makePvc(name),
          makeManifest('rbac.authorization.k8s.io/v1', 'Role', name),
        );
      await session.snapshot('full', ignoreEventCounts);
      await session.patch('services/a', { spec: { type: 'ClusterIP' } });
      await session.kubectl('delete configmap,pvc,role a');
      await session.snapshot('released', ignoreEventCounts);
    },
  },
  {
    name: 'quota-scopes',
    covers: ['resourcequota'],
    async run(session) {
      const scopeSelectorSpec = (scopeName: string, operator: string, values?: string[]) => ({
        scopeSelector: { matchExpressions: [{ scopeName, operator, values }] },
      });
      const { makePvc } = storageFactories(session.namespace);
      await schedulePods(
        session,
        makePod('plain'),
        makePod('timed', { activeDeadlineSeconds: 600, ...withRequests({ cpu: '1m' }) }),
      );
      await createAndSettle(
        session,
        makePvc('gold', { volumeAttributesClassName: 'gold' }),
        makePvc('plain'),
      );
      await createAndSettle(
        session,
        ...['BestEffort', 'NotBestEffort', 'Terminating', 'NotTerminating', 'CrossNamespacePodAffinity'].map(
          (scope) => makeQuota(scope.toLowerCase(), { pods: 2 }, { scopes: [scope] }),
        ),
        makeQuota('classless', { pods: 2 }, scopeSelectorSpec('PriorityClass', 'DoesNotExist')),
        makeQuota(
          'gold',
          { persistentvolumeclaims: 1 },
          scopeSelectorSpec('VolumeAttributesClass', 'In', ['gold']),
        ),
      );
      await session.create(makePod('third'), makePvc('second', { volumeAttributesClassName: 'gold' }));
      await session.patch('pods/plain', { spec: { activeDeadlineSeconds: 600 } });
      await session.snapshot('counted', { nondeterministic: ['Event.count'] });
    },
  },
  {
    name: 'quota-custom',
    covers: ['resourcequota'],
    exclusive: true,
    slow: true,
    async run(session) {
      const group = `${session.namespace}.example.com`;
      const versions = [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ];
      await createAndSettle(
        session,
        makeManifest('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `bolts.${group}`, {
          spec: { group, versions, scope: 'Namespaced', names: { kind: 'Bolt', plural: 'bolts' } },
        }),
      );
      // Waits for Kubernetes' next discovery (every 30 s). A quota that is created before the new kind is
      // discovered gets its usage only after five minutes.
      await sleep(35_000);
      const makeBolt = (name: string) => makeManifest(`${group}/v1`, 'Bolt', name);
      const quotaKey = `count/bolts.${group}`;
      const waitForUsage = (count: string) =>
        session.until(
          `${count} used`,
          async () =>
            (await session.get<ResourceQuota>('resourcequotas/bolts'))?.status?.used?.[quotaKey] === count,
          60_000,
        );
      await session.create(makeBolt('a'), makeQuota('bolts', { [quotaKey]: 1 }));
      await waitForUsage('1');
      await session.create(makeBolt('b'));
      await session.delete(`bolts.${group}/a`);
      await waitForUsage('0');
    },
  },
  {
    name: 'quota-devices',
    covers: ['resourcequota'],
    async run(session) {
      const makeResourceClaim = (name: string, request: object) =>
        makeManifest('resource.k8s.io/v1', 'ResourceClaim', name, {
          spec: { devices: { requests: [{ name, ...request }] } },
        });
      const gpuRequest = (count: number) => ({ deviceClassName: 'gpu', count });
      await createAndSettle(session, makeResourceClaim('exact', { exactly: gpuRequest(2) }));
      await createAndSettle(session, makeQuota('devices', { 'gpu.deviceclass.resource.k8s.io/devices': 6 }));
      await session.create(
        makeResourceClaim('either', {
          firstAvailable: [
            { name: 'a', ...gpuRequest(1) },
            { name: 'b', ...gpuRequest(3) },
          ],
        }),
        makeResourceClaim('all', { exactly: { deviceClassName: 'gpu', allocationMode: 'All' } }),
      );
      await session.snapshot('counted');
    },
  },
  {
    name: 'quota-endpoints',
    covers: ['resourcequota', 'endpoints', 'endpointslice'],
    async run(session) {
      await createAndSettle(
        session,
        makeQuota('none', { 'count/endpoints': 0, 'count/endpointslices.discovery.k8s.io': 0 }),
      );
      await session.create(makeService('web'));
      await session.snapshot('refused');
    },
  },
  {
    name: 'namespace-pod-finalizer',
    covers: ['namespace'],
    async run(session) {
      await session.create(
        makePod(finalizerMetadata, { nodeName: 'node-0', terminationGracePeriodSeconds: 1 }),
        makeManifest('v1', 'ConfigMap', 'settings'),
      );
      await untilRunning(session, 'held');
      await session.delete(`namespaces/${session.namespace}`);
      await waitForConditions(session);
      await untilPhase(session, 'pods/held', 'Failed');
      await session.snapshot('the pod remains');
      await session.patch('pods/held', { metadata: { finalizers: null } });
      await untilGone(session, `namespaces/${session.namespace}`);
    },
  },
];
