import { readFileSync } from 'node:fs';
import t from 'tap';
import { resources } from '../src/generated/resources.js';
import { schema } from '../src/generated/schema.js';
import { generatedTables } from '../src/generated-tables.adapter.js';
import {
  findKind,
  findResourceByName,
  fromStored,
  groupVersionOf,
  groupVersions,
  hasType,
  objectType,
  rulesOf,
  toStored,
} from '../src/index.js';
import { parseResource } from '../src/kind-rows.js';
import { convertedKinds, kinds, reviewKinds } from '../src/kinds.js';
import { shortType, typesWithRules } from '../src/rules/index.js';

import { decodeWithDefaults } from './support.js';

const everyKind = [...kinds, ...convertedKinds, ...reviewKinds];
/** ComponentStatus and Binding are defined separately, so they are not in `everyKind`. */
const separateKinds = ['ComponentStatus', 'Binding'];

/** OpenAPI has only the action `connect`. Discovery lists the RBAC verb for each HTTP method instead. */
const connectVerbs = (subresource: string) =>
  subresource === 'proxy' ? ['create', 'delete', 'get', 'patch', 'update'] : ['create', 'get'];

t.test(
  'every stable resource of the OpenAPI document is a kind, with its scope, verbs and subresources',
  async (t) => {
    for (const line of resources) {
      const openApiRow = parseResource(line);
      const kind = findKind(openApiRow);
      if (kind === undefined) {
        t.ok(separateKinds.includes(openApiRow.kind), `${openApiRow.kind} is not served`);
        continue;
      }
      const { resource, namespaced, schema: rootSchema } = kind;
      t.strictSame(
        { resource, namespaced, schema: rootSchema },
        { resource: openApiRow.resource, namespaced: openApiRow.namespaced, schema: openApiRow.schema },
      );
      t.strictSame([...kind.verbs].sort(), [...openApiRow.verbs].sort(), `verbs of ${openApiRow.kind}`);
      for (const subresource of kind.subresources) {
        const publishedSubresource = openApiRow.subresources.find(({ name }) => name === subresource.name);
        const verbs = (publishedSubresource?.verbs ?? []).flatMap((verb) =>
          verb === 'connect' ? connectVerbs(subresource.name) : verb,
        );
        t.strictSame(
          [...subresource.verbs].sort(),
          verbs.sort(),
          `${openApiRow.resource}/${subresource.name}`,
        );
      }
      // This helper returns two booleans: whether the OpenAPI document has the subresource, and whether
      // kubelab's kind has it.
      const presenceInBoth = (name: string) =>
        [openApiRow, kind].map((resource) =>
          resource.subresources.some((subresource) => subresource.name === name),
        );
      for (const name of ['status', 'scale'])
        t.strictSame(presenceInBoth(name)[0], presenceInBoth(name)[1], `${openApiRow.resource}/${name}`);
    }
    t.equal(everyKind.length, resources.length - separateKinds.length);
  },
);

t.test('the generated tables are current; `npm run generate` writes them', async (t) => {
  for (const [path, text] of Object.entries(generatedTables()))
    t.equal(readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8'), text, path);
});

t.test('each name identifies one kind, and discovery lists the preferred version first', async (t) => {
  t.equal(findResourceByName('hpa')?.version, 'v2');
  t.equal(findResourceByName('events')?.group, '');
  t.equal(findResourceByName('events.events.k8s.io')?.group, 'events.k8s.io');
  const allShortNames = kinds.flatMap(({ shortNames }) => shortNames);
  t.equal(new Set(allShortNames).size, allShortNames.length);
  const discoveryOrder = groupVersions({}).map(groupVersionOf);
  t.ok(
    discoveryOrder.indexOf('autoscaling/v2') < discoveryOrder.indexOf('autoscaling/v1'),
    'the preferred version is first',
  );
  t.equal(new Set(discoveryOrder).size, discoveryOrder.length);
});

t.test('the defaults and enums in rules/ refer only to types and fields that exist', async (t) => {
  const fullTypeNames = new Map(Object.keys(schema).map((name) => [shortType(name), name]));
  for (const type of typesWithRules) {
    const name = fullTypeNames.get(type) ?? '';
    t.ok(hasType(name), type);
    const { defaults, enums } = rulesOf(name);
    for (const field of [...Object.keys(defaults), ...Object.keys(enums)])
      t.ok(objectType(name).has(field), `${type}.${field}`);
    for (const [field, values] of Object.entries(enums)) {
      const defaultValue = defaults[field];
      if (typeof defaultValue === 'string')
        t.ok(values.includes(defaultValue), `the default of ${type}.${field} is one of its values`);
      t.strictSame(
        [...values].sort(),
        values,
        `${type}.${field}: the values are sorted, as errors list them`,
      );
    }
  }
});

t.test('HPAs and Events convert between API versions without loss', async (t) => {
  const requireKind = (group: string, version: string, kind: string) => {
    const kindInfo = findKind({ group, version, kind });
    if (kindInfo === undefined) throw new Error('no such kind');
    return kindInfo;
  };
  const v1 = requireKind('autoscaling', 'v1', 'HorizontalPodAutoscaler');
  const v2 = requireKind('autoscaling', 'v2', 'HorizontalPodAutoscaler');
  const podsMetric = {
    type: 'Pods',
    pods: { metric: { name: 'rps' }, target: { type: 'AverageValue', averageValue: '5' } },
  };
  const cpuMetric = {
    type: 'Resource',
    resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } },
  };
  const storedHpa = decodeWithDefaults(v2, {
    metadata: { name: 'x' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
      maxReplicas: 3,
      metrics: [podsMetric, cpuMetric],
      behavior: { scaleUp: { stabilizationWindowSeconds: 5 } },
    },
    status: { desiredReplicas: 1, conditions: [{ type: 'AbleToScale', status: 'True' }] },
  });
  const servedHpa = fromStored(v1, storedHpa);
  t.match(servedHpa, {
    apiVersion: 'autoscaling/v1',
    spec: { targetCPUUtilizationPercentage: 70, maxReplicas: 3 },
  });
  t.strictSame(
    JSON.parse(servedHpa.metadata.annotations?.['autoscaling.alpha.kubernetes.io/metrics'] ?? ''),
    [{ type: 'Pods', pods: { metricName: 'rps', targetAverageValue: '5' } }],
  );
  t.strictSame(toStored(v1, servedHpa), storedHpa);
  const minimalHpa = decodeWithDefaults(v1, {
    metadata: { name: 'x' },
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'D', name: 'd' }, maxReplicas: 3 },
  });
  t.match(toStored(v1, minimalHpa).spec, { metrics: [{ resource: { target: { averageUtilization: 80 } } }] });
  const withInvalidAnnotation = {
    ...minimalHpa,
    metadata: { ...minimalHpa.metadata, annotations: { 'autoscaling.alpha.kubernetes.io/metrics': '{' } },
  };
  t.strictSame(toStored(v1, withInvalidAnnotation), toStored(v1, minimalHpa));

  const coreEventKind = requireKind('', 'v1', 'Event');
  const eventsApiKind = requireKind('events.k8s.io', 'v1', 'Event');
  const event = decodeWithDefaults(coreEventKind, {
    metadata: { name: 'e' },
    involvedObject: { kind: 'Pod', name: 'p' },
    message: 'm',
    count: 3,
    source: { component: 'c' },
    reportingComponent: 'r',
    reason: 'R',
  });
  t.match(fromStored(eventsApiKind, event), {
    apiVersion: 'events.k8s.io/v1',
    regarding: { name: 'p' },
    note: 'm',
    deprecatedCount: 3,
    deprecatedSource: { component: 'c' },
    reportingController: 'r',
    reason: 'R',
  });
  t.strictSame(toStored(eventsApiKind, fromStored(eventsApiKind, event)), event);
});
