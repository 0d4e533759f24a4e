// Table test of validation for many built-in kinds.

import t from 'tap';
import { findResourceByName } from '../../src/index.js';
import { validationErrors } from '../support.js';
import {
  crdSpec,
  crdVersion,
  encodedCsr,
  ingressSpecWith,
  jobPodTemplate,
  scaleTarget,
  selector,
  storageRequest,
  template,
  volumeSpec,
  webhook,
} from './valid-fragments.js';

/** Each case has a resource name, the fields of an object named "x", and all expected errors. */
const cases: readonly (readonly [kind: string, body: Record<string, unknown>, wrong: readonly string[]])[] = [
  ['sts', { spec: { selector, template, serviceName: 's' } }, []],
  // A container may mount a volume that only `volumeClaimTemplates` defines.
  [
    'sts',
    {
      spec: {
        selector,
        serviceName: 's',
        template: {
          ...template,
          spec: {
            containers: [{ name: 'c', image: 'i', volumeMounts: [{ name: 'data', mountPath: '/d' }] }],
          },
        },
        volumeClaimTemplates: [
          { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], ...storageRequest } },
        ],
      },
    },
    [],
  ],
  [
    'sts',
    { spec: { selector, template, podManagementPolicy: 'No', replicas: -1 } },
    [
      `spec.podManagementPolicy: Invalid value: "No": must be 'OrderedReady' or 'Parallel'`,
      'spec.replicas: Invalid value: -1: must be greater than or equal to 0',
    ],
  ],
  [
    'sts',
    { spec: { selector: {}, template } },
    ['spec.selector: Invalid value: {}: empty selector is invalid for statefulset'],
  ],
  [
    'sts',
    {},
    [
      'spec.template.metadata.labels: Invalid value: null: `selector` does not match template `labels`',
      'spec.selector: Required value',
      'spec.template.spec.containers: Required value',
    ],
  ],
  ['ds', { spec: { selector, template } }, []],
  [
    'ds',
    { spec: { selector, template: jobPodTemplate } },
    [
      'spec.template.metadata.labels: Invalid value: null: `selector` does not match template `labels`',
      'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"',
    ],
  ],
  [
    'ds',
    { spec: { selector, template, updateStrategy: { rollingUpdate: { maxUnavailable: 0 } } } },
    ['spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is 0'],
  ],
  [
    'ds',
    { spec: { selector, template, updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } } },
    [
      'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable is non-zero',
    ],
  ],
  ['rc', { spec: { template } }, []],
  ['rc', { spec: {} }, ['spec.template: Required value', 'spec.selector: Required value']],
  [
    'rc',
    { spec: { selector: { a: 'c' }, template } },
    ['spec.template.metadata.labels: Invalid value: {"a":"b"}: `selector` does not match template `labels`'],
  ],
  ['job', { spec: { template: jobPodTemplate } }, []],
  [
    'job',
    { spec: { template } },
    ['spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"'],
  ],
  [
    'job',
    { spec: { template: jobPodTemplate, completionMode: 'Indexed', parallelism: 2 } },
    ['spec.completions: Required value: when completion mode is Indexed'],
  ],
  [
    'job',
    { spec: { template: jobPodTemplate, backoffLimit: -1, ttlSecondsAfterFinished: -2 } },
    [
      'spec.backoffLimit: Invalid value: -1: must be greater than or equal to 0',
      'spec.ttlSecondsAfterFinished: Invalid value: -2: must be greater than or equal to 0',
    ],
  ],
  [
    'job',
    {},
    [
      'spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"',
      'spec.template.spec.containers: Required value',
    ],
  ],
  [
    'cj',
    { spec: { schedule: '*/5 1-3,5 * jan mon-fri', jobTemplate: { spec: { template: jobPodTemplate } } } },
    [],
  ],
  [
    'cj',
    {
      spec: {
        schedule: '@hourly',
        timeZone: 'Europe/Berlin',
        jobTemplate: { spec: { template: jobPodTemplate } },
      },
    },
    [],
  ],
  [
    'cj',
    {
      spec: {
        schedule: '61 * * * *',
        timeZone: 'Nowhere/X',
        jobTemplate: { spec: { template: jobPodTemplate } },
      },
    },
    [
      'spec.schedule: Invalid value: "61 * * * *": end of range (61) above maximum (59): 61',
      'spec.timeZone: Invalid value: "Nowhere/X": unknown time zone Nowhere/X',
    ],
  ],
  [
    'cj',
    {
      spec: {
        schedule: '* * *',
        concurrencyPolicy: 'X',
        jobTemplate: { spec: { template: jobPodTemplate } },
      },
    },
    [
      'spec.concurrencyPolicy: Unsupported value: "X": supported values: "Allow", "Forbid", "Replace"',
      'spec.schedule: Invalid value: "* * *": expected exactly 5 fields, found 3: [* * *]',
    ],
  ],
  [
    'cj',
    {
      metadata: { name: 'a'.repeat(53) },
      spec: { schedule: '@daily', jobTemplate: { spec: { template: jobPodTemplate } } },
    },
    [`metadata.name: Invalid value: "${'a'.repeat(53)}": must be no more than 52 characters`],
  ],
  ['hpa', { spec: { scaleTargetRef: scaleTarget, maxReplicas: 2 } }, []],
  [
    'hpa',
    { spec: { maxReplicas: 0 } },
    [
      'spec.scaleTargetRef.kind: Required value',
      'spec.scaleTargetRef.name: Required value',
      'spec.scaleTargetRef.apiVersion: Invalid value: "": apiVersion must specify API group',
      'spec.maxReplicas: Invalid value: 0: must be greater than 0',
      'spec.maxReplicas: Invalid value: 0: must be greater than or equal to `minReplicas`',
    ],
  ],
  [
    'hpa',
    { spec: { scaleTargetRef: scaleTarget, maxReplicas: 2, metrics: [{ type: 'Pods' }] } },
    ['spec.metrics[0].pods: Required value: must populate information for the given metric source'],
  ],
  [
    'hpa',
    {
      spec: {
        scaleTargetRef: scaleTarget,
        maxReplicas: 2,
        behavior: { scaleDown: { policies: [{ type: 'X', value: 0, periodSeconds: 1801 }] } },
      },
    },
    [
      'spec.behavior.scaleDown.policies[0].type: Unsupported value: "X": supported values: "Percent", "Pods"',
      'spec.behavior.scaleDown.policies[0].value: Invalid value: 0: must be greater than zero',
      'spec.behavior.scaleDown.policies[0].periodSeconds: Invalid value: 1801: must be less than or equal to 1800',
    ],
  ],
  [
    'job',
    {
      spec: {
        template: { spec: { ...jobPodTemplate.spec, restartPolicy: 'OnFailure' } },
        podFailurePolicy: { rules: [] },
        maxFailedIndexes: 1,
      },
    },
    [
      'spec.backoffLimitPerIndex: Required value: when maxFailedIndexes is specified',
      'spec.maxFailedIndexes: Invalid value: 1: requires indexed completion mode',
      'spec.template.spec.restartPolicy: Invalid value: "OnFailure": only "Never" is supported when podFailurePolicy is specified',
    ],
  ],
  [
    'ds',
    { spec: { template: { ...template, spec: { ...template.spec, activeDeadlineSeconds: 1 } } } },
    [
      'spec.template.metadata.labels: Invalid value: {"a":"b"}: `selector` does not match template `labels`',
      'spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in DaemonSet is not Supported',
    ],
  ],
  ['pdb', { spec: { minAvailable: '50%', selector } }, []],
  [
    'pdb',
    { spec: { minAvailable: 1, maxUnavailable: 1 } },
    [
      'spec: Invalid value: {"MinAvailable":1,"Selector":null,"MaxUnavailable":1,"UnhealthyPodEvictionPolicy":null}: minAvailable and maxUnavailable cannot be both set',
    ],
  ],
  [
    'pdb',
    { spec: { minAvailable: -1, unhealthyPodEvictionPolicy: 'X' } },
    [
      'spec.unhealthyPodEvictionPolicy: Unsupported value: "X": supported values: "AlwaysAllow", "IfHealthyBudget"',
      'spec.minAvailable: Invalid value: -1: must be greater than or equal to 0',
    ],
  ],
  ['pv', { spec: volumeSpec }, []],
  [
    'pv',
    { spec: { ...volumeSpec, nfs: { server: 's', path: '/' } } },
    ['spec.nfs: Forbidden: may not specify more than 1 volume type'],
  ],
  [
    'pv',
    { spec: { accessModes: ['X'], persistentVolumeReclaimPolicy: 'Y' } },
    [
      'spec.accessModes: Unsupported value: "X": supported values: "ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"',
      'spec.capacity: Required value',
      'spec.capacity: Unsupported value: null: supported values: "storage"',
      'spec.persistentVolumeReclaimPolicy: Unsupported value: "Y": supported values: "Delete", "Recycle", "Retain"',
      'spec: Required value: must specify a volume type',
    ],
  ],
  [
    'pv',
    { spec: { ...volumeSpec, hostPath: undefined, local: { path: '/d' } } },
    ['spec.nodeAffinity: Required value: Local volume requires node affinity'],
  ],
  ['pvc', { spec: { accessModes: ['ReadWriteOnce'], ...storageRequest } }, []],
  [
    'pvc',
    { spec: {} },
    [
      'spec.accessModes: Required value: at least 1 access mode is required',
      'spec.resources[storage]: Required value',
    ],
  ],
  ['sc', { provisioner: 'p' }, []],
  [
    'sc',
    { volumeBindingMode: 'X' },
    [
      'provisioner: Required value',
      'volumeBindingMode: Unsupported value: "X": supported values: "Immediate", "WaitForFirstConsumer"',
    ],
  ],
  [
    'volumeattachments',
    { spec: { attacher: 'a', nodeName: 'n', source: {} } },
    ['spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName'],
  ],
  [
    'csidrivers',
    { spec: { fsGroupPolicy: 'X' } },
    [
      'spec.fsGroupPolicy: Unsupported value: "X": supported values: "File", "None", "ReadWriteOnceWithFSType"',
    ],
  ],
  ['csinodes', { spec: { drivers: [{ name: 'a' }] } }, ['spec.drivers[0].nodeID: Required value']],
  ['ing', { spec: ingressSpecWith({}) }, []],
  ['ing', { spec: {} }, ['spec: Invalid value: null: either `defaultBackend` or `rules` must be specified']],
  [
    'ing',
    { spec: ingressSpecWith({ pathType: undefined, path: 'x' }) },
    ['spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified'],
  ],
  [
    'ing',
    { spec: ingressSpecWith({ backend: { service: { name: 's', port: {} } } }) },
    ['spec.rules[0].http.paths[0].backend: Required value: port name or number is required'],
  ],
  [
    'ing',
    { spec: { rules: [{ host: '1.2.3.4' }] } },
    ['spec.rules[0].host: Invalid value: "1.2.3.4": must be a DNS name, not an IP address'],
  ],
  ['netpol', { spec: {} }, []],
  [
    'netpol',
    { spec: { policyTypes: ['X'], ingress: [{ from: [{}, { ipBlock: { cidr: '1.2.3' } }] }] } },
    [
      'spec.policyTypes[0]: Unsupported value: "X": supported values: "Ingress", "Egress"',
      'spec.ingress[0].from[0]: Required value: must specify a peer',
      'spec.ingress[0].from[1].ipBlock.cidr: Invalid value: "1.2.3": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
    ],
  ],
  [
    'netpol',
    { spec: { ingress: [{ ports: [{ port: 10, endPort: 9 }, { protocol: 'X' }] }] } },
    [
      'spec.ingress[0].ports[1].protocol: Unsupported value: "X": supported values: "TCP", "UDP", "SCTP"',
      'spec.ingress[0].ports[0].endPort: Invalid value: 10: must be greater than or equal to `port`',
    ],
  ],
  [
    'ip',
    { spec: { parentRef: { resource: 'services', name: 'x' } } },
    ['metadata.name: Invalid value: "x": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'],
  ],
  [
    'servicecidrs',
    { spec: { cidrs: ['10.0.0.0'] } },
    [
      'spec.cidrs[0]: Invalid value: "10.0.0.0": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
    ],
  ],
  ['pc', { value: 1 }, []],
  [
    'pc',
    { value: 2_000_000_000, preemptionPolicy: 'X' },
    [
      'preemptionPolicy: Unsupported value: "X": supported values: "PreemptLowerPriority", "Never"',
      'value: Forbidden: maximum allowed value of a user defined priority is 1000000000',
    ],
  ],
  ['runtimeclasses', { handler: 'a.b' }, ['handler: Invalid value: "a.b": must not contain dots']],
  ['quota', { spec: { scopes: ['X'] } }, ['spec.scopes: Invalid value: ["X"]: unsupported scope']],
  ['csr', { spec: { request: encodedCsr, signerName: 'e.com/s', usages: ['client auth'] } }, []],
  [
    'csr',
    { spec: { request: 'AAAA', signerName: 'x', usages: ['x'] } },
    [
      `spec.usages[0]: Unsupported value: "x": supported values: "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign", "data encipherment", "decipher only", "digital signature", "email protection", "encipher only", "ipsec end system", "ipsec tunnel", "ipsec user", "key agreement", "key encipherment", "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime", "server auth", "signing", "timestamping"`,
      'spec.request: Invalid value: "AAAA": PEM block type must be CERTIFICATE REQUEST',
      'spec.signerName: Invalid value: "x": must be a fully qualified domain and path of the form \'example.com/signer-name\'',
    ],
  ],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, []],
  [
    'mutatingwebhookconfigurations',
    {
      webhooks: [
        {
          ...webhook,
          name: 'a.b',
          sideEffects: 'Some',
          timeoutSeconds: 31,
          clientConfig: {},
          reinvocationPolicy: 'X',
        },
      ],
    },
    [
      'webhooks[0].reinvocationPolicy: Unsupported value: "X": supported values: "IfNeeded", "Never"',
      'webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", "NoneOnDryRun"',
      'webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds',
      'webhooks[0].name: Invalid value: "a.b": should be a domain with at least three segments separated by dots',
      'webhooks[0].clientConfig: Required value: exactly one of url or service is required',
    ],
  ],
  [
    'validatingadmissionpolicybindings',
    { spec: { policyName: 'p' } },
    ['spec.validationActions: Required value: at least one validation action is required'],
  ],
  [
    'validatingadmissionpolicies',
    { spec: { validations: [{}] } },
    [
      'spec.matchConstraints: Required value',
      'spec.validations[0].expression: Required value: expression is not specified',
    ],
  ],
  ['crd', { metadata: { name: 'xs.e.com' }, spec: crdSpec }, []],
  [
    'crd',
    {
      metadata: { name: 'y' },
      spec: { ...crdSpec, versions: [{ ...crdVersion, storage: false, schema: undefined }] },
    },
    [
      'metadata.name: Invalid value: "y": must be spec.names.plural+"."+spec.group',
      'spec.versions[0].schema.openAPIV3Schema: Required value',
      'status.storedVersions: Invalid value: null: must have at least one stored version',
      'spec.versions: Invalid value: [{"Name":"v1","Served":true,"Storage":false,"Deprecated":false,"DeprecationWarning":null,' +
        '"Schema":null,"Subresources":null,"AdditionalPrinterColumns":null,"SelectableFields":null}]: ' +
        'must have exactly one version marked as storage version',
    ],
  ],
  [
    'apiservices',
    {
      metadata: { name: 'v1.e.com' },
      spec: { group: 'e.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 },
    },
    [],
  ],
  [
    'apiservices',
    { spec: { group: 'e.com', version: 'v1', groupPriorityMinimum: 0, versionPriority: 1001 } },
    [
      'spec.groupPriorityMinimum: Invalid value: 0: must be positive and less than 20000',
      'spec.versionPriority: Invalid value: 1001: must be positive and less than 1000',
      'metadata.name: Invalid value: "x": must be `spec.version+"."+spec.group`: "v1.e.com"',
    ],
  ],
  [
    'flowschemas',
    { spec: { matchingPrecedence: -1, priorityLevelConfiguration: {} } },
    [
      'spec.matchingPrecedence: Invalid value: -1: must be a positive value',
      'spec.priorityLevelConfiguration.name: Required value: must reference a priority level',
    ],
  ],
  [
    'prioritylevelconfigurations',
    { spec: { type: 'Limited' } },
    ['spec.limited: Required value: must not be empty when type is Limited'],
  ],
  [
    'prioritylevelconfigurations',
    { spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue' } } } },
    [
      'spec.limited.limitResponse.queuing: Required value: must not be empty if limited.limitResponse.type is Limited',
    ],
  ],
  [
    'events.events.k8s.io',
    { metadata: { name: 'x', namespace: 'default' }, regarding: {} },
    [
      'eventTime: Required value',

      'type: Invalid value: "": has invalid value: ',
    ],
  ],
];

const kindOf = (resourceName: string) => {
  const kind = findResourceByName(resourceName);
  if (kind === undefined) throw new Error(`no kind ${resourceName}`);
  return kind;
};

t.test('objects of each kind get the expected validation errors', async (t) => {
  for (const [resourceName, body, expectedErrors] of cases) {
    const errors = validationErrors(kindOf(resourceName), { metadata: { name: 'x' }, ...body });
    t.strictSame(
      errors.sort(),
      [...expectedErrors].sort(),
      `${resourceName} ${JSON.stringify(body).slice(0, 100)}`,
    );
  }
});
