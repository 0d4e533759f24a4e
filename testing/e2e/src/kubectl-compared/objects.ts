/** The objects and files with which each comparison of the built-in and the stock kubectl begins. */

const metadataYaml = (name: string, extraMetadata = '') =>
  `metadata: { name: ${name}, labels: { app: ${name.split('-')[0]} }, ${extraMetadata} }`;
export const objectYaml = (versionAndKind: string, name: string, fields = '', extraMetadata = '') =>
  `{ apiVersion: ${versionAndKind.split(' ')[0]}, kind: ${versionAndKind.split(' ')[1]}, ${metadataYaml(name, extraMetadata)}, ${fields} }`;
/** `ResettableCluster` replaces the placeholder uid with the owner's real uid. */
const ownedBy = (kind: string, name: string) =>
  `ownerReferences: [{ apiVersion: apps/v1, kind: ${kind}, name: ${name}, uid: none, controller: true }]`;
const containersYaml = (image = 'old') =>
  `containers: [{ name: app, image: ${image}, ports: [{ containerPort: 80 }], env: [{ name: A, value: a }] }, { name: side, image: side }]`;
const workloadSpec = (app: string, image?: string) =>
  `selector: { matchLabels: { app: ${app} } }, template: { metadata: { labels: { app: ${app} } }, spec: { ${containersYaml(image)} } }`;
const availableStatus =
  'status: { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{ type: Available, status: "True" }] }';
const makeDeployment = (name: string, extraMetadata = '') =>
  objectYaml(
    'apps/v1 Deployment',
    name,
    `spec: { ${workloadSpec(name)} }, ${availableStatus}`,
    `annotations: { note: old, deployment.kubernetes.io/revision: "3" }, ${extraMetadata}`,
  );
const makeWebReplicaSet = (image: string, index: number) =>
  objectYaml(
    'apps/v1 ReplicaSet',
    `web-${index + 1}`,
    `spec: { ${workloadSpec('web', image)} }`,
    `annotations: { deployment.kubernetes.io/revision: "${index + 1}", kubernetes.io/change-cause: ${image} }, ${ownedBy('Deployment', 'web')}`,
  );
const makePod = (name: string, spec: string, extraMetadata = '') =>
  objectYaml(
    'v1 Pod',
    name,
    `spec: { ${containersYaml()}, automountServiceAccountToken: false, ${spec} }`,
    extraMetadata,
  );
const evictableSpec = 'nodeName: web, terminationGracePeriodSeconds: 0';
/** lastTimestamp is far in the future, so that the Event does not expire. */
const makeEvent = (name: string, eventType: string, day: number, namespace = 'default') =>
  objectYaml(
    'v1 Event',
    name,
    `type: ${eventType}, reason: Seen, message: a text, count: ${day}, firstTimestamp: "2020-01-01T00:00:00Z", lastTimestamp: "2999-01-0${day}T00:00:00Z", involvedObject: { apiVersion: v1, kind: Pod, name: ${name}, namespace: ${namespace} }`,
    `namespace: ${namespace}`,
  );
const jobSpec = `template: { spec: { restartPolicy: Never, ${containersYaml()} } }`;
const makeWidget = (name: string, spec: unknown) =>
  objectYaml('example.com/v1 Widget', name, `spec: ${JSON.stringify(spec)}`);
const rbacApi = 'rbac.authorization.k8s.io/v1';

/** The document against which the JSONPath cases are evaluated. */
export const jsonPathSample = {
  a: [
    { n: 1, s: 'x', f: 1.5, b: true, a: [1, 2, 3] },
    { n: -2, s: 'y<z', f: 0.00001, b: false, a: [] },
    { n: 30, s: '', f: 1234567.5, a: [{ n: 4, s: 'x' }], m: { n: 5 } },
  ],
  m: { 'k.e/y': 'v', 10: 'ten', 9: 'nine', a: [['p', 'q'], ['r']], s: null, m: {} },
  s: 'té',
  n: 7,
};

const longText = 'some words that go on '.repeat(7);
const trickyYamlStrings = [
  ...'yes|~||1e3|0x1f|1:30|2020-01-02|a: b|a #b|- a|*|it\'s|"q"| a|a |a\nb|a\n|a\n\n| a\nb|a \nb|a\tb|é€|😀|<&>|-|--x|1.2.3'.split(
    '|',
  ),
  ...[`${longText}end`, `{${longText}`, `\t${longText}`],
];

export const widgetDefinition = `{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: { name: widgets.example.com },
  spec: { group: example.com, scope: Namespaced, names: { kind: Widget, plural: widgets }, versions: [{ name: v1, served: true,
    storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }] } }`;

const requestPem = `-----BEGIN CERTIFICATE REQUEST-----
MIHTMIGGAgEAMCYxDDAKBgNVBAMMA3dlYjEKMAgGA1UECgwBYTEKMAgGA1UECgwB
YjAqMAUGAytlcAMhAHPI+Zbo66ITkHVMlf6SgODdH3CIy6248Hdl33umVdY8oC0w
KwYJKoZIhvcNAQkOMR4wHDAaBgNVHREEEzARgglhLmV4YW1wbGWHBMAAAgEwBQYD
K2VwA0EAUBf8J9naU8B0mUfm9Gt5CoxsPc4vdccrCxuIQKQZnHyAYE5MeHVf8008
cQXNnXrHpyCrFMjwSGhaENnJoQDtDA==
-----END CERTIFICATE REQUEST-----
`;

export const signingRequest = objectYaml(
  'certificates.k8s.io/v1 CertificateSigningRequest',
  'web',
  `spec: { request: ${btoa(requestPem)}, signerName: a.example/b, usages: [client auth], expirationSeconds: 86400 }`,
);

/**
 * These objects are created in a cluster without controllers, so only kubectl commands change them. Owners
 * must precede their dependents.
 */
export const staticObjects = [
  objectYaml('v1 Namespace', 'other'),
  objectYaml('v1 ServiceAccount', 'default'),
  objectYaml('v1 ServiceAccount', 'default', '', 'namespace: other'),
  objectYaml(
    'v1 Node',
    'web',
    'spec: { taints: [{ key: old, value: a, effect: NoSchedule }] }, status: { capacity: { cpu: 2, memory: 1Gi } }',
  ),
  objectYaml('v1 Node', 'db', 'spec: { unschedulable: true }'),
  makeDeployment('web'),
  makeDeployment('db'),
  makeDeployment('web', 'namespace: other'),
  objectYaml('apps/v1 Deployment', 'paused', `spec: { paused: true, ${workloadSpec('paused')} }`),
  ...['first', 'second', 'old'].map(makeWebReplicaSet),
  objectYaml('apps/v1 DaemonSet', 'agent', `spec: { ${workloadSpec('agent')} }`),
  objectYaml('apps/v1 StatefulSet', 'store', `spec: { ${workloadSpec('store')} }`),
  objectYaml(
    'batch/v1 CronJob',
    'web',
    `spec: { schedule: "0 0 * * *", jobTemplate: { spec: { ${jobSpec} } } }`,
  ),
  objectYaml('batch/v1 Job', 'web', `spec: { ${jobSpec} }`),
  makePod('web', 'nodeName: db'),
  makePod('web', 'nodeName: db', 'namespace: other'),
  makePod('db', `${evictableSpec}, volumes: [{ name: v, emptyDir: {} }]`),
  makePod('agent', evictableSpec, ownedBy('DaemonSet', 'agent')),
  objectYaml('v1 Service', 'front', 'spec: { selector: { app: web }, ports: [{ port: 80 }] }'),
  objectYaml(
    'networking.k8s.io/v1 Ingress',
    'web',
    'spec: { tls: [{ secretName: web, hosts: [a.example] }], rules: [{ http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: front, port: { number: 80 } } } }] } }] }',
  ),
  objectYaml(
    'policy/v1 PodDisruptionBudget',
    'store',
    'spec: { minAvailable: 1, selector: { matchLabels: { app: store } } }',
  ),
  objectYaml('v1 ConfigMap', 'web', 'data: { a-key: old }', 'annotations: { lines: "a\\nb" }'),
  objectYaml('v1 Secret', 'web', 'data: { KEY: b2xk }'),
  makeEvent('web', 'Normal', 1),
  makeEvent('db', 'Warning', 2),
  makeEvent('web', 'Normal', 3, 'other'),
  objectYaml(
    `${rbacApi} Role`,
    'reader',
    'rules: [{ apiGroups: ["", apps], resources: [pods, deployments, replicasets, events], verbs: [get, list, watch] }]',
  ),
  objectYaml(
    `${rbacApi} RoleBinding`,
    'reader',
    'roleRef: { kind: Role, name: reader }, subjects: [{ kind: User, name: ada }]',
  ),
  signingRequest,
  makeWidget('sample', jsonPathSample),
  makeWidget('texts', { texts: trickyYamlStrings, a10: 1, a9: 2, aB: 3, a_: 4, on: 5 }),
  ...['2', '500m', '1500m', '1'].map((size, index) =>
    makeWidget(`w${index * 4}`, { size, n: [3, -10, -2, 20][index] }),
  ),
];

const loggingContainer = (name: string, lastCommand: string) =>
  `{ name: ${name}, image: busybox, args: [-c, "echo ${name} 1; echo ${name} 2; ${lastCommand}"], env: [{ name: WHO, value: ${name} }] }`;
const loggingPodSpec = (lastCommand: string) =>
  `spec: { restartPolicy: Never, terminationGracePeriodSeconds: 0, containers: [${loggingContainer('app', lastCommand)}, ${loggingContainer('side', lastCommand)}] }`;

/** The pods of the cluster that has a kubelet. */
export const runningObjects = [
  objectYaml('v1 Pod', 'web', loggingPodSpec('true')),
  objectYaml('v1 Pod', 'db', loggingPodSpec('exec sleep 7200')),
];

const joinDocuments = (...documents: string[]) => documents.map((text) => `---\n${text}\n`).join('');
const makeUpdatedDeployment = (name: string) =>
  objectYaml('apps/v1 Deployment', name, `spec: { ${workloadSpec(name, 'new')} }`);
const configMapWithBom = (name: string) => `\ufeffapiVersion: v1\nkind: ConfigMap\n${metadataYaml(name)}\n`;

export const fixtureFiles: Readonly<Record<string, string>> = {
  'two.yaml': joinDocuments(makeUpdatedDeployment('web'), makeUpdatedDeployment('db')),
  'one.yaml': joinDocuments(makeUpdatedDeployment('web')),
  'new.yaml': joinDocuments(
    makeUpdatedDeployment('new'),
    objectYaml('v1 ConfigMap', 'new', 'data: { a: "<b>", c: null }'),
  ),
  'relabelled.yaml': joinDocuments(makeUpdatedDeployment('db').replace('app: db', 'app: web')),
  'placed.yaml': joinDocuments(
    objectYaml('v1 ConfigMap', 'new', '', 'namespace: other, resourceVersion: "1"'),
  ),
  'invalid.yaml': joinDocuments(
    makeUpdatedDeployment('web').replace('spec: {', 'spec: { replicas: -1,'),
    objectYaml('v1 ConfigMap', 'new', 'odd: 1'),
  ),
  'marks.yaml': `${configMapWithBom('new')}---\n${configMapWithBom('web')}`,
  'folder/new.yml': joinDocuments(objectYaml('v1 ConfigMap', 'new')),
  'tree/inner/one.yaml': joinDocuments(makeUpdatedDeployment('web')),
  'secret.yaml': joinDocuments(objectYaml('v1 Secret', 'web', 'stringData: { KEY: new, MORE: x }')),
  'patch.yaml': 'spec: { replicas: 4 }',
  'template.txt': '{{.kind}}\n',
  'settings.env': '\ufeffA=1\r\n# a comment\n\n  B="x y"=z\n',
  'base/kustomization.yaml': 'resources: [two.yaml]\nimages: [{ name: side, newTag: "2" }]\n',
  'base/two.yaml': joinDocuments(makeUpdatedDeployment('web'), makeUpdatedDeployment('db')),
  'overlay/more.yaml': joinDocuments(
    objectYaml('v1 Service', 'front', 'spec: { ports: [{ port: 80 }] }'),
    objectYaml(
      'batch/v1 CronJob',
      'web',
      `spec: { schedule: "@daily", jobTemplate: { spec: { ${jobSpec} } } }`,
    ),
    makePod('web', 'volumes: [{ name: a, configMap: { name: a } }, { name: b, secret: { secretName: b } }]'),
  ),
  'overlay/patch.yaml': joinDocuments(
    objectYaml(
      'apps/v1 Deployment',
      'web',
      'spec: { template: { spec: { containers: [{ name: app, env: [{ name: B, value: b }] }] } } }',
    ),
  ),
  'overlay/kustomization.yaml': `{ resources: [../base, more.yaml], namespace: other, namePrefix: a-, nameSuffix: -z,
    commonLabels: { a: b }, labels: [{ pairs: { c: d } }], commonAnnotations: { e: f }, replicas: [{ name: db, count: 4 }],
    images: [{ name: side, newName: edge }], generatorOptions: { labels: { g: h } },
    configMapGenerator: [{ name: a, literals: ['A="<1>"'] }], secretGenerator: [{ name: b, files: [patch.yaml] }],
    patches: [{ path: patch.yaml }, { target: { kind: Service }, patch: '- { op: add, path: /spec/type, value: ClusterIP }' }] }`,
  'folder/notes.txt': 'grün\n',
};
