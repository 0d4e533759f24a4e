import t from 'tap';
import { findResourceByName } from '../../src/index.js';
import { validationErrors } from '../support.js';

const crdVersion = {
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object' } },
};
const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } };
const jobPodTemplate = { spec: { containers: [{ name: 'c', image: 'i' }], restartPolicy: 'Never' } };
const selector = { matchLabels: { a: 'b' } };
const storageRequest = { resources: { requests: { storage: '1Gi' } } };
const crdSpec = {
  group: 'e.com',
  scope: 'Cluster',
  names: { plural: 'xs', kind: 'X' },
  versions: [crdVersion],
};
const volumeSpec = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/d' } };

const kindOf = (kindName: string) => {
  const kind = findResourceByName(kindName);
  if (kind === undefined) throw new Error(`no kind ${kindName}`);
  return kind;
};

/**
 * Each case has a resource name as kubectl accepts it, the old object, the new object, and the expected
 * errors.
 */
const updateCases: readonly (readonly [
  kind: string,
  before: object,
  after: object,
  wrong: readonly string[],
])[] = [
  [
    'sc',
    { provisioner: 'p' },
    { provisioner: 'q', volumeBindingMode: 'WaitForFirstConsumer' },
    [
      'provisioner: Forbidden: updates to provisioner are forbidden.',
      'volumeBindingMode: Invalid value: "WaitForFirstConsumer": field is immutable',
    ],
  ],
  ['sc', { provisioner: 'p' }, { provisioner: 'p', allowVolumeExpansion: true }, []],
  ['pc', { value: 1 }, { value: 2 }, ['value: Forbidden: may not be changed in an update.']],
  ['pc', { value: 1 }, { value: 1, description: 'd' }, []],
  ['runtimeclasses', { handler: 'a' }, { handler: 'b' }, ['handler: Invalid value: "b": field is immutable']],
  [
    'ds',
    { spec: { selector, template } },
    {
      spec: {
        selector: { matchLabels: { a: 'b', c: 'd' } },
        template: { ...template, metadata: { labels: { a: 'b', c: 'd' } } },
      },
    },
    ['spec.selector: Invalid value: {"matchLabels":{"a":"b","c":"d"}}: field is immutable'],
  ],
  [
    'sts',
    { spec: { selector, template, serviceName: 's' } },
    { spec: { selector, template, serviceName: 't' } },
    [
      "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
    ],
  ],
  [
    'sts',
    { spec: { selector, template, serviceName: 's' } },
    { spec: { selector, template, serviceName: 's', replicas: 3 } },
    [],
  ],
  [
    'job',
    { spec: { template: jobPodTemplate, completions: 1 } },
    { spec: { template: jobPodTemplate, completions: 2 } },
    ['spec.completions: Invalid value: 2: field is immutable'],
  ],
  [
    'job',
    { spec: { template: jobPodTemplate } },
    { spec: { template: jobPodTemplate, completions: 1, parallelism: 5, suspend: true } },
    [],
  ],
  [
    'job',
    { spec: { template: jobPodTemplate, suspend: true } },
    { spec: { template: { spec: { ...jobPodTemplate.spec, nodeSelector: { a: 'b' } } } } },
    [],
  ],
  [
    'pv',
    { spec: volumeSpec },
    { spec: { ...volumeSpec, hostPath: { path: '/e' } } },
    ['spec.persistentvolumesource: Forbidden: spec.persistentvolumesource is immutable after creation'],
  ],
  [
    'pvc',
    { spec: { accessModes: ['ReadWriteOnce'], ...storageRequest } },
    { spec: { accessModes: ['ReadWriteMany'], ...storageRequest } },
    [
      'spec: Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims',
    ],
  ],
  [
    'pvc',
    { spec: { accessModes: ['ReadWriteOnce'], ...storageRequest } },
    { spec: { accessModes: ['ReadWriteOnce'], ...storageRequest, volumeName: 'v' } },
    [],
  ],
  [
    'pvc',
    {
      spec: { accessModes: ['ReadWriteOnce'], ...storageRequest, volumeName: 'v' },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    },
    {
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '2Gi' } },
        volumeName: 'v',
      },
    },
    [],
  ],
  [
    'pvc',
    {
      spec: { accessModes: ['ReadWriteOnce'], ...storageRequest, volumeName: 'v' },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    },
    {
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Mi' } },
        volumeName: 'v',
      },
    },
    ['spec.resources.requests.storage: Forbidden: field can not be less than status.capacity'],
  ],
  [
    'controllerrevisions',
    { revision: 1, data: { a: 1 } },
    { revision: 1, data: { a: 2 } },
    ['data: Invalid value: {"a":2}: field is immutable'],
  ],
  [
    'crd',
    { metadata: { name: 'xs.e.com' }, spec: crdSpec },
    { metadata: { name: 'xs.e.com' }, spec: { ...crdSpec, scope: 'Namespaced' } },
    [],
  ],
  [
    'crd',
    {
      metadata: { name: 'xs.e.com' },
      spec: crdSpec,
      status: { conditions: [{ type: 'Established', status: 'True' }] },
    },
    { metadata: { name: 'xs.e.com' }, spec: { ...crdSpec, scope: 'Namespaced' } },
    ['spec.scope: Invalid value: "Namespaced": field is immutable'],
  ],
];

t.test('an update is rejected if it changes an immutable field', async (t) => {
  for (const [kindName, oldObject, newObject, expectedErrors] of updateCases) {
    const actualErrors = validationErrors(
      kindOf(kindName),
      { metadata: { name: 'x' }, ...newObject },
      { metadata: { name: 'x' }, ...oldObject },
    );
    t.strictSame(
      actualErrors.sort(),
      [...expectedErrors].sort(),
      `${kindName} ${JSON.stringify(newObject).slice(0, 100)}`,
    );
  }
});
