import { faultGroup, faultVersion } from './fault-object.js';
import { faultKinds, faultTypes } from './faults.js';
import { arraySchema, durationSchema, integerSchema, stringSchema } from './schema.js';

const kindsWithoutTarget = faultTypes.flatMap(({ kind, scope }) => (scope === undefined ? [] : `'${kind}'`));

/**
 * The schema of a Fault's spec. `durationSchema` appends sample durations to a description that ends in
 * "Examples:".
 */
const specSchema = {
  type: 'object',
  required: ['kind'],
  description:
    'The fault, its duration and its schedule. The spec is immutable: to change it, delete the object, which heals the fault, and create a new one.',
  'x-kubernetes-validations': [
    {
      rule: 'self == oldSelf',
      message: 'a fault cannot change: delete it to heal it, then create a new one',
    },
    {
      rule: `self.kind in [${kindsWithoutTarget.join(', ')}] || has(self.target)`,
      message: 'this kind of fault needs a target: an instance, a kind, leader, or active scheduler',
    },
    ...faultTypes.flatMap(({ crdRules = [] }) => crdRules),
  ],
  properties: {
    kind: { type: 'string', enum: [...faultKinds], description: 'The kind of fault.' },
    target: stringSchema(
      'An instance (etcd-raft-1, node-2), a kind (apiserver), leader, active scheduler, pods (pod/db-0, role=primary), their nodes (node-of/role=primary), or a zone (zone=a).',
    ),
    duration: durationSchema('The fault heals after this time. Examples:'),
    reason: stringSchema('A note that is stored with the fault.'),
    ...Object.fromEntries(faultTypes.flatMap(({ crdProperties = {} }) => Object.entries(crdProperties))),
    schedule: {
      type: 'object',
      description: 'If absent, the fault is injected once, immediately.',
      properties: {
        startAfter: durationSchema(
          'The time from the creation of the object to the first injection. Examples:',
        ),
        every: durationSchema('The time from one injection to the next. Examples:'),
        times: {
          type: 'integer',
          minimum: 1,
          description: 'The number of injections. If absent, there is no limit.',
        },
      },
    },
  },
} as const;

/**
 * The schema of a Fault's status. The number passed to `integerSchema` is the minimum, and that passed to
 * `arraySchema` is maxItems.
 */
const statusSchema = {
  type: 'object',
  properties: {
    phase: { type: 'string', enum: ['Pending', 'Injected', 'Healed', 'Failed'] },
    target: { type: 'string' },
    message: { type: 'string' },
    injections: { type: 'integer' },
    injectedAt: { type: 'string', format: 'date-time' },
    healedAt: { type: 'string', format: 'date-time' },
    id: { type: 'string' },
    hits: integerSchema(
      0,
      'The number of requests, or packets and connections, that the last injection affected.',
    ),
    pods: { type: 'array', items: stringSchema('NAMESPACE/NAME of a pod that the last injection selected.') },
    nodes: {
      type: 'array',
      items: stringSchema('A node that the last injection affected, along with its pods.'),
    },
    conditions: arraySchema(
      {
        type: 'object',
        properties: {
          type: { type: 'string' },
          status: { type: 'string' },
          lastTransitionTime: { type: 'string', format: 'date-time' },
        },
      },
      1,
      'The Injected condition becomes True at the first injection and stays True after the fault ends.',
    ),
  },
} as const;

const printerColumn = (name: string, jsonPath: string, type = 'string') => ({ name, jsonPath, type });

/** The CustomResourceDefinition of Fault objects. The chaos engine (chaos-0) creates it at startup. */
export const faultCrd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `faults.${faultGroup}` },
  spec: {
    group: faultGroup,
    scope: 'Cluster',
    names: {
      plural: 'faults',
      singular: 'fault',
      kind: 'Fault',
      listKind: 'FaultList',
      categories: ['chaos'],
    },
    versions: [
      {
        name: faultVersion,
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          printerColumn('Kind', '.spec.kind'),
          printerColumn('Target', '.status.target'),
          printerColumn('Phase', '.status.phase'),
          printerColumn('Injections', '.status.injections', 'integer'),
          printerColumn('Hits', '.status.hits', 'integer'),
          printerColumn('Age', '.metadata.creationTimestamp', 'date'),
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            description:
              'Injects a fault into the cluster. It can affect a process, a link, a disk, a clock, a certificate, DNS, pods, the pod network, or API requests.',
            properties: { spec: specSchema, status: statusSchema },
          },
        },
      },
    ],
  },
};
