// Table tests for pod validation. A row has the pod spec or container fields to set, followed by a prefix of
// each expected error. A row without errors must be valid.

import { podWith } from '../support.js';
import { invalidIpMessage as ip, type Row, testValidationTables } from '../table-support.js';

const rangeMessage = (min: number, max: number) => `must be between ${min} and ${max}, inclusive`;
const idRangeMessage = rangeMessage(0, 2_147_483_647);
const modeRangeMessage = 'must be a number between 0 and 0777 (octal), both inclusive';
const requiredTermsField = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferredTermsField = 'preferredDuringSchedulingIgnoredDuringExecution';
const withNodeAffinity = (...matchExpressions: object[]) => ({
  affinity: { nodeAffinity: { [requiredTermsField]: { nodeSelectorTerms: [{ matchExpressions }] } } },
});
const nodeTermPath = `spec.affinity.nodeAffinity.${requiredTermsField}.nodeSelectorTerms[0]`;
const withPodAffinity = (term: object) => ({ affinity: { podAffinity: { [requiredTermsField]: [term] } } });
const podAffinityPath = `spec.affinity.podAffinity.${requiredTermsField}[0]`;
const withSpreadConstraint = (overrides: object) => ({
  topologySpreadConstraints: [
    { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', ...overrides },
  ],
});
const spreadPath = 'spec.topologySpreadConstraints[0]';
const withVolumeSource = (source: object) => ({
  serviceAccountName: 'a',
  volumes: [{ name: 'v', ...source }],
});
const volumePath = 'spec.volumes[0]';

const podSpecRows: readonly Row[] = [
  [withNodeAffinity({ key: 'a', operator: 'In', values: ['b'] })],
  [
    withNodeAffinity({ key: 'a', operator: 'In' }),
    `${nodeTermPath}.matchExpressions[0].values: Required value: must be specified when \`operator\` is 'In' or 'NotIn'`,
  ],
  [
    withNodeAffinity({ key: 'a', operator: 'Exists', values: ['b'] }),
    `${nodeTermPath}.matchExpressions[0].values: Forbidden: may not be specified when \`operator\` is 'Exists' or 'DoesNotExist'`,
  ],
  [
    withNodeAffinity({ key: 'a', operator: 'Gt', values: ['1', '2'] }),
    `${nodeTermPath}.matchExpressions[0].values: Required value: must be specified single value when \`operator\` is 'Lt' or 'Gt'`,
  ],
  [
    withNodeAffinity({ key: 'a', operator: 'Near' }),
    `${nodeTermPath}.matchExpressions[0].operator: Invalid value: "Near": not a valid selector operator`,
  ],
  [
    { affinity: { nodeAffinity: { [requiredTermsField]: { nodeSelectorTerms: [] } } } },
    `spec.affinity.nodeAffinity.${requiredTermsField}.nodeSelectorTerms: Required value: must have at least one node selector term`,
  ],
  [
    {
      affinity: {
        nodeAffinity: {
          [requiredTermsField]: {
            nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.uid', operator: 'In', values: ['x'] }] }],
          },
        },
      },
    },
    `${nodeTermPath}.matchFields[0].key: Invalid value: "metadata.uid": not a valid field selector key`,
  ],
  [
    {
      affinity: {
        nodeAffinity: {
          [requiredTermsField]: {
            nodeSelectorTerms: [
              { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a', 'b'] }] },
            ],
          },
        },
      },
    },
    `${nodeTermPath}.matchFields[0].values: Required value: must be only one value when \`operator\` is 'In' or 'NotIn' for node field selector`,
  ],
  [
    { affinity: { nodeAffinity: { [preferredTermsField]: [{ weight: 101, preference: {} }] } } },
    `spec.affinity.nodeAffinity.${preferredTermsField}[0].weight: Invalid value: 101: must be in the range 1-100`,
  ],
  [withPodAffinity({ topologyKey: 'zone', labelSelector: { matchLabels: { a: 'b' } } })],
  [
    withPodAffinity({ topologyKey: 'a/b/c' }),
    `${podAffinityPath}.topologyKey: Invalid value: "a/b/c": a qualified name must`,
  ],
  [
    withPodAffinity({ topologyKey: '' }),
    `${podAffinityPath}.topologyKey: Required value: can not be empty`,
    `${podAffinityPath}.topologyKey: Invalid value: "": name part must be non-empty`,
    `${podAffinityPath}.topologyKey: Invalid value: "": name part must consist`,
  ],
  [
    withPodAffinity({ topologyKey: 'z', namespaces: ['A'] }),
    `${podAffinityPath}.namespace: Invalid value: "A": a lowercase RFC 1123 label`,
  ],
  [
    withPodAffinity({
      topologyKey: 'z',
      labelSelector: { matchExpressions: [{ key: 'a', operator: 'In' }] },
    }),
    `${podAffinityPath}.labelSelector.matchExpressions[0].values: Required value: must be specified when \`operator\` is 'In' or 'NotIn'`,
  ],
  [
    {
      affinity: {
        podAntiAffinity: { [preferredTermsField]: [{ weight: 0, podAffinityTerm: { topologyKey: 'z' } }] },
      },
    },
    `spec.affinity.podAntiAffinity.${preferredTermsField}[0].weight: Invalid value: 0: must be in the range 1-100`,
  ],
  [withSpreadConstraint({ labelSelector: {} })],
  [
    withSpreadConstraint({ maxSkew: 0 }),
    `${spreadPath}.maxSkew: Invalid value: 0: must be greater than zero`,
  ],
  [withSpreadConstraint({ topologyKey: '' }), `${spreadPath}.topologyKey: Required value: can not be empty`],
  [
    withSpreadConstraint({ whenUnsatisfiable: 'Never' }),
    `${spreadPath}.whenUnsatisfiable: Unsupported value: "Never": supported values: "DoNotSchedule", "ScheduleAnyway"`,
  ],
  [
    withSpreadConstraint({ minDomains: 0 }),
    `${spreadPath}.minDomains: Invalid value: 0: must be greater than zero`,
  ],
  [
    withSpreadConstraint({ minDomains: 2, whenUnsatisfiable: 'ScheduleAnyway' }),
    `${spreadPath}.minDomains: Invalid value: 2: can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ScheduleAnyway`,
  ],
  [
    withSpreadConstraint({ nodeTaintsPolicy: 'No' }),
    `${spreadPath}.nodeTaintsPolicy: Unsupported value: "No": supported values: "Honor", "Ignore"`,
  ],
  [
    withSpreadConstraint({ matchLabelKeys: ['a'] }),
    `${spreadPath}.matchLabelKeys: Forbidden: must not be specified when labelSelector is not set`,
  ],
  [
    {
      topologySpreadConstraints: [1, 2].map((maxSkew) => ({
        maxSkew,
        topologyKey: 'z',
        whenUnsatisfiable: 'DoNotSchedule',
      })),
    },
    'spec.topologySpreadConstraints[0].{topologyKey, whenUnsatisfiable}: Duplicate value: "{z, DoNotSchedule}"',
  ],
  [
    { securityContext: { runAsUser: -1, fsGroup: 2 ** 31, supplementalGroups: [-2] } },
    `spec.securityContext.fsGroup: Invalid value: 2147483648: ${idRangeMessage}`,
    `spec.securityContext.runAsUser: Invalid value: -1: ${idRangeMessage}`,
    `spec.securityContext.supplementalGroups[0]: Invalid value: -2: ${idRangeMessage}`,
  ],
  [
    { securityContext: { sysctls: [{ name: 'A', value: '' }] } },
    'spec.securityContext.sysctls[0].name: Invalid value: "A": must have at most 253 characters and match regex ^',
  ],
  [
    {
      securityContext: {
        sysctls: [
          { name: 'a', value: '' },
          { name: 'a', value: '' },
        ],
      },
    },
    'spec.securityContext.sysctls[1].name: Duplicate value: "a"',
  ],
  [
    { securityContext: { fsGroupChangePolicy: 'Maybe' } },
    'spec.securityContext.fsGroupChangePolicy: Unsupported value: "Maybe": supported values: "Always", "OnRootMismatch"',
  ],
  [
    { securityContext: { seccompProfile: { type: 'Localhost' } } },
    'spec.securityContext.seccompProfile.localhostProfile: Required value: must be set when seccomp type is Localhost',
  ],
  [
    { securityContext: { seccompProfile: { type: 'Unconfined', localhostProfile: 'x' } } },
    'spec.securityContext.seccompProfile.localhostProfile: Invalid value: {"Type":"Unconfined","LocalhostProfile":"x"}: can only be set when seccomp type is Localhost',
  ],
  [
    { securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: '/x' } } },
    'spec.securityContext.seccompProfile.localhostProfile: Invalid value: "/x": must be a relative path',
  ],
  [
    { securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: '../x' } } },
    `spec.securityContext.seccompProfile.localhostProfile: Invalid value: "../x": must not contain '..'`,
  ],
  [
    { shareProcessNamespace: true, hostPID: true },
    'spec.securityContext.shareProcessNamespace: Invalid value: true: ShareProcessNamespace and HostPID cannot both be enabled',
  ],
  [
    { dnsPolicy: 'None' },
    'spec.dnsConfig: Required value: must provide `dnsConfig` when `dnsPolicy` is None',
  ],
  [
    { dnsPolicy: 'None', dnsConfig: {} },
    'spec.dnsConfig.nameservers: Required value: must provide at least one DNS nameserver when `dnsPolicy` is None',
  ],
  [{ dnsConfig: { nameservers: ['x'] } }, `spec.dnsConfig.nameservers[0]: Invalid value: "x": ${ip}`],
  [
    { dnsConfig: { nameservers: ['1.1.1.1', '1.1.1.2', '1.1.1.3', '1.1.1.4'] } },
    'spec.dnsConfig.nameservers: Invalid value: ["1.1.1.1","1.1.1.2","1.1.1.3","1.1.1.4"]: must not have more than 3 nameservers',
  ],
  [
    { dnsConfig: { searches: ['A.b'] } },
    'spec.dnsConfig.searches[0]: Invalid value: "A.b": a lowercase RFC 1123 subdomain',
  ],
  [{ dnsConfig: { options: [{}] } }, 'spec.dnsConfig.options[0]: Required value: must not be empty'],
  [
    { hostAliases: [{ ip: 'here', hostnames: ['A'] }] },
    `spec.hostAliases[0].ip: Invalid value: "here": ${ip}`,
    'spec.hostAliases[0].hostnames[0]: Invalid value: "A": a lowercase RFC 1123 subdomain',
  ],
  [
    { readinessGates: [{ conditionType: 'a b' }] },
    'spec.readinessGates[0].conditionType: Invalid value: "a b": name part must consist',
  ],
  [{ schedulingGates: [{ name: 'a' }, { name: 'a' }] }, 'spec.schedulingGates[1]: Duplicate value: "a"'],
  [
    { schedulingGates: [{ name: 'a' }], nodeName: 'n' },
    'spec.nodeName: Forbidden: cannot be set until all schedulingGates have been cleared',
  ],
  [{ os: { name: 'beos' } }, 'spec.os: Unsupported value: "beos": supported values: "linux", "windows"'],
  [{ priorityClassName: 'A' }, 'spec.priorityClassName: Invalid value: "A": a lowercase RFC 1123 subdomain'],
  [{ runtimeClassName: 'A' }, 'spec.runtimeClassName: Invalid value: "A": a lowercase RFC 1123 subdomain'],
  [
    { preemptionPolicy: 'Ask' },
    'spec.preemptionPolicy: Unsupported value: "Ask": supported values: "PreemptLowerPriority", "Never"',
  ],
  [
    { ephemeralContainers: [{ name: 'd', image: 'i' }] },
    'spec.ephemeralContainers: Forbidden: cannot be set on create',
  ],
  [
    withVolumeSource({ emptyDir: { sizeLimit: '-1' } }),
    `${volumePath}.emptyDir.sizeLimit: Forbidden: SizeLimit field must be a valid resource quantity`,
  ],
  [withVolumeSource({ hostPath: {} }), `${volumePath}.hostPath.path: Required value`],
  [
    withVolumeSource({ hostPath: { path: '/a/../b' } }),
    `${volumePath}.hostPath.path: Invalid value: "/a/../b": must not contain '..'`,
  ],
  [
    withVolumeSource({ hostPath: { path: '/a', type: 'Pipe' } }),
    `${volumePath}.hostPath.type: Unsupported value: "Pipe": supported values: "", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"`,
  ],
  [
    withVolumeSource({ nfs: { server: 's', path: 'x' } }),
    `${volumePath}.nfs.path: Invalid value: "x": must be an absolute path`,
  ],
  [withVolumeSource({ nfs: { path: '/x' } }), `${volumePath}.nfs.server: Required value`],
  [
    withVolumeSource({ persistentVolumeClaim: {} }),
    `${volumePath}.persistentVolumeClaim.claimName: Required value`,
  ],
  [
    withVolumeSource({ csi: {} }),
    `${volumePath}.csi.driver: Required value`,
    `${volumePath}.csi.driver: Invalid value`,
  ],
  [withVolumeSource({ gitRepo: {} }), `${volumePath}.gitRepo.repository: Required value`],
  [withVolumeSource({ ephemeral: {} }), `${volumePath}.ephemeral.volumeClaimTemplate: Required value`],
  [
    withVolumeSource({
      ephemeral: {
        volumeClaimTemplate: {
          spec: {
            accessModes: ['ReadWriteOnce'],
            resources: { requests: { storage: '1' } },
            selector: { matchExpressions: [{ key: 'a', operator: 'Near' }] },
          },
        },
      },
    }),
    `${volumePath}.ephemeral.volumeClaimTemplate.spec.selector.matchExpressions[0].operator: Invalid value: "Near": not a valid selector operator`,
  ],
  [withVolumeSource({ iscsi: { lun: 1, targetPortal: 'p' } }), `${volumePath}.iscsi.iqn: Required value`],
  [withVolumeSource({ secret: {} }), `${volumePath}.secret.secretName: Required value`],
  [
    withVolumeSource({ secret: { secretName: 's', defaultMode: 512 } }),
    `${volumePath}.secret.defaultMode: Invalid value: 512: ${modeRangeMessage}`,
  ],
  [
    withVolumeSource({ secret: { secretName: 's', items: [{ key: 'k', path: '/p' }] } }),
    `${volumePath}.secret.items[0].path: Invalid value: "/p": must be a relative path`,
  ],
  [
    withVolumeSource({ configMap: { name: 'c', items: [{ key: 'k', path: 'a/../b', mode: -1 }] } }),
    `${volumePath}.configMap.items[0].path: Invalid value: "a/../b": must not contain '..'`,
    `${volumePath}.configMap.items[0].mode: Invalid value: -1: ${modeRangeMessage}`,
  ],
  [
    withVolumeSource({ configMap: { name: 'c', items: [{ key: 'k', path: '..b' }] } }),
    `${volumePath}.configMap.items[0].path: Invalid value: "..b": must not start with '..'`,
  ],
  [
    withVolumeSource({ configMap: { name: 'c', items: [{ path: 'p' }] } }),
    `${volumePath}.configMap.items[0].key: Required value`,
  ],
  [
    withVolumeSource({ downwardAPI: { items: [{ path: 'p' }] } }),
    `${volumePath}.downwardAPI: Required value: one of fieldRef and resourceFieldRef is required`,
  ],
  [
    withVolumeSource({ projected: { sources: [{ secret: { name: 's' }, configMap: { name: 'c' } }] } }),
    `${volumePath}.projected.sources[0]: Forbidden: may not specify more than 1 volume type`,
  ],
  [
    withVolumeSource({
      projected: { sources: [{ serviceAccountToken: { path: 't', expirationSeconds: 5 } }] },
    }),
    `${volumePath}.projected.sources[0].serviceAccountToken.expirationSeconds: Invalid value: 5: may not specify a duration less than 10 minutes`,
  ],
  [
    withVolumeSource({
      projected: { sources: [{ serviceAccountToken: { path: 't', expirationSeconds: 2 ** 33 } }] },
    }),
    `${volumePath}.projected.sources[0].serviceAccountToken.expirationSeconds: Invalid value: 8589934592: may not specify a duration larger than 2^32 seconds`,
  ],
  [
    withVolumeSource({ emptyDir: {}, secret: { secretName: 's' } }),
    `${volumePath}.secret: Forbidden: may not specify more than 1 volume type`,
  ],
];

const containerPath = 'spec.containers[0]';
const withLimits = (amounts: object) => ({ resources: { limits: amounts } });
const withLivenessProbe = (overrides: object) => ({
  livenessProbe: { tcpSocket: { port: 1 }, ...overrides },
});
const containerRows: readonly Row[] = [
  [withLimits({ cpu: '1', 'example.com/gpu': '2', 'hugepages-2Mi': '4Mi' })],
  [
    withLimits({ gpu: '1' }),
    `${containerPath}.resources.limits[gpu]: Invalid value: "gpu": must be a standard resource type or fully qualified`,
    `${containerPath}.resources.limits[gpu]: Invalid value: "gpu": must be a standard resource for containers`,
    `${containerPath}.resources.requests[gpu]: Invalid value: "gpu": must be a standard resource type or fully qualified`,
    `${containerPath}.resources.requests[gpu]: Invalid value: "gpu": must be a standard resource for containers`,
  ],
  [
    { resources: { requests: { cpu: '2' }, limits: { cpu: '1' } } },
    `${containerPath}.resources.requests: Invalid value: "2": must be less than or equal to cpu limit of 1`,
  ],
  [
    { resources: { requests: { memory: '-1' } } },
    `${containerPath}.resources.requests[memory]: Invalid value: "-1": must be greater than or equal to 0`,
  ],
  [
    { resources: { requests: { 'e.com/gpu': '1' } } },
    `${containerPath}.resources.limits: Required value: Limit must be set for non overcommitable resources`,
  ],
  [
    { resources: { requests: { 'e.com/gpu': '1' }, limits: { 'e.com/gpu': '2' } } },
    `${containerPath}.resources.requests: Invalid value: "1": must be equal to e.com/gpu limit of 2`,
  ],
  [
    { resources: { requests: { 'e.com/gpu': '500m' }, limits: { 'e.com/gpu': '500m' } } },
    `${containerPath}.resources.limits[e.com/gpu]: Invalid value: "500m": must be an integer`,
    `${containerPath}.resources.requests[e.com/gpu]: Invalid value: "500m": must be an integer`,
  ],
  [
    withLimits({ 'hugepages-2Mi': '4Mi' }),
    `${containerPath}.resources: Forbidden: HugePages require cpu or memory`,
  ],
  [
    { securityContext: { runAsUser: -1 } },
    `${containerPath}.securityContext.runAsUser: Invalid value: -1: ${idRangeMessage}`,
  ],
  [
    { securityContext: { procMount: 'Half' } },
    `${containerPath}.securityContext.procMount: Unsupported value: "Half": supported values: "Default", "Unmasked"`,
  ],
  [
    { securityContext: { procMount: 'Unmasked' } },
    `${containerPath}.securityContext.procMount: Invalid value: "Unmasked": \`hostUsers\` must be false to use \`Unmasked\``,
  ],
  [
    { securityContext: { privileged: true, allowPrivilegeEscalation: false } },
    `${containerPath}.securityContext: Invalid value: {"Capabilities":null,"Privileged":true`,
  ],
  [
    { securityContext: { seccompProfile: { type: 'Odd' } } },
    `${containerPath}.securityContext.seccompProfile.type: Unsupported value: "Odd": supported values: "Localhost", "RuntimeDefault", "Unconfined"`,
  ],
  [{ livenessProbe: {} }, `${containerPath}.livenessProbe: Required value: must specify a handler type`],
  [
    withLivenessProbe({ exec: { command: ['a'] } }),
    `${containerPath}.livenessProbe.tcpSocket: Forbidden: may not specify more than 1 handler type`,
  ],
  [
    { livenessProbe: { tcpSocket: { port: 0 } } },
    `${containerPath}.livenessProbe.tcpSocket.port: Invalid value: 0: ${rangeMessage(1, 65_535)}`,
  ],
  [
    { livenessProbe: { httpGet: { port: 'a_b', path: '/' } } },
    `${containerPath}.livenessProbe.httpGet.port: Invalid value: "a_b": must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)`,
  ],
  [
    withLivenessProbe({ successThreshold: 2 }),
    `${containerPath}.livenessProbe.successThreshold: Invalid value: 2: must be 1`,
  ],
  [
    withLivenessProbe({ periodSeconds: -1 }),
    `${containerPath}.livenessProbe.periodSeconds: Invalid value: -1: must be greater than or equal to 0`,
  ],
  [
    { readinessProbe: { tcpSocket: { port: 1 }, terminationGracePeriodSeconds: 1 } },
    `${containerPath}.readinessProbe.terminationGracePeriodSeconds: Invalid value: 1: must not be set for readinessProbes`,
  ],
  [
    { volumeMounts: [{ name: 'n', mountPath: '/x' }] },
    `${containerPath}.volumeMounts[0].name: Not found: "n"`,
  ],
  [
    { volumeDevices: [{ name: 'n', devicePath: '/x' }] },
    `${containerPath}.volumeDevices[0].name: Not found: "n"`,
  ],
  [
    {
      ports: [
        { containerPort: 80, hostPort: 90 },
        { containerPort: 81, hostPort: 90 },
      ],
    },
    `${containerPath}.ports[1].hostPort: Duplicate value: "TCP//90"`,
  ],
  [{ ports: [{ containerPort: 80, hostIP: 'x' }] }],
];
const podWithEmptyDir = (spec: object, containerFields: object) =>
  podWith({ volumes: [{ name: 'v', emptyDir: {} }], ...spec }, containerFields);
const mountRows: readonly Row[] = [
  [
    { volumeMounts: [{ name: 'v', mountPath: '/x', subPath: '/a' }] },
    `${containerPath}.volumeMounts.subPath: Invalid value: "/a": must be a relative path`,
  ],
  [
    { volumeMounts: [{ name: 'v', mountPath: '/x', subPath: 'a', subPathExpr: 'b' }] },
    `${containerPath}.volumeMounts[0].subPathExpr: Invalid value: "b": subPathExpr and subPath are mutually exclusive`,
  ],
  [
    { volumeMounts: [{ name: 'v', mountPath: '/x', mountPropagation: 'Up' }] },
    `${containerPath}.volumeMounts.mountPropagation: Unsupported value: "Up": supported values: "Bidirectional", "HostToContainer", "None"`,
  ],
  [
    { volumeMounts: [{ name: 'v', mountPath: '/x', mountPropagation: 'Bidirectional' }] },
    `${containerPath}.volumeMounts.mountPropagation: Forbidden: Bidirectional mount propagation is available only to privileged containers`,
  ],
  [
    { volumeDevices: [{ name: 'v', devicePath: '/x' }] },
    `${containerPath}.volumeDevices[0].name: Invalid value: "v": can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode`,
  ],
];

// The last argument is the minimum number of rows that the tables must contain.
testValidationTables(
  [
    ['pods', podSpecRows, (fields) => podWith(fields)],
    ['pods', containerRows, (fields) => podWith({}, fields)],
    ['pods', mountRows, (fields) => podWithEmptyDir({}, fields)],
  ],
  90,
);
