import type { CustomResourceDefinition, Schema } from '@kubelab/api';

/** One CustomResourceDefinition of a bundle. */
interface CrdSize {
  readonly name: string;
  /** Number of schema nodes in each version. */
  readonly nodeCount: number;
  readonly versions?: readonly string[];
  /** Whether schema fields have descriptions. Default: true. Argo CD's largest CRD has none. */
  readonly hasDescriptions?: boolean;
}

/**
 * Describes the installation manifests of a well-known project. The API benchmark generates manifests of the
 * same size and installs them with kubectl.
 */
export interface Bundle {
  readonly name: string;
  readonly definitions: readonly CrdSize[];
  /** Number of other objects: ConfigMaps, ClusterRoles, Services and Deployments, a quarter each. */
  readonly otherObjectCount: number;
  /** Size of the data in each ConfigMap. ConfigMaps that hold Grafana dashboards are large. */
  readonly configMapBytes: number;
}

/** Generated manifests with the numbers, sizes and features of the CRDs that these projects install. */
export const bundles: readonly Bundle[] = [
  {
    name: 'Argo CD',
    definitions: [
      { name: 'application', nodeCount: 2_500 },
      { name: 'applicationset', nodeCount: 7_000, hasDescriptions: false },
      { name: 'appproject', nodeCount: 100 },
    ],
    otherObjectCount: 56,
    configMapBytes: 1_000,
  },
  {
    name: 'Kyverno',
    definitions: [
      { name: 'clusterpolicy', nodeCount: 3_000, versions: ['v1', 'v2beta1'] },
      { name: 'policy', nodeCount: 3_000, versions: ['v1', 'v2beta1'] },
      ...['cleanuppolicy', 'clustercleanuppolicy'].map((name) => ({
        name,
        nodeCount: 450,
        versions: ['v2', 'v2beta1'],
      })),
      ...['exception', 'mutating', 'validating', 'generating', 'deleting', 'imagevalidating'].map((name) => ({
        name,
        nodeCount: 500,
      })),
      ...['report', 'clusterreport', 'ephemeralreport', 'updaterequest'].map((name) => ({
        name,
        nodeCount: 200,
      })),
    ],
    otherObjectCount: 60,
    configMapBytes: 1_000,
  },
  {
    name: 'kube-prometheus-stack',
    definitions: [
      { name: 'prometheus', nodeCount: 4_000 },
      { name: 'prometheusagent', nodeCount: 3_500 },
      { name: 'alertmanagerconfig', nodeCount: 3_200 },
      { name: 'scrapeconfig', nodeCount: 2_900 },
      { name: 'alertmanager', nodeCount: 2_500 },
      { name: 'thanosruler', nodeCount: 2_400 },
      ...['podmonitor', 'probe', 'servicemonitor'].map((name) => ({ name, nodeCount: 300 })),
      { name: 'prometheusrule', nodeCount: 30 },
    ],
    otherObjectCount: 120,
    configMapBytes: 40_000,
  },
];

/** The objects of a bundle, CRDs first. A different `group` gives another copy of the bundle. */
export function generateBundleObjects(bundle: Bundle, group: string): object[] {
  const [firstLabel, secondLabel] = group.split('.');
  const otherObjects = Array.from({ length: bundle.otherObjectCount }, (_, index) =>
    generateNonCrdObject(`${firstLabel}-${secondLabel}-${index}`, index, bundle.configMapBytes),
  );
  return [...bundle.definitions.map((size) => generateCrd(size, group)), ...otherObjects];
}

function generateCrd(size: CrdSize, group: string): CustomResourceDefinition {
  const { name, nodeCount, versions = ['v1'], hasDescriptions = true } = size;
  const plural = `${name}s`;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, labels: { 'app.kubernetes.io/part-of': 'bundle' } },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: `${name[0]?.toUpperCase()}${name.slice(1)}`, plural, singular: name },
      versions: versions.map((version, index) => ({
        name: version,
        served: true,
        storage: index === 0,
        subresources: { status: {} },
        additionalPrinterColumns: [{ name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' }],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            properties: {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec: hasDescriptions
                ? generateSchema(nodeCount)
                : withoutDescriptions(generateSchema(nodeCount)),
              status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
            },
          },
        },
      })),
    },
  };
}

/**
 * Generates an object schema with about `nodes` schema nodes. It is nested as deeply as CRDs that embed a pod
 * template.
 */
function generateSchema(nodeCount: number): Schema {
  const properties: Record<string, Schema> = {};
  let remainingNodes = nodeCount;
  for (let index = 0; remainingNodes > 0; index += 1) {
    const field = fieldTemplates[index % fieldTemplates.length];
    if (field === undefined) break;
    properties[`${field.name}${index}`] = field.schema;
    remainingNodes -= field.nodes;
    // After each full set of fields, nests a third of the remaining nodes, unless fewer than 60 remain.
    if (index % fieldTemplates.length !== fieldTemplates.length - 1 || remainingNodes < 60) continue;
    const nestedNodes = Math.ceil(remainingNodes / 3);
    properties[`section${index}`] =
      index % 2 === 0
        ? generateSchema(nestedNodes)
        : { type: 'array', maxItems: 16, items: generateSchema(nestedNodes) };
    remainingNodes -= nestedNodes;
  }
  return {
    type: 'object',
    description: 'A section of the desired state, with its own defaults.',
    properties,
    'x-kubernetes-validations': [
      { rule: '!has(self.paused1) || has(self.replicas0)', message: 'paused needs replicas' },
    ],
  };
}

const stringSchema = (description: string): Schema => ({ type: 'string', description });
const durationPattern = '^(0|(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?(([0-9]+)ms)?)$';

const keySelectorSchema: Schema = {
  type: 'object',
  description: 'Selects a key of a Secret in the namespace of this object.',
  required: ['key'],
  properties: {
    key: stringSchema('The key to select. It must be a valid key of the Secret.'),
    name: {
      ...stringSchema('Name of the Secret. It may be empty in objects that older versions wrote.'),
      default: '',
    },
    optional: { type: 'boolean', description: 'Whether the Secret or its key may be missing.' },
  },
  'x-kubernetes-map-type': 'atomic',
};

const labelSelectorSchema: Schema = {
  type: 'object',
  description: 'Selects objects by their labels. An empty selector selects all objects.',
  properties: {
    matchExpressions: {
      type: 'array',
      description: 'Requirements that must all hold.',
      items: {
        type: 'object',
        required: ['key', 'operator'],
        properties: {
          key: stringSchema('The label to which the requirement applies.'),
          operator: stringSchema('The relation of the key to the values: In, NotIn, Exists or DoesNotExist.'),
          values: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'atomic' },
        },
      },
      'x-kubernetes-list-type': 'atomic',
    },
    matchLabels: { type: 'object', additionalProperties: { type: 'string' } },
  },
  'x-kubernetes-map-type': 'atomic',
};

const endpointSchema: Schema = {
  type: 'object',
  description: 'A server that is called with the given credentials, and the time limit of each call.',
  required: ['url'],
  properties: {
    url: { ...stringSchema('Address of the server.'), pattern: '^https?://.+$', maxLength: 2_048 },
    port: { anyOf: [{ type: 'integer' }, { type: 'string' }], 'x-kubernetes-int-or-string': true },
    timeout: { ...stringSchema('Time limit of each call, such as 30s.'), pattern: durationPattern },
    minVersion: {
      ...stringSchema('The lowest accepted version of TLS.'),
      enum: ['TLS10', 'TLS11', 'TLS12', 'TLS13'],
    },
    certificate: keySelectorSchema,
    token: keySelectorSchema,
  },
};

const envSchema: Schema = {
  type: 'array',
  description: 'Environment variables of the container.',
  items: {
    type: 'object',
    required: ['name'],
    properties: {
      name: stringSchema('Name of the variable.'),
      value: stringSchema('Its value.'),
      valueFrom: keySelectorSchema,
    },
  },
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['name'],
};

const fieldTemplates = [
  { name: 'replicas', schema: { type: 'integer', format: 'int32', minimum: 0, default: 1 } },
  { name: 'paused', schema: { type: 'boolean', description: 'Whether changes are applied later.' } },
  { name: 'selector', schema: labelSelectorSchema },
  { name: 'interval', schema: { ...stringSchema('Time between two checks.'), pattern: durationPattern } },
  { name: 'endpoint', schema: endpointSchema },
  { name: 'arguments', schema: { type: 'array', items: { type: 'string' } } },
  { name: 'env', schema: envSchema },
].map(({ name, schema }) => ({ name, schema, nodes: countSchemaNodes(schema) }));

function countSchemaNodes({ properties = {}, items, additionalProperties }: Schema): number {
  const children = [...Object.values(properties), items, additionalProperties];
  let count = 1;
  for (const child of children)
    if (typeof child === 'object' && child !== null) count += countSchemaNodes(child);
  return count;
}

function withoutDescriptions(schema: Schema): Schema {
  return JSON.parse(JSON.stringify(schema, (key, value) => (key === 'description' ? undefined : value)));
}

function generateNonCrdObject(name: string, index: number, configMapBytes: number): object {
  const metadata = { name, namespace: 'default' };
  const labels = { app: name };
  const container = { name: 'main', image: 'example.com/bundle:v1', ports: [{ containerPort: 8_080 }] };
  switch (index % 4) {
    case 0: {
      const panel = '{"title": "requests", "expr": "sum(rate(requests_total[5m])) by (code)"},\n';
      const data = { 'dashboard.json': panel.repeat(Math.ceil(configMapBytes / panel.length)) };
      return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
    }
    case 1: {
      const rule = {
        apiGroups: ['', 'apps'],
        resources: ['pods', 'deployments'],
        verbs: ['get', 'list', 'watch'],
      };
      const rules = Array.from({ length: 10 }, () => rule);
      return { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules };
    }
    case 2:
      return {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { selector: labels, ports: [{ port: 80, targetPort: 8_080 }] },
      };
    default: {
      const template = { metadata: { labels }, spec: { containers: [container] } };
      const spec = { replicas: 0, selector: { matchLabels: labels }, template };
      return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec };
    }
  }
}
