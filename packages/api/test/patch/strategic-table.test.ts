// Table-driven tests of strategic merge patch: which lists are merged or replaced, and the patch directives.

import t from 'tap';
import { findResourceByName, strategicMergePatch } from '../../src/index.js';
import { apiErrorOf } from '../support.js';

const schemaOf = (name: string): string => {
  const kind = findResourceByName(name);
  if (kind === undefined) throw new Error(`no kind ${name}`);
  return kind.schema;
};

/**
 * Nests a value, for example in `spec.template`. A path element `0` creates a list with one item named `c`.
 */
const nestAt = (path: string, value: unknown): object => {
  const [fieldName = '', ...remainingPath] = path.split('.');
  if (remainingPath.length === 0) return { [fieldName]: value };
  const nestedValue = nestAt(
    remainingPath[0] === '0' ? remainingPath.slice(1).join('.') : remainingPath.join('.'),
    value,
  );
  return { [fieldName]: remainingPath[0] === '0' ? [{ name: 'c', ...nestedValue }] : nestedValue };
};

/**
 * Lists that are merged, and their merge keys. The API reference names
 * patchStrategy and patchMergeKey for each.
 */
const mergedLists: readonly (readonly [kind: string, path: string, key: string])[] = [
  ['pods', 'spec.containers', 'name'],
  ['pods', 'spec.initContainers', 'name'],
  ['pods', 'spec.ephemeralContainers', 'name'],
  ['pods', 'spec.volumes', 'name'],
  ['pods', 'spec.imagePullSecrets', 'name'],
  ['pods', 'spec.hostAliases', 'ip'],
  ['pods', 'spec.topologySpreadConstraints', 'topologyKey'],
  ['pods', 'spec.resourceClaims', 'name'],
  ['pods', 'spec.containers.0.env', 'name'],
  ['pods', 'spec.containers.0.ports', 'containerPort'],
  ['pods', 'spec.containers.0.volumeMounts', 'mountPath'],
  ['pods', 'spec.containers.0.volumeDevices', 'devicePath'],
  ['pods', 'spec.initContainers.0.env', 'name'],
  ['pods', 'status.conditions', 'type'],
  ['pods', 'status.podIPs', 'ip'],
  ['pods', 'metadata.ownerReferences', 'uid'],
  ['deployments', 'spec.template.spec.containers', 'name'],
  ['deployments', 'spec.template.spec.volumes', 'name'],
  ['deployments', 'status.conditions', 'type'],
  ['daemonsets', 'spec.template.spec.containers', 'name'],
  ['statefulsets', 'spec.template.spec.containers', 'name'],
  ['replicasets', 'spec.template.spec.containers', 'name'],
  ['jobs', 'spec.template.spec.containers', 'name'],
  ['cronjobs', 'spec.jobTemplate.spec.template.spec.containers', 'name'],
  ['services', 'spec.ports', 'port'],
  ['serviceaccounts', 'secrets', 'name'],
  ['nodes', 'status.conditions', 'type'],
  ['nodes', 'status.addresses', 'type'],
  ['persistentvolumeclaims', 'status.conditions', 'type'],
  ['mutatingwebhookconfigurations', 'webhooks', 'name'],
  ['validatingwebhookconfigurations', 'webhooks', 'name'],
];

for (const [kind, path, mergeKey] of mergedLists) {
  t.test(`${kind} ${path} merges by ${mergeKey}`, async (t) => {
    const hasNumericKey = ['containerPort', 'port'].includes(mergeKey);
    const [firstKey, secondKey, thirdKey] = hasNumericKey ? [1, 2, 3] : ['a', 'b', 'c'];
    const itemWithKey = (value: unknown, fields: object = {}) => ({ [mergeKey]: value, ...fields });
    const applyPatch = (target: object, changes: object) =>
      strategicMergePatch(schemaOf(kind), target, changes);
    const target = nestAt(path, [itemWithKey(firstKey, { x: 1, y: 1 }), itemWithKey(secondKey)]);
    t.strictSame(
      applyPatch(target, nestAt(path, [itemWithKey(firstKey, { y: 2 })])),
      nestAt(path, [itemWithKey(firstKey, { x: 1, y: 2 }), itemWithKey(secondKey)]),
      'an item is merged',
    );
    t.strictSame(
      applyPatch(target, nestAt(path, [itemWithKey(thirdKey)])),
      nestAt(path, [itemWithKey(thirdKey), itemWithKey(firstKey, { x: 1, y: 1 }), itemWithKey(secondKey)]),
    );
    t.strictSame(
      applyPatch(target, nestAt(path, [itemWithKey(firstKey, { $patch: 'delete' })])),
      nestAt(path, [itemWithKey(secondKey)]),
      'an item is deleted',
    );
    t.strictSame(
      applyPatch(target, nestAt(path, [{ $patch: 'replace' }, itemWithKey(thirdKey)])),
      nestAt(path, [itemWithKey(thirdKey)]),
      'the list is replaced',
    );
  });
}

/** Lists that are replaced as a whole. */
const replacedLists: readonly (readonly [kind: string, path: string])[] = [
  ['pods', 'spec.tolerations'],
  ['pods', 'spec.readinessGates'],
  ['pods', 'spec.containers.0.args'],
  ['pods', 'spec.containers.0.command'],
  ['pods', 'spec.containers.0.envFrom'],
  ['pods', 'spec.securityContext.supplementalGroups'],
  ['pods', 'spec.dnsConfig.nameservers'],
  ['pods', 'spec.securityContext.sysctls'],
  ['nodes', 'spec.taints'],
  ['roles', 'rules'],
  ['clusterroles', 'rules'],
  ['rolebindings', 'subjects'],
  ['ingresses', 'spec.rules'],
  ['ingresses', 'spec.tls'],
  ['networkpolicies', 'spec.ingress'],
  ['networkpolicies', 'spec.egress'],
  ['statefulsets', 'spec.volumeClaimTemplates'],
  ['endpoints', 'subsets'],
  ['endpointslices', 'endpoints'],
  ['storageclasses', 'mountOptions'],
  ['services', 'spec.externalIPs'],
  ['services', 'spec.loadBalancerSourceRanges'],
  ['hpa', 'spec.metrics'],
  ['limitranges', 'spec.limits'],
  ['persistentvolumes', 'spec.accessModes'],
  ['cronjobs', 'spec.jobTemplate.spec.template.spec.tolerations'],
];

for (const [kind, path] of replacedLists) {
  t.test(`${kind} ${path} is replaced`, async (t) => {
    const applyPatch = (target: object, changes: object) =>
      strategicMergePatch(schemaOf(kind), target, changes);
    const target = nestAt(path, [{ name: 'a', x: 1 }]);
    t.strictSame(applyPatch(target, nestAt(path, [{ name: 'b' }])), nestAt(path, [{ name: 'b' }]));
    t.strictSame(applyPatch(target, nestAt(path, [])), nestAt(path, []));
  });
}

interface Row {
  readonly name: string;
  readonly kind?: string;
  readonly target: object;
  readonly patch: object;
  readonly result?: object;
  readonly expectedError?: RegExp;
}

const withContainers = (...items: object[]) => ({ spec: { containers: items } });
const withVolumes = (...items: object[]) => ({ spec: { volumes: items } });

/**
 * Examples from the contributors' guide (strategic-merge-patch.md) and from "Update API Objects
 * in Place Using kubectl patch".
 */
const rows: readonly Row[] = [
  {
    name: 'null for a missing field changes nothing',
    target: { spec: {} },
    patch: { spec: { nodeName: null } },
    result: { spec: {} },
  },
  {
    name: 'null removes an object',
    target: { spec: { securityContext: { runAsUser: 1 } } },
    patch: { spec: { securityContext: null } },
    result: { spec: {} },
  },
  {
    name: 'null removes a list',
    target: withContainers({ name: 'a' }),
    patch: { spec: { containers: null } },
    result: { spec: {} },
  },
  {
    name: 'null removes a field of a list item',
    target: withContainers({ name: 'a', image: 'i' }),
    patch: withContainers({ name: 'a', image: null }),
    result: withContainers({ name: 'a' }),
  },
  {
    name: 'null in a new item is dropped',
    target: withContainers({ name: 'a' }),
    patch: withContainers({ name: 'b', image: null }),
    result: withContainers({ name: 'b' }, { name: 'a' }),
  },
  {
    name: 'null in a new object is dropped',
    target: {},
    patch: { metadata: { labels: { a: null, b: '1' } } },
    result: { metadata: { labels: { b: '1' } } },
  },
  {
    name: 'an empty patch changes nothing',
    target: withContainers({ name: 'a' }),
    patch: {},
    result: withContainers({ name: 'a' }),
  },
  {
    name: 'an empty list keeps the existing items',
    target: withContainers({ name: 'a' }),
    patch: withContainers(),
    result: withContainers({ name: 'a' }),
  },
  {
    name: 'kubectl patch example: a new container is added at the front',
    kind: 'deployments',
    target: { spec: { template: { spec: { containers: [{ name: 'one', image: 'nginx' }] } } } },
    patch: { spec: { template: { spec: { containers: [{ name: 'two', image: 'redis' }] } } } },
    result: {
      spec: {
        template: {
          spec: {
            containers: [
              { name: 'two', image: 'redis' },
              { name: 'one', image: 'nginx' },
            ],
          },
        },
      },
    },
  },
  {
    name: 'kubectl patch example: tolerations are replaced',
    kind: 'deployments',
    target: { spec: { template: { spec: { tolerations: [{ key: 'dedicated' }] } } } },
    patch: { spec: { template: { spec: { tolerations: [{ key: 'disktype' }] } } } },
    result: { spec: { template: { spec: { tolerations: [{ key: 'disktype' }] } } } },
  },
  {
    name: 'kubectl patch example: retainKeys changes the strategy',
    kind: 'deployments',
    target: { spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%' } } } },
    patch: { spec: { strategy: { $retainKeys: ['type'], type: 'Recreate' } } },
    result: { spec: { strategy: { type: 'Recreate' } } },
  },
  {
    name: 'retainKeys keeps a listed field that the patch omits',
    kind: 'deployments',
    target: { spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } } } },
    patch: { spec: { strategy: { $retainKeys: ['type', 'rollingUpdate'] } } },
    result: { spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } } } },
  },
  {
    name: 'retainKeys changes the source of a volume',
    target: withVolumes({ name: 'v', emptyDir: {} }, { name: 'w', emptyDir: {} }),
    patch: withVolumes({ name: 'v', $retainKeys: ['name', 'secret'], secret: { secretName: 's' } }),
    result: withVolumes({ name: 'v', secret: { secretName: 's' } }, { name: 'w', emptyDir: {} }),
  },
  {
    name: 'without retainKeys both volume sources stay',
    target: withVolumes({ name: 'v', emptyDir: {} }),
    patch: withVolumes({ name: 'v', secret: { secretName: 's' } }),
    result: withVolumes({ name: 'v', emptyDir: {}, secret: { secretName: 's' } }),
  },
  {
    name: 'a key that retainKeys does not name may be removed',
    kind: 'deployments',
    target: { spec: { strategy: { type: 'RollingUpdate', rollingUpdate: {} } } },
    patch: { spec: { strategy: { $retainKeys: ['type'], type: 'Recreate', rollingUpdate: null } } },
    result: { spec: { strategy: { type: 'Recreate' } } },
  },
  {
    name: 'replacing a map',
    target: { metadata: { labels: { a: '1', b: '2' } } },
    patch: { metadata: { labels: { $patch: 'replace', c: '3' } } },
    result: { metadata: { labels: { c: '3' } } },
  },
  {
    name: 'deleting a map empties it',
    target: { metadata: { labels: { a: '1' } } },
    patch: { metadata: { labels: { $patch: 'delete' } } },
    result: { metadata: { labels: {} } },
  },
  {
    name: 'replacing the whole object',
    target: { metadata: { name: 'x' }, spec: { nodeName: 'n' } },
    patch: { $patch: 'replace', metadata: { name: 'y' } },
    result: { metadata: { name: 'y' } },
  },
  {
    name: 'deleting an item that is not there',
    target: withContainers({ name: 'a' }),
    patch: withContainers({ name: 'b', $patch: 'delete' }),
    result: withContainers({ name: 'a' }),
  },
  {
    name: 'deleting from a list that is not there',
    target: { spec: {} },
    patch: withContainers({ name: 'b', $patch: 'delete' }),
    result: withContainers(),
  },
  {
    name: 'deleting one item and adding another',
    target: withContainers({ name: 'a' }, { name: 'b' }),
    patch: withContainers({ name: 'a', $patch: 'delete' }, { name: 'c' }),
    result: withContainers({ name: 'c' }, { name: 'b' }),
  },
  {
    name: 'deleting by port number removes both the TCP and the UDP item',
    kind: 'services',
    target: {
      spec: {
        ports: [{ port: 53, protocol: 'TCP' }, { port: 53, protocol: 'UDP' }, { port: 80 }],
      },
    },
    patch: { spec: { ports: [{ port: 53, $patch: 'delete' }] } },
    result: { spec: { ports: [{ port: 80 }] } },
  },
  {
    name: 'values of a set are added once',
    target: { metadata: { finalizers: ['a'] } },
    patch: { metadata: { finalizers: ['a', 'b', 'b'] } },
    result: { metadata: { finalizers: ['a', 'b'] } },
  },
  {
    name: 'one patch removes values from a set and adds others',
    target: { metadata: { finalizers: ['a', 'b'] } },
    patch: { metadata: { '$deleteFromPrimitiveList/finalizers': ['a'], finalizers: ['c'] } },
    result: { metadata: { finalizers: ['c', 'b'] } },
  },
  {
    name: 'removing values from a missing list',
    target: { metadata: {} },
    patch: { metadata: { '$deleteFromPrimitiveList/finalizers': ['a'] } },
    result: { metadata: {} },
  },
  {
    name: 'kubectl apply: one patch reorders a list and changes an item',
    target: withContainers({ name: 'a', image: '1' }, { name: 'b' }),
    patch: {
      spec: {
        '$setElementOrder/containers': [{ name: 'b' }, { name: 'a' }],
        containers: [{ name: 'a', image: '2' }],
      },
    },
    result: withContainers({ name: 'b' }, { name: 'a', image: '2' }),
  },
  {
    name: 'kubectl apply: an item that another client added comes after the new items',
    target: withContainers({ name: 'a' }, { name: 'sidecar' }),
    patch: {
      spec: {
        '$setElementOrder/containers': [{ name: 'a' }, { name: 'b' }],
        containers: [{ name: 'b' }],
      },
    },
    result: withContainers({ name: 'a' }, { name: 'b' }, { name: 'sidecar' }),
  },
  {
    name: 'setElementOrder reorders a list inside a list item',
    target: withContainers({ name: 'a', env: [{ name: 'X' }, { name: 'Y' }] }),
    patch: withContainers({ name: 'a', '$setElementOrder/env': [{ name: 'Y' }, { name: 'X' }] }),
    result: withContainers({ name: 'a', env: [{ name: 'Y' }, { name: 'X' }] }),
  },
  {
    name: 'setElementOrder reorders a list of strings',
    target: { metadata: { finalizers: ['a', 'b', 'c'] } },
    patch: { metadata: { '$setElementOrder/finalizers': ['c', 'a'], finalizers: ['c'] } },
    result: { metadata: { finalizers: ['b', 'c', 'a'] } },
  },
  {
    name: 'setElementOrder for a missing list changes nothing',
    target: { spec: {} },
    patch: { spec: { '$setElementOrder/containers': [{ name: 'a' }] } },
    result: { spec: {} },
  },
  {
    name: 'a container port is merged by its number and keeps its protocol',
    target: withContainers({ name: 'a', ports: [{ containerPort: 53, protocol: 'TCP' }] }),
    patch: withContainers({ name: 'a', ports: [{ containerPort: 53, name: 'dns' }] }),
    result: withContainers({ name: 'a', ports: [{ containerPort: 53, protocol: 'TCP', name: 'dns' }] }),
  },
  {
    name: 'fields that the schema does not know merge as plain JSON',
    target: { spec: { madeUp: { a: [1], b: 1 } } },
    patch: { spec: { madeUp: { a: [2], c: 1 } } },
    result: { spec: { madeUp: { a: [2], b: 1, c: 1 } } },
  },
  {
    name: 'resources merge as maps',
    target: withContainers({ name: 'a', resources: { limits: { cpu: '1', memory: '1Gi' } } }),
    patch: withContainers({ name: 'a', resources: { limits: { cpu: '2', memory: null } } }),
    result: withContainers({ name: 'a', resources: { limits: { cpu: '2' } } }),
  },
  {
    name: 'an item without its merge key is rejected',
    target: withContainers({ name: 'a' }),
    patch: withContainers({ image: 'i' }),
    expectedError: /does not contain declared merge key: name/,
  },
  {
    name: 'a nested item without its merge key is rejected',
    target: withContainers({ name: 'a', env: [{ name: 'X' }] }),
    patch: withContainers({ name: 'a', env: [{ value: '1' }] }),
    expectedError: /does not contain declared merge key: name/,
  },
  {
    name: 'setting a key that retainKeys does not list is rejected',
    kind: 'deployments',
    target: { spec: { strategy: {} } },
    patch: { spec: { strategy: { $retainKeys: ['type'], rollingUpdate: {} } } },
    expectedError: /invalid patch format of retainKeys/,
  },
  {
    name: 'an unknown directive is rejected',
    target: { metadata: { labels: {} } },
    patch: { metadata: { labels: { $patch: 'append' } } },
    expectedError: /unknown patch type: append/,
  },
];

for (const row of rows) {
  t.test(row.name, async (t) => {
    const snapshot = structuredClone(row.target);
    const applyPatch = () => strategicMergePatch(schemaOf(row.kind ?? 'pods'), row.target, row.patch);
    if (row.expectedError === undefined) t.strictSame(applyPatch(), row.result);
    else t.match(apiErrorOf(applyPatch), row.expectedError);
    t.strictSame(row.target, snapshot, 'the target is unchanged');
  });
}

t.test('a key with a dollar sign is kept unless it is a directive', async (t) => {
  const parameters = { $ref: 'a' };
  const apply = (target: object, patch: object) =>
    strategicMergePatch(schemaOf('storageclasses'), target, patch);
  t.strictSame(apply({}, { parameters }), { parameters });
  t.strictSame(apply({ parameters: {} }, { parameters }), { parameters });
  t.strictSame(apply({}, { $patch: 'replace', parameters }), { parameters });
  t.strictSame(apply({ parameters }, { parameters: { $ref: null } }), { parameters: {} });
});
