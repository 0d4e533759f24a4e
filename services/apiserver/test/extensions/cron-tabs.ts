/** Fixtures for the custom resource tests: a CronTab CRD that uses most schema features. */

export const stringSchema = { type: 'string' };
const integerSchema = { type: 'integer' };

interface CrdNames {
  readonly plural: string;
  readonly kind: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

const cronSpec = { type: 'string', pattern: '^(\\d+|\\*)(/\\d+)?(\\s+(\\d+|\\*)(/\\d+)?){4}$' };
export const cronTabSchema = {
  type: 'object',
  properties: {
    spec: {
      type: 'object',
      required: ['cronSpec'],
      properties: {
        cronSpec,
        image: stringSchema,
        color: { type: 'string', enum: ['red', 'blue'] },
        replicas: { type: 'integer', minimum: 1, maximum: 10, default: 1 },
        ports: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['name'],
          items: {
            type: 'object',
            required: ['name'],
            properties: { name: stringSchema, port: integerSchema },
          },
        },
        routes: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['port', 'proto'],
          items: {
            type: 'object',
            required: ['port'],
            properties: { port: integerSchema, proto: { ...stringSchema, default: 'http' } },
          },
        },
        tags: { type: 'array', 'x-kubernetes-list-type': 'set', items: stringSchema },
        extra: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      },
      'x-kubernetes-validations': [
        { rule: 'self.replicas < 9 || has(self.image)', message: 'many replicas need an image' },
        { rule: '!has(oldSelf.image) || self.image == oldSelf.image', message: 'image is immutable' },
      ],
    },
    status: { type: 'object', properties: { replicas: integerSchema, labelSelector: stringSchema } },
  },
};
export const cronTabVersion = {
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: cronTabSchema },
  subresources: {
    status: {},
    scale: {
      specReplicasPath: '.spec.replicas',
      statusReplicasPath: '.status.replicas',
      labelSelectorPath: '.status.labelSelector',
    },
  },
  selectableFields: [{ jsonPath: '.spec.color' }],
  additionalPrinterColumns: [
    { name: 'Spec', type: 'string', jsonPath: '.spec.cronSpec', description: 'when' },
    { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas', priority: 1 },
    { name: 'First', type: 'string', jsonPath: '.spec.ports[?(@.name=="a")].port' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};
export const cronTabNames: CrdNames = {
  plural: 'crontabs',
  kind: 'CronTab',
  shortNames: ['ct'],
  categories: ['all'],
};

export function makeCrd(
  names: CrdNames,
  versions: readonly object[] = [cronTabVersion],
  group = 'stable.example.com',
) {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${names.plural}.${group}` },
    spec: { group, scope: 'Namespaced', names, versions },
  };
}

export const cronTabsPath = '/apis/stable.example.com/v1/namespaces/default/crontabs';

export function makeCronTab(name: string, spec: object, apiVersion = 'stable.example.com/v1') {
  return { apiVersion, kind: 'CronTab', metadata: { name }, spec };
}
