// Table tests for the validation of specs, with one table per kind. A row has a spec, followed by a prefix of
// each expected error. A row without errors must be valid.

import { invalidIpMessage as ip, type Row, type Table, testValidationTables } from '../table-support.js';

const invalidCidrMessage = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

const ports = [{ port: 80 }];
const serviceRows: readonly Row[] = [
  [{ ports }],
  [
    { ports, type: 'NodePort', clusterIP: 'None' },
    `spec.clusterIPs[0]: Invalid value: "None": may not be set to 'None' for NodePort services`,
  ],
  [{ ports, clusterIP: '10.0.0' }, `spec.clusterIPs[0]: Invalid value: "10.0.0": ${ip}`],
  [{ ports, externalIPs: ['a'] }, `spec.externalIPs[0]: Invalid value: "a": ${ip}`],
  [{ ports, type: 'ExternalName' }, 'spec.externalName: Required value'],
  [
    { ports, type: 'ExternalName', externalName: 'a.b', clusterIP: '10.0.0.1' },
    'spec.clusterIPs: Forbidden: may not be set for ExternalName services',
  ],
  [
    { ports, type: 'ExternalName', externalName: 'a.b', ipFamilies: ['IPv4'] },
    'spec.ipFamilies: Forbidden: may not be set for ExternalName services',
  ],
  [
    { ports, type: 'ExternalName', externalName: 'a.b', ipFamilyPolicy: 'SingleStack' },
    'spec.ipFamilyPolicy: Forbidden: may not be set for ExternalName services',
  ],
  [{ ports, clusterIP: '10.0.0.1', clusterIPs: ['10.0.0.1', 'fd00::1'], ipFamilies: ['IPv4', 'IPv6'] }],
  [
    { ports, clusterIPs: ['10.0.0.1'] },
    'spec.clusterIPs: Invalid value: ["10.0.0.1"]: must be empty when `clusterIP` is not specified',
  ],
  [
    { ports, clusterIP: '10.0.0.1', clusterIPs: ['10.0.0.2'] },
    'spec.clusterIPs: Invalid value: ["10.0.0.2"]: first value must match `clusterIP`',
  ],
  [
    { ports, clusterIP: 'None', clusterIPs: ['None', 'fd00::1'] },
    `spec.clusterIPs: Invalid value: ["None","fd00::1"]: 'None' must be the first and only value`,
  ],
  [
    { ports, clusterIP: '10.0.0.1', clusterIPs: ['10.0.0.1', '10.0.0.2'] },
    'spec.clusterIPs: Invalid value: ["10.0.0.1","10.0.0.2"]: may specify no more than one IP for each IP family',
  ],
  [
    { ports, clusterIP: '10.0.0.1', ipFamilies: ['IPv6'] },
    'spec.clusterIPs[0]: Invalid value: "10.0.0.1": expected an IPv6 value as indicated by `ipFamilies[0]`',
  ],
  [{ ports, ipFamilies: ['IPv4', 'IPv4'] }, 'spec.ipFamilies[1]: Duplicate value: "IPv4"'],
  [
    { ports, sessionAffinity: 'ClientIP', sessionAffinityConfig: { clientIP: { timeoutSeconds: 0 } } },
    'spec.sessionAffinityConfig.clientIP.timeoutSeconds: Invalid value: 0: must be greater than 0 and less than 86400',
  ],
  [{ ports, sessionAffinityConfig: { clientIP: { timeoutSeconds: 1 } } }],
  [
    { ports, loadBalancerSourceRanges: ['10.0.0.0/8'] },
    "spec.LoadBalancerSourceRanges: Forbidden: may only be used when `type` is 'LoadBalancer'",
  ],
  [
    { ports, type: 'LoadBalancer', loadBalancerSourceRanges: ['x'] },
    `spec.LoadBalancerSourceRanges[0]: Invalid value: "x": ${invalidCidrMessage}`,
  ],
  [
    { ports, loadBalancerClass: 'e.com/c' },
    "spec.loadBalancerClass: Forbidden: may only be used when `type` is 'LoadBalancer'",
  ],
  [
    { ports, allocateLoadBalancerNodePorts: true },
    "spec.allocateLoadBalancerNodePorts: Forbidden: may only be used when `type` is 'LoadBalancer'",
  ],
  [
    { ports, externalTrafficPolicy: 'Local' },
    'spec.externalTrafficPolicy: Invalid value: "Local": may only be set for externally-accessible services',
  ],
  [
    { ports, type: 'NodePort', externalTrafficPolicy: 'Far' },
    'spec.externalTrafficPolicy: Unsupported value: "Far": supported values: "Cluster", "Local"',
  ],
  [
    { ports, internalTrafficPolicy: 'Far' },
    'spec.internalTrafficPolicy: Unsupported value: "Far": supported values: "Cluster", "Local"',
  ],
  [
    { ports, healthCheckNodePort: 30000 },
    "spec.healthCheckNodePort: Invalid value: 30000: may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'",
  ],
  [
    { ports: [{ port: 80, nodePort: 30080 }] },
    "spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'",
  ],
  [
    { ports, ipFamilies: ['IPv5'] },
    'spec.ipFamilies[0]: Unsupported value: "IPv5": supported values: "IPv4", "IPv6"',
  ],
  [
    { ports, ipFamilyPolicy: 'Both' },
    'spec.ipFamilyPolicy: Unsupported value: "Both": supported values: "PreferDualStack", "RequireDualStack", "SingleStack"',
  ],
];

const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i:1' }] } };
const withFailureRule = (rule: object, overrides: object = {}) => ({
  template,
  podFailurePolicy: { rules: [rule] },
  ...overrides,
});
const failureRulePath = 'spec.podFailurePolicy.rules[0]';
const withSuccessRules = (rules: object[]) => ({
  template,
  completionMode: 'Indexed',
  completions: 5,
  successPolicy: { rules },
});
const successRulePath = 'spec.successPolicy.rules[0]';
const jobRows: readonly Row[] = [
  [withFailureRule({ action: 'FailJob', onExitCodes: { operator: 'In', values: [1, 2] } })],
  [
    withFailureRule({ action: 'FailJob' }),
    `${failureRulePath}: Invalid value: specifying one of OnExitCodes and OnPodConditions is required`,
  ],
  [
    withFailureRule({
      action: 'Ignore',
      onExitCodes: { operator: 'In', values: [1] },
      onPodConditions: [{ type: 'DisruptionTarget' }],
    }),
    `${failureRulePath}: Invalid value: specifying both OnExitCodes and OnPodConditions is not supported`,
  ],
  [
    withFailureRule({ action: 'FailIndex', onExitCodes: { operator: 'In', values: [1] } }),
    `${failureRulePath}.action: Invalid value: "FailIndex": requires the backoffLimitPerIndex to be set`,
  ],
  [
    withFailureRule({ action: 'Explode', onExitCodes: { operator: 'In', values: [1] } }),
    `${failureRulePath}.action: Unsupported value: "Explode": supported values: "Count", "FailIndex", "FailJob", "Ignore"`,
  ],
  [
    withFailureRule({ action: 'FailJob', onExitCodes: { operator: 'In', values: [0] } }),
    `${failureRulePath}.onExitCodes.values[0]: Invalid value: 0: must not be 0 for the In operator`,
  ],
  [
    withFailureRule({ action: 'FailJob', onExitCodes: { operator: 'In', values: [2, 1] } }),
    `${failureRulePath}.onExitCodes.values: Invalid value: [2,1]: must be ordered`,
  ],
  [
    withFailureRule({ action: 'FailJob', onExitCodes: { operator: 'In', values: [2, 2] } }),
    `${failureRulePath}.onExitCodes.values[1]: Duplicate value: 2`,
  ],
  [
    withFailureRule({ action: 'FailJob', onExitCodes: { containerName: 'x', operator: 'In', values: [2] } }),
    `${failureRulePath}.onExitCodes.containerName: Invalid value: "x": must be one of the container or initContainer names in the pod template`,
  ],
  [
    {
      template,
      podFailurePolicy: {
        rules: Array.from({ length: 21 }, () => ({
          action: 'Count',
          onExitCodes: { operator: 'In', values: [1] },
        })),
      },
    },
    'spec.podFailurePolicy.rules: Too many: 21: must have at most 20 items',
  ],
  [withSuccessRules([{ succeededCount: 2, succeededIndexes: '0,2-4' }])],
  [
    withSuccessRules([{}]),
    `${successRulePath}: Required value: at least one of succeededCount or succeededIndexes must be specified`,
  ],
  [
    withSuccessRules([{ succeededCount: 6 }]),
    `${successRulePath}.succeededCount: Invalid value: 6: must be less than or equal to 5 (the number of specified completions)`,
  ],
  [
    withSuccessRules([{ succeededCount: 3, succeededIndexes: '0-1' }]),
    `${successRulePath}.succeededCount: Invalid value: 3: must be less than or equal to 2 (the number of indexes in the specified succeededIndexes field)`,
  ],
  [
    withSuccessRules([{ succeededIndexes: 'a' }]),
    `${successRulePath}.succeededIndexes: Invalid value: "a": error parsing succeededIndexes: cannot convert string to integer for index: "a"`,
  ],
  [
    withSuccessRules([{ succeededIndexes: '7' }]),
    `${successRulePath}.succeededIndexes: Invalid value: "7": error parsing succeededIndexes: too large index: "7"`,
  ],
  [withSuccessRules([]), 'spec.successPolicy.rules: Required value'],
];

const hpaSpec = (overrides: object) => ({
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
  maxReplicas: 3,
  ...overrides,
});
const withCpuTarget = (target: object) =>
  hpaSpec({ metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }] });
const withScaleUp = (rules: object) => hpaSpec({ behavior: { scaleUp: rules } });
const metricPath = 'spec.metrics[0]';
const hpaRows: readonly Row[] = [
  [withCpuTarget({ type: 'Utilization', averageUtilization: 50 })],
  [
    withCpuTarget({ type: 'Utilization' }),
    `${metricPath}.resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization`,
  ],
  [
    withCpuTarget({ type: 'Utilization', averageUtilization: 50, averageValue: '1' }),
    `${metricPath}.resource.target.averageValue: Forbidden: may not set both a target raw value and a target utilization`,
  ],
  [
    withCpuTarget({ type: 'AverageValue', averageValue: '0' }),
    `${metricPath}.resource.target.averageValue: Invalid value: "0": must be positive`,
  ],
  [
    hpaSpec({
      metrics: [{ type: 'Pods', pods: { metric: { name: 'm' }, target: { type: 'AverageValue' } } }],
    }),
    `${metricPath}.pods.target.averageValue: Required value: must specify a positive target averageValue`,
  ],
  [
    hpaSpec({
      metrics: [{ type: 'External', external: { metric: { name: 'm' }, target: { type: 'Value' } } }],
    }),
    `${metricPath}.external.target.averageValue: Required value: must set either a target value for metric or a per-pod target`,
  ],
  [
    withScaleUp({ policies: [] }),
    'spec.behavior.scaleUp.policies: Required value: must specify at least one Policy',
  ],
  [
    withScaleUp({ stabilizationWindowSeconds: -1 }),
    'spec.behavior.scaleUp.stabilizationWindowSeconds: Invalid value: -1: must be greater than or equal to zero',
  ],
  [
    withScaleUp({ stabilizationWindowSeconds: 3601 }),
    'spec.behavior.scaleUp.stabilizationWindowSeconds: Invalid value: 3601: must be less than or equal to 3600',
  ],
  [
    withScaleUp({ policies: [{ type: 'Pods', value: 0, periodSeconds: 1 }] }),
    'spec.behavior.scaleUp.policies[0].value: Invalid value: 0: must be greater than zero',
  ],
  [
    withScaleUp({ policies: [{ type: 'Pods', value: 1, periodSeconds: 1801 }] }),
    'spec.behavior.scaleUp.policies[0].periodSeconds: Invalid value: 1801: must be less than or equal to 1800',
  ],
];

const backend = { service: { name: 's', port: { number: 1 } } };
const ingressSpec = (pathOverrides: object, ruleOverrides: object = {}) => ({
  rules: [
    { ...ruleOverrides, http: { paths: [{ path: '/', pathType: 'Prefix', backend, ...pathOverrides }] } },
  ],
});
const pathFieldPath = 'spec.rules[0].http.paths[0].path';
const ingressRows: readonly Row[] = [
  [ingressSpec({}, { host: '*.e.com' })],
  [
    ingressSpec({}, { host: '*.*.com' }),
    `spec.rules[0].host: Invalid value: "*.*.com": a wildcard DNS-1123 subdomain must start with '*.'`,
  ],
  [
    ingressSpec({}, { host: '1.2.3.4' }),
    'spec.rules[0].host: Invalid value: "1.2.3.4": must be a DNS name, not an IP address',
  ],
  [ingressSpec({ path: 'x' }), `${pathFieldPath}: Invalid value: "x": must be an absolute path`],
  [ingressSpec({ path: '/a//b' }), `${pathFieldPath}: Invalid value: "/a//b": must not contain '//'`],
  [ingressSpec({ path: '/a/..' }), `${pathFieldPath}: Invalid value: "/a/..": cannot end with '/..'`],
  [
    ingressSpec({ pathType: 'Regex' }),
    'spec.rules[0].http.paths[0].pathType: Unsupported value: "Regex": supported values: "Exact", "ImplementationSpecific", "Prefix"',
  ],
  [
    { defaultBackend: backend, tls: [{ hosts: ['A'] }] },
    'spec.tls[0].hosts[0]: Invalid value: "A": a lowercase RFC 1123 subdomain',
  ],
];

const ingressFrom = (peer: object) => ({ podSelector: {}, ingress: [{ from: [peer] }] });
const networkPolicyRows: readonly Row[] = [
  [ingressFrom({ ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] } })],
  [
    ingressFrom({ ipBlock: { cidr: '10.0.0.0/8', except: ['11.1.0.0/16'] } }),
    'spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "11.1.0.0/16": must be a strict subset of `cidr`',
  ],
  [
    ingressFrom({ ipBlock: { cidr: '10.0.0.0/8', except: ['x'] } }),
    `spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "x": ${invalidCidrMessage}`,
  ],
  [ingressFrom({}), 'spec.ingress[0].from[0]: Required value: must specify a peer'],
];

const pvcSpec = (overrides: object) => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
  ...overrides,
});
const pvcRows: readonly Row[] = [
  [pvcSpec({})],
  [
    pvcSpec({ accessModes: ['ReadWriteOnce', 'ReadWriteOncePod'] }),
    'spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes',
  ],
  [
    pvcSpec({ accessModes: ['All'] }),
    'spec.accessModes: Unsupported value: "All": supported values: "ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"',
  ],
  [
    pvcSpec({ storageClassName: 'A' }),
    'spec.storageClassName: Invalid value: "A": a lowercase RFC 1123 subdomain',
  ],
  [pvcSpec({ resources: {} }), 'spec.resources[storage]: Required value'],
  [
    pvcSpec({ resources: { requests: { storage: '0' } } }),
    'spec.resources[storage]: Invalid value: "0": must be greater than zero',
  ],
];
const pvSpec = (overrides: object) => ({
  capacity: { storage: '1Gi' },
  accessModes: ['ReadWriteOnce'],
  hostPath: { path: '/d' },
  ...overrides,
});
const pvRows: readonly Row[] = [
  [pvSpec({})],
  [
    pvSpec({ accessModes: ['ReadWriteOncePod', 'ReadOnlyMany'] }),
    'spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes',
  ],
  [
    pvSpec({ nodeAffinity: {} }),
    'spec.nodeAffinity.required: Required value: must specify required node constraints',
  ],
  [
    pvSpec({
      nodeAffinity: {
        required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'a', operator: 'In' }] }] },
      },
    }),
    "spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].values: Required value: must be specified when `operator` is 'In' or 'NotIn'",
  ],
];

const quotaRows: readonly Row[] = [
  [{ hard: { pods: '1', 'requests.e.com/gpu': '2', 'count/jobs.batch': '3' } }],
  [
    { hard: { apples: '1' } },
    'spec.hard[apples]: Invalid value: "apples": must be a standard resource type or fully qualified',
    'spec.hard[apples]: Invalid value: "apples": must be a standard resource for quota',
  ],
  [{ hard: { pods: '-1' } }, 'spec.hard[pods]: Invalid value: "-1": must be greater than or equal to 0'],
  [
    { hard: { cpu: '1' }, scopes: ['BestEffort'] },
    'spec.scopes: Invalid value: ["BestEffort"]: unsupported scope applied to resource',
  ],
  [{ hard: { pods: '1' }, scopes: ['PriorityClass'] }],
  [
    { hard: { pods: '1' }, scopes: ['Terminating', 'NotTerminating'] },
    'spec.scopes: Invalid value: ["Terminating","NotTerminating"]: conflicting scopes',
  ],
  [
    {
      hard: { pods: '1' },
      scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In' }] },
    },
    "spec.scopeSelector.matchExpressions.values: Required value: must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
  ],
];
const limitRangeSpec = (overrides: object, type = 'Container') => ({ limits: [{ type, ...overrides }] });
const limitRangeRows: readonly Row[] = [
  [limitRangeSpec({ min: { cpu: '1' }, max: { cpu: '2' } })],
  [
    limitRangeSpec({ min: { cpu: '3' }, max: { cpu: '2' } }, 'Pod'),
    'spec.limits[0].min[cpu]: Invalid value: "3": min value 3 is greater than max value 2',
  ],
  [
    limitRangeSpec({ default: { cpu: '1' } }, 'Pod'),
    "spec.limits[0].default: Forbidden: may not be specified when `type` is 'Pod'",
  ],
  [
    limitRangeSpec({ defaultRequest: { cpu: '2' }, default: { cpu: '1' } }),
    'spec.limits[0].defaultRequest[cpu]: Invalid value: "2": default request value 2 is greater than default limit value 1',
  ],
  [
    limitRangeSpec({ maxLimitRequestRatio: { cpu: '500m' } }),
    'spec.limits[0].maxLimitRequestRatio[cpu]: Invalid value: "500m": ratio 500m is less than 1',
  ],
  [
    limitRangeSpec({}, 'PersistentVolumeClaim'),
    'spec.limits[0].limits: Required value: either minimum or maximum storage value is required, but neither was provided',
  ],
  [{ limits: [{ type: 'Pod' }, { type: 'Pod' }] }, 'spec.limits[1].type: Duplicate value: "Pod"'],
];

const objectWithSpec = (fields: object) => ({ metadata: { name: 'x' }, spec: fields });
const tables: readonly Table[] = [
  ['services', serviceRows, objectWithSpec],
  ['jobs', jobRows, objectWithSpec],
  ['hpa', hpaRows, objectWithSpec],
  ['ingresses', ingressRows, objectWithSpec],
  ['netpol', networkPolicyRows, objectWithSpec],
  ['pvc', pvcRows, objectWithSpec],
  ['pv', pvRows, objectWithSpec],
  ['quota', quotaRows, objectWithSpec],
  ['limits', limitRangeRows, objectWithSpec],
];

// The last argument is the minimum number of rows that the tables must contain.
testValidationTables(tables, 60);
