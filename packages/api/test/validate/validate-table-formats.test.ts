// Table tests for the validation of field formats. A table has a resource name, rows, and a function that
// builds an object from a row's fields. A row has the fields to set, followed by a prefix of each expected
// error. A row without errors must be valid.

import { podWith } from '../support.js';
import { type Row, type Table, testValidationTables } from '../table-support.js';

const namedObject = (fields: object) => ({ metadata: { name: 'x' }, ...fields });
const createSpecBuilder = (baseSpec: object) => (fields: object) =>
  namedObject({ spec: { ...baseSpec, ...fields } });
const containerPath = 'spec.containers[0]';
const envVarFrom = (valueFrom: object) => ({ env: [{ name: 'E', valueFrom }] });
const envVarFromField = (fieldPath: string) => envVarFrom({ fieldRef: { fieldPath } });
const withMount = (overrides: object) => ({ volumeMounts: [{ name: 'v', mountPath: '/m', ...overrides }] });
const preStopSleep = (seconds: number) => ({ lifecycle: { preStop: { sleep: { seconds } } } });

const containerRows: readonly Row[] = [
  [envVarFromField('status.podIPs')],
  [envVarFromField("metadata.annotations['Example.com/a']")],
  [
    envVarFromField('metadata.labels'),
    `${containerPath}.env[0].valueFrom.fieldRef.fieldPath: Unsupported value`,
  ],
  [
    envVarFromField('spec.x'),
    `${containerPath}.env[0].valueFrom.fieldRef.fieldPath: Invalid value: "spec.x": error converting`,
  ],
  [envVarFrom({ resourceFieldRef: { resource: 'limits.hugepages-2Mi' } })],
  [
    envVarFrom({ resourceFieldRef: { resource: 'cpu' } }),
    `${containerPath}.env[0].valueFrom.resourceFieldRef.resource: Unsup`,
  ],
  [
    envVarFrom({ resourceFieldRef: {} }),
    `${containerPath}.env[0].valueFrom.resourceFieldRef.resource: Required value`,
  ],
  [
    envVarFrom({ secretKeyRef: { name: 'A', key: 'k' } }),
    `${containerPath}.env[0].valueFrom.secretKeyRef.name: Invalid value`,
  ],
  [
    { envFrom: [{ configMapRef: { name: 'a b' } }] },
    `${containerPath}.envFrom[0].configMapRef.name: Invalid value`,
  ],
  [withMount({ subPath: '..data/file' })],
  [
    withMount({ subPath: '../file' }),
    `${containerPath}.volumeMounts.subPath: Invalid value: "../file": must not contain '..'`,
  ],
  [
    withMount({ recursiveReadOnly: 'Yes' }),
    `${containerPath}.volumeMounts.recursiveReadOnly: Unsupported value`,
  ],
  [preStopSleep(30)],
  [
    preStopSleep(31),
    `${containerPath}.lifecycle.preStop.sleep: Invalid value: 31: must be non-negative and less than`,
  ],
  [{ resizePolicy: [{ resourceName: 'cpu' }] }, `${containerPath}.resizePolicy: Required value`],
  [
    { readinessProbe: { httpGet: { port: 80, httpHeaders: [{ name: 'a b', value: '' }] } } },
    `${containerPath}.readinessProbe.httpGet.httpHeaders: Invalid value: "a b"`,
  ],
];

const podSpec = { containers: [{ name: 'c', image: 'i' }] };
const buildWorkload = (fields: { metadata?: object; spec?: object }) =>
  namedObject({
    spec: {
      selector: { matchLabels: { a: 'b' } },
      template: {
        metadata: { labels: { a: 'b' }, ...fields.metadata },
        spec: { ...podSpec, ...fields.spec },
      },
    },
  });
const badAnnotationRow: Row = [
  { metadata: { annotations: { 'a b': '' } } },
  'spec.template.annotations: Invalid value',
];
const templateRows: readonly Row[] = [
  badAnnotationRow,
  [{ spec: { terminationGracePeriodSeconds: -1 } }],
  [{ spec: { hostNetwork: true, containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 80 }] }] } }],
  [{ spec: { activeDeadlineSeconds: 1 } }, 'spec.template.spec.activeDeadlineSeconds: Forbidden'],
  [
    { spec: { ephemeralContainers: [{ name: 'e', image: 'i' }] } },
    'spec.template.spec.ephemeralContainers: Forbidden',
  ],
];

const jobSpec = { template: { spec: { ...podSpec, restartPolicy: 'Never' } } };
const resourceRule = { verbs: ['get'], apiGroups: [''], resources: ['pods'], clusterScope: true };
const flowSchemaRules = (fields: object) => ({
  rules: [
    { subjects: [{ kind: 'User', user: { name: 'u' } }], resourceRules: [{ ...resourceRule, ...fields }] },
  ],
});
const withFinalizers = (...names: string[]) => ({ metadata: { name: 'x', finalizers: names } });
const pvcSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

const withProjectedVolume = (...paths: string[]) => ({
  volumes: [
    {
      name: 'v',
      projected: { sources: paths.map((path) => ({ secret: { name: 's', items: [{ key: 'k', path }] } })) },
    },
  ],
});

const tables: readonly Table[] = [
  ['pods', containerRows, (fields) => podWith({ volumes: [{ name: 'v' }] }, fields)],
  [
    'pods',
    [
      [{ dnsConfig: { searches: ['_tcp.a_b.example.'] } }],
      [{ dnsConfig: { searches: ['a_.example'] } }, 'spec.dnsConfig.searches[0]: Invalid value'],
      [withProjectedVolume('p', 'q')],
      [
        withProjectedVolume('p', 'p'),
        'spec.volumes[0].projected: Invalid value: "s": conflicting duplicate paths',
      ],
    ],
    podWith,
  ],
  [
    'ingresses',
    [
      [{ ingressClassName: 'a' }],
      [{}],
      [{ ingressClassName: 'b' }, 'annotations.kubernetes.io/ingress.class: Invalid'],
    ],
    (fields) => ({
      metadata: { name: 'x', annotations: { 'kubernetes.io/ingress.class': 'a' } },
      spec: { defaultBackend: { service: { name: 's', port: { number: 80 } } }, ...fields },
    }),
  ],
  ['deployments', templateRows, buildWorkload],
  ['daemonsets', templateRows, buildWorkload],
  ['statefulsets', [badAnnotationRow], buildWorkload],
  [
    'statefulsets',
    [[{ revisionHistoryLimit: -1 }]],
    createSpecBuilder({
      selector: { matchLabels: { a: 'b' } },
      template: { metadata: { labels: { a: 'b' } }, spec: podSpec },
    }),
  ],
  [
    'configmaps',
    [
      [withFinalizers('example.com/a', 'orphan')],
      [
        withFinalizers('a'),
        'metadata.finalizers[0]: Invalid value: "a": name is neither a standard finalizer name',
      ],
      [withFinalizers('example.com/a b'), 'metadata.finalizers: Invalid value'],
    ],
    namedObject,
  ],
  ['events', [[{ metadata: { name: 'system:Node.1' }, involvedObject: {} }]], namedObject],
  [
    'services',
    [
      [{ type: 'ExternalName', externalName: 'example.com.' }],
      [{ type: 'LoadBalancer', loadBalancerSourceRanges: [' 10.0.0.0/8 '] }],
      [{ loadBalancerIP: '10.0.0.1,10.0.0.2' }],
      [{ ports: [{ port: 80, appProtocol: 'a b' }] }, 'spec.ports[0].appProtocol: Invalid value'],
      [{ type: 'LoadBalancer', loadBalancerClass: 'a b' }, 'spec.loadBalancerClass: Invalid value'],
    ],
    createSpecBuilder({ ports: [{ port: 80 }] }),
  ],
  [
    'jobs',
    [
      [{ managedBy: 'example.com/queue' }],
      [{ managedBy: 'queue' }, 'spec.managedBy: Invalid value: "queue": must be a domain-prefixed path'],
      [
        { completionMode: 'Indexed', completions: 2, successPolicy: { rules: [{ succeededIndexes: 'a' }] } },
        'spec.successPolicy.rules[0].succeededIndexes: Invalid value',
      ],
      [
        { manualSelector: true },
        'spec.selector: Required value',
        'spec.template.metadata.labels: Invalid value',
      ],
    ],
    createSpecBuilder(jobSpec),
  ],
  [
    'poddisruptionbudgets',
    [[{ minAvailable: '150%' }, 'spec.minAvailable: Invalid value: "150%": must not be']],
    createSpecBuilder({}),
  ],
  [
    'persistentvolumeclaims',
    [[{ dataSource: { kind: 'PersistentVolumeClaim' } }, 'spec.dataSource.name: Required value']],
    createSpecBuilder(pvcSpec),
  ],
  [
    'storageclasses',
    [
      [{ provisioner: 'Example.com/Disk', reclaimPolicy: '' }],
      [{ provisioner: 'a b' }, 'provisioner: Invalid value'],
    ],
    namedObject,
  ],
  ['csidrivers', [[{ tokenRequests: [{ audience: '' }] }]], createSpecBuilder({})],
  ['ingressclasses', [[{}, 'spec.controller: Required value']], createSpecBuilder({})],
  [
    'limitranges',
    [
      [{ type: 'Container', max: { 'example.com/gpu': '1' } }],
      [{ type: 'Pod', max: { storage: '1' } }, 'spec.limits[0].max[storage]: Invalid value'],
      [{ type: 'container' }, 'spec.limits[0].type: Invalid value'],
    ],
    (fields) => namedObject({ spec: { limits: [fields] } }),
  ],
  [
    'runtimeclasses',
    [
      [{ handler: 'a.b' }, 'handler: Invalid value'],
      [{ handler: 'h', overhead: { podFixed: { cpu: '-1' } } }, 'overhead.limits[cpu]: Invalid value'],
    ],
    namedObject,
  ],
  [
    'validatingadmissionpolicybindings',
    [[{ paramRef: { name: 'p' } }, 'spec.paramRef.parameterNotFoundAction: Required value']],
    createSpecBuilder({ policyName: 'p', validationActions: ['Deny'] }),
  ],
  [
    'flowschemas',
    [
      [flowSchemaRules({ verbs: ['*'] })],
      [flowSchemaRules({ verbs: ['read'] }), 'spec.rules[0].resourceRules[0].verbs: Unsupported value'],
      [flowSchemaRules({ clusterScope: false }), 'spec.rules[0].resourceRules[0].namespaces: Required value'],
      [{ matchingPrecedence: 1 }, 'spec.matchingPrecedence: Invalid value: 1'],
    ],
    createSpecBuilder({ priorityLevelConfiguration: { name: 'p' } }),
  ],
];

// The last argument is the minimum number of rows that the tables must contain.
testValidationTables(tables, 50);
