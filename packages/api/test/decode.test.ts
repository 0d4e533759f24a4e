import t from 'tap';
import {
  configMapKind,
  decodeObject,
  deploymentKind,
  endpointSliceKind,
  endpointsKind,
  findResourceByName,
  formatAge,
  generateName,
  kinds,
  namespaceKind,
  nodeKind,
  objectPath,
  objectType,
  type Pod,
  podKind,
  qosClass,
  replicaSetKind,
  roleBindingKind,
  secretKind,
  serviceKind,
  timestamp,
} from '../src/index.js';
import { apiErrorOf, decodeWithDefaults, podWith } from './support.js';

const podDecodeError = (body: unknown) => apiErrorOf(() => decodeObject(podKind, body));
const errorPrefix = '400 Pod in version "v1" cannot be handled as a Pod';

t.test('for a wrong type, the error has the path and the expected type', async (t) => {
  const rows: [object, string][] = [
    [{ metadata: { name: 1 } }, 'number into Go struct field ObjectMeta.metadata.name of type string'],
    [{ metadata: [] }, 'array into Go struct field Pod.metadata of type v1.ObjectMeta'],
    [
      { metadata: { labels: { a: true } } },
      'bool into Go struct field ObjectMeta.metadata.labels of type string',
    ],
    [
      { spec: { containers: [{ name: {} }] } },
      'object into Go struct field Container.spec.containers.name of type string',
    ],
    [
      { spec: { containers: {} } },
      'object into Go struct field PodSpec.spec.containers of type []v1.Container',
    ],
    [{ spec: { priority: 1.5 } }, 'number 1.5 into Go struct field PodSpec.spec.priority of type int32'],
    [
      { spec: { priority: 2 ** 31 } },
      'number 2147483648 into Go struct field PodSpec.spec.priority of type int32',
    ],
    [{ spec: { hostNetwork: 'true' } }, 'string into Go struct field PodSpec.spec.hostNetwork of type bool'],
    [
      { spec: { nodeSelector: 'a' } },
      'string into Go struct field PodSpec.spec.nodeSelector of type map[string]string',
    ],
  ];
  for (const [body, text] of rows)
    t.equal(podDecodeError(body), `${errorPrefix}: json: cannot unmarshal ${text}`);
  for (const body of [null, 1, 'x', []]) t.match(podDecodeError(body), /^400 .*expected an object/);
});

t.test('malformed quantities, timestamps and base64 strings are rejected', async (t) => {
  t.match(
    podDecodeError(podWith({}, { resources: { limits: { cpu: '1 core' } } })),
    /^400 .*: quantities must match the regular expression/,
  );
  t.match(podDecodeError({ metadata: { creationTimestamp: 'noon' } }), /^400 .*: parsing time "noon"/);
  t.match(
    apiErrorOf(() => decodeObject(secretKind, { data: { a: '%' } })),
    /^400 .*: illegal base64 data at input byte 0/,
  );
});

t.test('a body with a different kind or apiVersion is rejected', async (t) => {
  t.equal(podDecodeError({ kind: 'Service' }), '400 Service in version "v1" cannot be handled as a Pod');
  t.match(
    podDecodeError({ apiVersion: 'apps/v2' }),
    '400 Pod in version "v2" cannot be handled as a Pod: no kind',
  );
});

t.test('schema fields that allow several types are decoded by the type of their value', async (t) => {
  const crdKind = kinds.find((kind) => kind.kind === 'CustomResourceDefinition');
  if (crdKind === undefined) throw new Error('no such kind');
  const crdWithSchema = (schema: unknown) => ({
    metadata: { name: 'a' },
    spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema: schema } }] },
  });
  const decodeSchema = (schema: unknown) => {
    const { object, unknownFields } = decodeObject(crdKind, crdWithSchema(schema));
    return {
      kept: JSON.parse(JSON.stringify(object)).spec.versions[0].schema.openAPIV3Schema,
      unknownFields,
    };
  };
  const schemaPath = 'spec.versions[0].schema.openAPIV3Schema';
  // Each row has an input schema, the schema after decoding, and the paths of its unknown fields.
  const rows: [unknown, unknown, string[]][] = [
    [{ additionalProperties: true }, { additionalProperties: true }, []],
    [
      { additionalProperties: { type: 'a', odd: 1 } },
      { additionalProperties: { type: 'a' } },
      [`${schemaPath}.additionalProperties.odd`],
    ],
    [{ items: [{ type: 'a' }, {}] }, { items: [{ type: 'a' }, {}] }, []],
    [{ items: false }, {}, []],
    [
      { dependencies: { a: ['b'], c: { type: 'd' }, e: 1 } },
      { dependencies: { a: ['b'], c: { type: 'd' } } },
      [],
    ],
  ];
  for (const [input, kept, unknownFields] of rows)
    t.strictSame(decodeSchema(input), { kept, unknownFields }, JSON.stringify(input));
  t.match(
    apiErrorOf(() => decodeObject(crdKind, crdWithSchema({ additionalProperties: 'a' }))),
    /boolean or JSON schema expected/,
  );
  t.match(
    apiErrorOf(() => decodeObject(crdKind, crdWithSchema({ items: [1] }))),
    /items of type v1.JSONSchemaProps/,
  );
});

t.test('unknown fields are removed, and reported with their paths', async (t) => {
  const { object, unknownFields } = decodeObject(podKind, {
    metadata: { name: 'p', lables: {} },
    spec: { containers: [{ name: 'c', imgae: 'i' }], x: 1 },
  });
  t.strictSame(unknownFields, ['metadata.lables', 'spec.containers[0].imgae', 'spec.x']);
  t.strictSame(object, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c' }] },
  });
});

t.test('null in an optional field means the same as no value', async (t) => {
  const { object } = decodeObject(podKind, {
    metadata: { name: null, labels: { a: null, b: 'c' } },
    spec: null,
  });
  t.strictSame(
    object.metadata,
    { name: '', labels: { a: '', b: 'c' } },
    'null in a map becomes the zero value',
  );
  t.notOk('spec' in object);
  const data = { text: null, other: 'x' };
  t.strictSame(decodeObject(configMapKind, { data }).object.data, { text: '', other: 'x' });
  t.strictSame(decodeObject(secretKind, { data: { key: null } }).object.data, { key: '' });
  t.match(decodeObject(podKind, { spec: { containers: [null] } }).object.spec, { containers: [{}] });
});

t.test('quantities become canonical, whether they are sent as strings or numbers', async (t) => {
  const resources = { limits: { cpu: 0.5, memory: '1024Mi' }, requests: { cpu: 1 } };
  const { object } = decodeObject(podKind, podWith({}, { resources }));
  t.match(object.spec, {
    containers: [{ resources: { limits: { cpu: '500m', memory: '1Gi' }, requests: { cpu: '1' } } }],
  });
});

t.test('every kind has a schema, and is found by each of its names', async (t) => {
  for (const kind of kinds) {
    t.ok(objectType(kind.schema).has('metadata'), kind.kind);
    for (const name of [kind.resource, kind.singular, kind.kind, ...kind.shortNames])
      t.equal(findResourceByName(name), kind, name);
  }
  t.equal(findResourceByName('deploy.apps'), deploymentKind);
  t.equal(findResourceByName('deploy.batch'), undefined);
  t.equal(objectPath(deploymentKind, 'a b', 'c/d'), '/apis/apps/v1/namespaces/a%20b/deployments/c%2Fd');
  t.equal(
    objectPath(nodeKind, 'x', 'n'),
    '/api/v1/nodes/n',
    'the namespace is ignored for a cluster-scoped kind',
  );
});

t.test('a minimal pod gets the Kubernetes defaults', async (t) => {
  const probe = { httpGet: { port: 80 } };
  const container = { ports: [{ containerPort: 80 }], readinessProbe: probe };
  t.strictSame(decodeWithDefaults(podKind, podWith({ volumes: [{ name: 'v' }] }, container)), {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: {
      containers: [
        {
          name: 'c',
          image: 'i:1',
          imagePullPolicy: 'IfNotPresent',
          ports: [{ containerPort: 80, protocol: 'TCP' }],
          readinessProbe: {
            httpGet: { port: 80, path: '/', scheme: 'HTTP' },
            timeoutSeconds: 1,
            periodSeconds: 10,
            successThreshold: 1,
            failureThreshold: 3,
          },
          resources: {},
          terminationMessagePath: '/dev/termination-log',
          terminationMessagePolicy: 'File',
        },
      ],
      dnsPolicy: 'ClusterFirst',
      enableServiceLinks: true,
      restartPolicy: 'Always',
      schedulerName: 'default-scheduler',
      securityContext: {},
      terminationGracePeriodSeconds: 30,
      volumes: [{ name: 'v', emptyDir: {} }],
    },
    status: {},
  });
});

t.test('applying defaults twice gives the same result', async (t) => {
  const bodies = [
    [podKind, podWith({ hostNetwork: true }, { ports: [{ containerPort: 1 }] })],
    [deploymentKind, { metadata: { name: 'd' }, spec: { template: podWith() } }],
    [serviceKind, { metadata: { name: 's' }, spec: { type: 'LoadBalancer', ports: [{ port: 1 }] } }],
    [secretKind, { metadata: { name: 's' }, stringData: { a: 'b' } }],
    [namespaceKind, { metadata: { name: 'n' } }],
  ] as const;
  for (const [kind, body] of bodies) {
    const defaultedOnce = decodeWithDefaults(kind, body);
    t.strictSame(decodeWithDefaults(kind, structuredClone(defaultedOnce)), defaultedOnce, kind.kind);
  }
});

t.test('the default imagePullPolicy depends on the tag', async (t) => {
  const rows: [string, string][] = [
    ['i', 'Always'],
    ['i:latest', 'Always'],
    ['i:1', 'IfNotPresent'],
    ['host:5000/i', 'Always'],
    ['host:5000/i:1', 'IfNotPresent'],
    ['i@sha256:0', 'IfNotPresent'],
  ];
  for (const [image, imagePullPolicy] of rows)
    t.match(
      decodeWithDefaults(podKind, podWith({}, { image })).spec,
      { containers: [{ imagePullPolicy }] },
      image,
    );
});

t.test('the QoS class depends on requests and limits', async (t) => {
  const cpuAndMemory = { cpu: '1', memory: '1Gi' };
  const rows: [object, string][] = [
    [{}, 'BestEffort'],
    [{ limits: cpuAndMemory }, 'Guaranteed'],
    [{ limits: cpuAndMemory, requests: { cpu: '1000m', memory: '1024Mi' } }, 'Guaranteed'],
    [{ limits: cpuAndMemory, requests: { cpu: '500m' } }, 'Burstable'],
    [{ requests: cpuAndMemory }, 'Burstable'],
    [{ limits: { cpu: '1' } }, 'Burstable'],
  ];
  for (const [resources, expectedClass] of rows) {
    const { spec }: Pod = decodeWithDefaults(podKind, podWith({}, { resources }));
    t.equal(spec && qosClass(spec), expectedClass, JSON.stringify(resources));
  }
});

t.test('Deployments, ReplicaSets, Services, Namespaces, Secrets and Nodes get their defaults', async (t) => {
  const defaultedSpec = (kind: Parameters<typeof decodeWithDefaults>[0], input: object) =>
    decodeWithDefaults(kind, { metadata: { name: 'x' }, spec: input }).spec;
  t.match(defaultedSpec(deploymentKind, {}), {
    replicas: 1,
    revisionHistoryLimit: 10,
    progressDeadlineSeconds: 600,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
  });
  t.match(defaultedSpec(deploymentKind, { strategy: { type: 'Recreate' }, replicas: 0 }), {
    replicas: 0,
    strategy: { type: 'Recreate' },
  });
  t.match(defaultedSpec(replicaSetKind, {}), { replicas: 1 });
  t.match(defaultedSpec(serviceKind, { ports: [{ port: 80 }], type: 'NodePort' }), {
    sessionAffinity: 'None',
    ports: [{ port: 80, targetPort: 80, protocol: 'TCP' }],
    externalTrafficPolicy: 'Cluster',
    internalTrafficPolicy: 'Cluster',
  });

  t.strictSame(decodeWithDefaults(namespaceKind, { metadata: { name: 'n' } }).metadata.labels, {
    'kubernetes.io/metadata.name': 'n',
  });
  t.match(decodeWithDefaults(secretKind, { stringData: { a: 'ü' }, data: { a: 'eA==', b: 'eA==' } }), {
    type: 'Opaque',
    data: { a: 'w7w=', b: 'eA==' },
    stringData: undefined,
  });
  t.has(decodeWithDefaults(nodeKind, { status: { capacity: { cpu: '2' } } }).status, {
    capacity: { cpu: '2' },
    allocatable: { cpu: '2' },
  });
  t.notOk('data' in decodeWithDefaults(configMapKind, {}));
});

t.test('ports of endpoints are TCP by default', async (t) => {
  const subsets = [{ addresses: [{ ip: '10.0.0.1' }], ports: [{ port: 1 }, { port: 2, protocol: 'UDP' }] }];
  t.match(decodeWithDefaults(endpointsKind, { subsets }).subsets, [
    { ports: [{ protocol: 'TCP' }, { protocol: 'UDP' }] },
  ]);
  t.match(
    decodeWithDefaults(endpointSliceKind, { addressType: 'IPv4', endpoints: [], ports: [{ port: 1 }] }).ports,
    [{ name: '', protocol: 'TCP' }],
  );
});

t.test('the default apiGroup of a RoleBinding subject depends on its kind', async (t) => {
  const group = 'rbac.authorization.k8s.io';
  const subjects = [
    { kind: 'User', name: 'u' },
    { kind: 'ServiceAccount', name: 's' },
  ];
  const object = decodeWithDefaults(roleBindingKind, { roleRef: { kind: 'Role', name: 'r' }, subjects });
  t.match(object, { roleRef: { apiGroup: group }, subjects: [{ apiGroup: group }, { apiGroup: undefined }] });
});

t.test('the AGE column is formatted as in kubectl', async (t) => {
  const secondMs = 1000;
  const hourMs = 3600 * secondMs;
  const rows: [number, string][] = [
    [Number.NaN, '<unknown>'],
    [-2 * secondMs, '<invalid>'],
    [-500, '0s'],
    [0, '0s'],
    [119 * secondMs, '119s'],
    [120 * secondMs, '2m'],
    [303 * secondMs, '5m3s'],
    [10 * 60 * secondMs, '10m'],
    [179 * 60 * secondMs, '179m'],
    [3 * hourMs, '3h'],
    [3 * hourMs + 60 * secondMs, '3h1m'],
    [8 * hourMs + 60 * secondMs, '8h'],
    [48 * hourMs, '2d'],
    [51 * hourMs, '2d3h'],
    [192 * hourMs, '8d'],
    [729 * 24 * hourMs, '729d'],
    [731 * 24 * hourMs, '2y1d'],
    [8 * 365 * 24 * hourMs + hourMs, '8y'],
  ];
  for (const [ms, text] of rows) t.equal(formatAge(ms), text, `${ms} ms`);
});

t.test('generated names have a suffix and fit in 63 characters; times drop milliseconds', async (t) => {
  const random = { int: () => 0 };
  t.equal(generateName('web-', random), 'web-bbbbb');
  t.equal(generateName('x'.repeat(80), random), `${'x'.repeat(58)}bbbbb`);
  t.equal(timestamp(Date.parse('2026-01-02T03:04:05.678Z')), '2026-01-02T03:04:05Z');
});
