// Table tests for the validation of updates: which changes to a stored object are allowed.

import t from 'tap';
import { findResourceByName } from '../../src/index.js';
import { podWith, validationErrors } from '../support.js';

const requiredTermsField = 'requiredDuringSchedulingIgnoredDuringExecution';
const termsPath = `spec.affinity.nodeAffinity.${requiredTermsField}.nodeSelectorTerms`;
const keyExists = (key: string) => ({ key, operator: 'Exists' });
const withNodeAffinity = (...requirementsByTerm: object[][]) => ({
  affinity: {
    nodeAffinity: {
      [requiredTermsField]: {
        nodeSelectorTerms: requirementsByTerm.map((requirements) => ({ matchExpressions: requirements })),
      },
    },
  },
});
/** A pod with a scheduling gate. */
const gatedPod = (spec: object = {}) => podWith({ schedulingGates: [{ name: 'g' }], ...spec });
const immutableError = 'spec: Forbidden: pod updates may not change fields other than';
const podAffinitySpec = { affinity: { podAffinity: { [requiredTermsField]: [{ topologyKey: 'zone' }] } } };

const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } };
const workloadWithStatus = (status: object) => ({
  metadata: { name: 'w' },
  spec: { selector: { matchLabels: { a: 'b' } }, template },
  status,
});
const configMapWith = (finalizers: string[], data = {}) => ({ metadata: { name: 'x', finalizers }, data });
const badHeaderProbe = {
  livenessProbe: { httpGet: { port: 80, httpHeaders: [{ name: 'a b', value: '' }] } },
};
const serviceWith = (spec: object) => ({ metadata: { name: 's' }, spec: { ports: [{ port: 80 }], ...spec } });
const eventWith = (overrides: object) => ({
  metadata: { name: 'e', namespace: 'default' },
  eventTime: '2026-01-01T00:00:00.000000Z',
  type: 'Normal',
  reportingController: 'a',
  reportingInstance: 'b',
  action: 'c',
  reason: 'd',
  ...overrides,
});

/**
 * A test title, a resource name, the object before and after the update, and a prefix of each expected error.
 */
type Row = readonly [name: string, kind: string, before: object, after: object, ...wrong: string[]];

const rows: readonly Row[] = [
  ['a node selector can be added to a gated pod', 'pods', gatedPod(), podWith({ nodeSelector: { a: '1' } })],
  [
    'a node selector cannot be added to a pod without scheduling gates',
    'pods',
    podWith(),
    podWith({ nodeSelector: { a: '1' } }),
    immutableError,
  ],
  [
    'the node selector of a gated pod allows only additions',
    'pods',
    gatedPod({ nodeSelector: { a: '1' } }),
    gatedPod({ nodeSelector: { a: '2' } }),
    'spec.nodeSelector: Invalid value: {"a":"2"}: only additions',
  ],
  [
    'a gated pod may get a node affinity',
    'pods',
    gatedPod(),
    gatedPod(withNodeAffinity([keyExists('a')], [keyExists('b')])),
  ],
  [
    'a node affinity term may get another requirement',
    'pods',
    gatedPod(withNodeAffinity([keyExists('a')])),
    gatedPod(withNodeAffinity([keyExists('a'), keyExists('b')])),
  ],
  [
    'a node affinity term may not lose a requirement',
    'pods',
    gatedPod(withNodeAffinity([keyExists('a')])),
    gatedPod(withNodeAffinity([keyExists('b')])),
    `${termsPath}[0]: Invalid`,
  ],
  [
    'a node affinity may not get another term, which would allow more nodes',
    'pods',
    gatedPod(withNodeAffinity([keyExists('a')])),
    gatedPod(withNodeAffinity([keyExists('a')], [keyExists('b')])),
    `${termsPath}: Invalid`,
  ],
  ['a gated pod may not get a pod affinity', 'pods', gatedPod(), gatedPod(podAffinitySpec), immutableError],
  [
    'an update may keep an invalid finalizer that is already stored',
    'cm',
    configMapWith(['mine']),
    configMapWith(['mine'], { a: '' }),
  ],
  [
    'another invalid finalizer may not be added',
    'cm',
    configMapWith(['mine']),
    configMapWith(['mine', 'new']),
    'metadata.finalizers[1]: Invalid',
  ],
  [
    'the image of an already invalid pod can be changed',
    'pods',
    podWith({}, badHeaderProbe),
    podWith({}, { ...badHeaderProbe, image: 'i:2' }),
  ],
  [
    'a ClusterIP Service may not get a node port',
    'svc',
    serviceWith({}),
    serviceWith({ ports: [{ port: 80, nodePort: 30_001 }] }),
    "spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'",
  ],
  [
    'readyReplicas cannot exceed replicas',
    'deploy',
    workloadWithStatus({}),
    workloadWithStatus({ replicas: 1, readyReplicas: 2 }),
    'status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas',
  ],
  [
    'availableReplicas cannot exceed readyReplicas',
    'rs',
    workloadWithStatus({}),
    workloadWithStatus({ replicas: 1, availableReplicas: 1 }),
    'status.availableReplicas: Invalid value: 1: cannot be greater than readyReplicas',
  ],
  [
    'currentReplicas cannot exceed replicas',
    'sts',
    workloadWithStatus({}),
    workloadWithStatus({ currentReplicas: 1 }),
    'status.currentReplicas: Invalid value: 1: cannot be greater than status.replicas',
  ],
  [
    'a series can be added to an Event',
    'events.events.k8s.io',
    eventWith({}),
    eventWith({ series: { count: 2, lastObservedTime: '2026-01-01T00:00:01.000000Z' } }),
  ],
  [
    'a series has at least two events',
    'events.events.k8s.io',
    eventWith({}),
    eventWith({ series: { count: 1, lastObservedTime: '2026-01-01T00:00:01.000000Z' } }),
    'series.count: Invalid value',
  ],
  [
    'the note field of an Event is immutable',
    'events.events.k8s.io',
    eventWith({}),
    eventWith({ note: 'n' }),
    'message: Invalid value: "n": field is immutable',
  ],
];

for (const [name, resource, oldObject, newObject, ...expectedErrors] of rows)
  t.test(name, async (t) => {
    const kind = findResourceByName(resource);
    if (kind === undefined) throw new Error(`no kind ${resource}`);
    // A row that expects a status error is validated as an update of the status subresource.
    const errorPrefixes = validationErrors(
      kind,
      newObject,
      oldObject,
      expectedErrors[0]?.startsWith('status.') ? 'status' : '',
    ).map((text, index) => text.slice(0, expectedErrors[index]?.length));
    t.strictSame(errorPrefixes, expectedErrors);
  });

t.test('consistent replica counts are accepted', async (t) => {
  const kind = findResourceByName('deploy');
  if (kind === undefined) throw new Error('no kind deploy');
  const updated = workloadWithStatus({ replicas: 2, readyReplicas: 2, availableReplicas: 1 });
  t.strictSame(validationErrors(kind, updated, workloadWithStatus({}), 'status'), []);
});
