import type { Operation } from '../contract.js';
import { all, count, exists, has, hasCondition, isGone, readyPods } from './goals.js';
import {
  clusterObject,
  configMap,
  deployment,
  namespace,
  object,
  ownedBy,
  pod,
  widget,
  widgetDefinition,
} from './manifests.js';

const [owner, secondOwner, dependent] = [configMap('owner'), configMap('second-owner'), widget('dependent')];
const hasNoOwner = (each: Parameters<typeof has>[0]) => has(each, 'metadata.ownerReferences.0', undefined);
const web = deployment('web');
const team = namespace('team');
const inTeam = { metadata: { namespace: 'team' } };
const hasTeamDefaults: Operation['stages'][number]['isDone'] = (objects) =>
  ['ServiceAccount', 'ConfigMap'].every((kind) =>
    objects.list(kind).some(({ metadata }) => metadata.namespace === 'team'),
  );
const quota = object('v1', 'ResourceQuota', 'limits', {
  spec: { hard: { pods: '1', 'count/widgets.example.com': '5' } },
});
const migration = clusterObject('storagemigration.k8s.io/v1', 'StorageVersionMigration', 'widgets', {
  spec: { resource: { group: 'example.com', resource: 'widgets' } },
});

export const ownershipOperations: readonly Operation[] = [
  {
    name: 'orphan',
    controllers: ['garbage-collector'],
    setUp: {
      act: async (user) => {
        await user.create(widgetDefinition, owner);
        await user.create(widget('dependent', ownedBy(await user.get(owner))));
      },
      isDone: exists(dependent),
    },
    stages: [
      {
        text: 'orphan a custom object',
        act: (user) => user.delete(owner, { propagationPolicy: 'Orphan' }),
        isDone: all(isGone(owner), hasNoOwner(dependent)),
      },
    ],
  },
  {
    name: 'orphan-new',
    controllers: ['garbage-collector'],
    stages: [
      {
        text: 'define a kind, create a dependent of that kind, and orphan it',
        act: async (user) => {
          await user.create(widgetDefinition, owner);
          await user.create(widget('dependent', ownedBy(await user.get(owner))));
          await user.sleep(5_000);
          await user.delete(owner, { propagationPolicy: 'Orphan' });
        },
        isDone: all(isGone(owner), hasNoOwner(dependent)),
      },
    ],
  },
  {
    name: 'shared-owners',
    controllers: ['garbage-collector'],
    setUp: { act: (user) => user.create(widgetDefinition, owner), isDone: exists(owner) },
    stages: [
      {
        text: 'create an object with a custom and a built-in owner, and delete one of them',
        act: async (user) => {
          await user.create(widget('owner'));
          await user.create(
            configMap('second-owner', ownedBy(await user.get(owner), await user.get(widget('owner')))),
          );
          await user.delete(owner);
        },
        isDone: all(has(secondOwner, 'metadata.ownerReferences.0.kind', 'Widget')),
      },
      {
        text: 'delete the other owner, and then its definition with a remaining object',
        act: async (user) => {
          await user.create(widget('remaining'));
          await user.delete(widget('owner'));
          // As in Kubernetes, an object stays if the kind of its owner is no longer served.
          await user.waitFor(isGone(secondOwner));
          await user.delete(widgetDefinition);
        },
        isDone: isGone(widget('remaining'), widgetDefinition),
      },
    ],
  },
  {
    name: 'foreground',
    controllers: ['garbage-collector'],
    setUp: { act: (user) => user.create(web), isDone: readyPods(1) },
    stages: [
      {
        text: 'delete a Deployment in the foreground',
        act: (user) => user.delete(web, { propagationPolicy: 'Foreground' }),
        isDone: all(isGone(web), count('Pod', 0)),
      },
    ],
  },
  {
    name: 'orphan-workload',
    controllers: ['garbage-collector', 'deployment'],
    setUp: { act: (user) => user.create(web), isDone: readyPods(1) },
    stages: [
      {
        text: 'orphan the ReplicaSet of a Deployment',
        act: (user) => user.delete(web, { propagationPolicy: 'Orphan' }),
        isDone: all(isGone(web), readyPods(1)),
      },
      {
        text: 'create the Deployment again',
        act: (user) => user.create(web),
        isDone: all(readyPods(1), has(web, 'status.readyReplicas', 1)),
      },
    ],
  },
  {
    name: 'namespace',
    controllers: ['namespace', 'serviceaccount', 'root-ca-publisher'],
    stages: [
      { text: 'create a namespace', act: (user) => user.create(team), isDone: hasTeamDefaults },
      {
        text: 'define a kind, fill the namespace, and delete the namespace',
        act: async (user) => {
          await user.create(widgetDefinition, widget('content', inTeam), pod('content', inTeam));
          await user.waitFor(readyPods(1));
          await user.delete(team);
        },
        isDone: isGone(team, widget('content'), pod('content')),
      },
    ],
  },
  {
    name: 'late-create',
    controllers: ['namespace'],
    setUp: { act: (user) => user.create(team), isDone: hasTeamDefaults },
    stages: [
      {
        text: 'create objects in a namespace, through each apiserver, after deleting it',
        act: async (user) => {
          await user.delete(team);
          await user.sleep(2_000);
          for (const apiserver of [0, 1] as const)
            await user.tryCreate(configMap(`late-${apiserver}`, inTeam), apiserver);
        },
        isDone: isGone(team, configMap('late-0'), configMap('late-1')),
      },
    ],
  },
  {
    name: 'quota',
    controllers: ['resourcequota'],
    setUp: { act: (user) => user.create(widgetDefinition, widget('first')), isDone: exists(widget('first')) },
    stages: [
      {
        text: 'create a quota, and replace the only pod that it allows',
        act: async (user) => {
          await user.create(quota);
          await user.waitFor(has(quota, 'status.used.pods', '0'));
          await user.create(pod('first', { spec: { schedulerName: 'none' } }), widget('second'));
          await user.delete(pod('first'));
          await user.create(pod('second', { spec: { schedulerName: 'none' } }));
        },
        isDone: has(
          quota,
          'status.used',
          (used: Record<string, string> = {}) =>
            used.pods === '1' && used['count/widgets.example.com'] === '2',
        ),
      },
    ],
  },
  {
    name: 'migration',
    controllers: ['storage-version-migrator'],
    minor: 37,
    // A migration starts over on a recreated CRD.
    ignores: [
      'storageversionmigrations:.status.resourceVersion',
      'customresourcedefinitions:.status.conditions[StorageMigrating]',
    ],
    setUp: {
      act: (user) => user.create(widgetDefinition, widget('stored')),
      isDone: exists(widget('stored')),
    },
    stages: [
      {
        text: 'migrate a custom resource',
        act: (user) => user.create(migration),
        isDone: hasCondition(migration, 'Succeeded'),
      },
    ],
  },
];
