/** Pairs of versions, and what Helm 4 and `kubectl apply --prune` do to them (upgrade-tools.long.test.ts). */
import type { KubeObject } from '@kubelab/api';

export interface Version {
  /** A text is a template. */
  readonly objects: readonly (KubeObject | string)[];
  readonly crds?: readonly KubeObject[];
}

export interface UpgradeCase {
  readonly title: string;
  readonly previous: Version;
  readonly current: Version;
  /** The changes of each operation, sorted by text, or by time if `isOrdered`. */
  readonly expected: readonly string[];
  readonly isOrdered?: true;
  /** Regular CI runs only these cases. */
  readonly isEssential?: true;
  readonly error?: RegExp;
  /** The imitation cannot render this chart as Helm does. */
  readonly needsHelm?: true;
}

type Annotations = Readonly<Record<string, string>>;

export function deployment(image: string, spec: object = {}): KubeObject {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

export function job(name: string, image: string, spec: object = {}, annotations?: Annotations): KubeObject {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'job', image }] } };
  const metadata = { name, ...(annotations && { annotations }) };
  return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template, ...spec } };
}

function configMap(name: string, value = '1', annotations?: Annotations): KubeObject {
  const metadata = { name, ...(annotations && { annotations }) };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { value } };
}

function crd(group: string, fields: readonly string[]): KubeObject {
  const properties = Object.fromEntries(fields.map((field) => [field, { type: 'string' }]));
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `widgets.${group}.test` },
    spec: {
      group: `${group}.test`,
      names: { kind: 'Widget', plural: 'widgets' },
      scope: 'Namespaced',
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
}

function widget(group: string, spec: object): KubeObject {
  return { apiVersion: `${group}.test/v1`, kind: 'Widget', metadata: { name: 'a' }, spec };
}

const hook = (events: string, more: { weight?: string; 'delete-policy'?: string } = {}): Annotations => ({
  'helm.sh/hook': events,
  ...Object.fromEntries(Object.entries(more).map(([key, value]) => [`helm.sh/hook-${key}`, value])),
});
const versions = (previous: Version['objects'], current: Version['objects']) => ({
  previous: { objects: [configMap('base'), ...previous] },
  current: { objects: [configMap('base'), ...current] },
});
const fails = (error: RegExp) => ({ error, expected: ['upgrade fails: as expected'] });

const commonCases: readonly UpgradeCase[] = [
  {
    title: 'a changed Job is rejected',
    isEssential: true,
    ...versions([job('migrate', 'job:1')], [job('migrate', 'job:2')]),
    ...fails(/spec\.template: .*field is immutable/s),
  },
  {
    title: 'an unchanged Job stays, and a renamed Job runs',
    ...versions([job('seed', 'job:1'), job('to-a', 'job:1')], [job('seed', 'job:1'), job('to-b', 'job:2')]),
    expected: [
      ...['upgrade creates Job/to-b', 'upgrade deletes Job/to-a'],
      ...['rollback creates Job/to-a', 'rollback deletes Job/to-b'],
    ],
  },
  {
    title: 'only changed objects change',
    ...versions([deployment('web:1'), configMap('a', '1')], [deployment('web:1'), configMap('a', '2')]),
    expected: ['upgrade changes ConfigMap/a', 'rollback changes ConfigMap/a'],
  },
];

const recreate = versions([deployment('web:1')], [deployment('web:1', { strategy: { type: 'Recreate' } })]);
const database = [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', annotations: hook('pre-install,pre-upgrade') },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: '',
      resources: { requests: { storage: '1Gi' } },
    },
  },
  configMap('default', '1', hook('pre-install,post-upgrade,pre-rollback')),
  configMap('kept', '1', hook('pre-install,pre-upgrade', { 'delete-policy': 'hook-failed' })),
  configMap('temporary', '1', hook('pre-upgrade', { 'delete-policy': 'hook-succeeded' })),
];
const keptJob = (image: string) =>
  job('migrate', image, {}, hook('pre-install,pre-upgrade', { 'delete-policy': 'hook-failed' }));
const password = `apiVersion: v1
kind: Secret
metadata: { name: db }
data:
  password: {{ dig "data" "password" (randAlphaNum 9 | b64enc) (lookup "v1" "Secret" .Release.Namespace "db") }}
`;
const randomPassword = password.replace(/\{\{.*/, '{{ randAlphaNum 9 | b64enc }}');
const revisionJob = JSON.stringify(job('migrate-{{ .Release.Revision }}', 'job:1')).replace(
  /^/,
  '# A Job.\n',
);

export const chartCases: readonly UpgradeCase[] = [
  ...commonCases.map((item) => ({ ...item })),
  {
    title: 'hooks run by weight, and then by name',
    isEssential: true,
    ...versions(
      [],
      [
        {
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name: 'app-secret', annotations: hook('pre-upgrade') },
        },
        job('app-migrate', 'job:1', {}, hook('pre-upgrade')),
        configMap('a-late', '1', hook('pre-upgrade', { weight: '10' })),
        configMap('z-early', '1', hook('pre-upgrade', { weight: '-1' })),
        configMap('post', '1', hook('post-upgrade', { weight: '-9' })),
      ],
    ),
    isOrdered: true,
    expected: [
      'ConfigMap/z-early',
      'Job/app-migrate',
      'Secret/app-secret',
      'ConfigMap/a-late',
      'ConfigMap/post',
    ].map((key) => `upgrade creates ${key}`),
  },
  {
    title: 'hooks of all kinds are deleted by their policy',
    isEssential: true,
    ...versions(database, database),
    expected: [
      'upgrade recreates ConfigMap/default',
      'upgrade recreates PersistentVolumeClaim/data',
      'rollback recreates ConfigMap/default',
    ],
  },
  {
    title: 'a hook Job without before-hook-creation is not replaced',
    ...versions([keptJob('job:1')], [keptJob('job:2')]),
    ...fails(/field is immutable|already exists/),
  },
  {
    title: 'a removed object is deleted, unless its policy keeps it',
    ...versions([crd('removed', []), configMap('kept', '1', { 'helm.sh/resource-policy': 'keep' })], []),
    expected: [
      'upgrade deletes CustomResourceDefinition/widgets.removed.test',
      'rollback creates CustomResourceDefinition/widgets.removed.test',
    ],
  },
  {
    title: 'the crds folder is neither upgraded nor deleted',
    previous: { objects: [configMap('base')], crds: [crd('same', ['a']), crd('dropped', [])] },
    current: { objects: [configMap('base')], crds: [crd('same', ['a', 'b']), crd('added', [])] },
    expected: [],
  },
  {
    title: 'an object that needs a changed CRD is rejected',
    isEssential: true,
    previous: { objects: [widget('field', { a: '1' })], crds: [crd('field', ['a'])] },
    current: { objects: [widget('field', { b: '1' })], crds: [crd('field', ['a', 'b'])] },
    ...fails(/spec\.b: field not declared in schema/),
  },
  {
    title: 'a new CRD cannot be used at once',
    ...versions([], [crd('new', []), widget('new', {})]),
    ...fails(/no matches for kind "Widget"/),
  },
  {
    title: 'a change to the strategy Recreate is rejected',
    ...recreate,
    ...fails(/rollingUpdate: Forbidden/),
  },
  { title: 'lookup keeps a password', ...versions([password], [password]), expected: [] },
  {
    title: 'without lookup, a password changes',
    ...versions([randomPassword], [randomPassword]),
    needsHelm: true,
    expected: ['upgrade changes Secret/db', 'rollback changes Secret/db'],
  },
  {
    title: 'a Job is named after the revision',
    ...versions([revisionJob], [revisionJob]),
    needsHelm: true,
    expected: [
      ...['upgrade creates Job/migrate-2', 'upgrade deletes Job/migrate-1'],
      ...['rollback creates Job/migrate-1', 'rollback deletes Job/migrate-2'],
    ],
  },
];

export const kubectlCases: readonly UpgradeCase[] = [
  ...commonCases,
  {
    title: 'CRDs are updated, but not deleted',
    ...versions([crd('plain', ['a']), crd('unused', [])], [crd('plain', ['a', 'b'])]),
    expected: ['upgrade', 'rollback'].map(
      (name) => `${name} changes CustomResourceDefinition/widgets.plain.test`,
    ),
  },
  {
    title: 'the strategy can change to Recreate',
    ...recreate,
    expected: ['upgrade changes Deployment/web', 'rollback changes Deployment/web'],
  },
];
