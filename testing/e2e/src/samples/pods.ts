// Valid pods. Validation tests mutate their fields one at a time (see sample.ts). `extraValues` lists more
// values to try, `createOnly` skips updates, and `sortCauses` ignores the order of validation errors.

import { conditions, containers, inertPodFields, selector, timestamp } from './parts.js';
import type { Sample } from './sample.js';

/** A pod with these fields in its spec, where only the paths in `onlyPaths` are mutated. */
export function podSample(
  spec: string,
  onlyPaths: readonly string[],
  overrides: Partial<Sample> = {},
): Sample {
  const body = `{spec: {${inertPodFields}, ${spec}}}`;
  return {
    kind: 'v1 Pod',
    body,
    onlyPaths: onlyPaths.map((path) => `spec.${path}`),
    createOnly: true,
    ...overrides,
  };
}

/** A pod whose container has these fields. All paths are relative to the container. */
function containerSample(
  fields: string,
  onlyPaths: readonly string[],
  extraValues: Sample['extraValues'] = {},
): Sample {
  const entries = Object.entries(extraValues).map(([path, values]) => [`spec.containers.0.${path}`, values]);
  return podSample(
    `containers: [{name: c, image: 'i:1', ${fields}}], resourceClaims: [{name: gpu, resourceClaimName: gpu}],
     volumes: [{name: v, emptyDir: {}}, {name: w, persistentVolumeClaim: {claimName: w}}]`,
    onlyPaths.map((path) => `containers.0.${path}`),
    { extraValues: Object.fromEntries(entries), sortCauses: onlyPaths.includes('resources') },
  );
}

const securityFields = `runAsUser: 1, runAsGroup: 1, runAsNonRoot: true, seLinuxOptions: {level: s0},
  seccompProfile: {type: Localhost, localhostProfile: p}, appArmorProfile: {type: Localhost, localhostProfile: p}`;
const windowsOptions =
  'windowsOptions: {gmsaCredentialSpecName: a, gmsaCredentialSpec: b, runAsUserName: c, hostProcess: false}';

export const containerSamples: readonly Sample[] = [
  podSample(
    `containers: [{name: c, image: 'i:1', command: [a], workingDir: /a, imagePullPolicy: Never, terminationMessagePolicy: File,
       ports: [{name: web, containerPort: 80, hostPort: 80, hostIP: 10.0.0.1, protocol: UDP}, {containerPort: 81, protocol: TCP}],
       resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}]`,
    ['containers'],
    {
      extraValues: {
        'spec.restartPolicy': ['Never'],
        'spec.hostNetwork': [true],
        'spec.containers.0.image': [
          ' i',
          ' ',
          'i',
          'i:latest',
          'I',
          'h:5000/i',
          `i:latest@sha256:${'0'.repeat(64)}`,
          'i@x',
        ],
        'spec.containers.0.ports.0.name': ['1', 'a--b', '-a'],
        'spec.containers.0.ports.1': [
          { containerPort: 80, protocol: 'UDP' },
          { containerPort: 80, hostPort: 80, protocol: 'UDP' },
        ],
      },
    },
  ),
  containerSample(
    `env: [{name: a, value: b}, {name: b, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}},
       {name: c, valueFrom: {resourceFieldRef: {containerName: c, resource: limits.cpu, divisor: 1m}}},
       {name: d, valueFrom: {configMapKeyRef: {name: a, key: b}}}, {name: e, valueFrom: {secretKeyRef: {name: a, key: b}}}],
     envFrom: [{prefix: a, configMapRef: {name: a}}, {secretRef: {name: a}}]`,
    ['env', 'envFrom'],
    {
      'env.0.name': ['a=b'],
      'env.1': [
        { name: 'a', value: '$(a)x' },
        { name: 'a', value: 'c' },
      ],
      'envFrom.0.prefix': ['a=b'],
      'env.1.valueFrom.fieldRef.fieldPath': [
        "metadata.labels['a b']",
        "spec.nodeName['a']",
        'metadata.labels',
        'spec.host',
      ],
      'env.2.valueFrom.resourceFieldRef.resource': [
        'limits.memory',
        'requests.ephemeral-storage',
        'limits.hugepages-2Mi',
      ],
    },
  ),
  containerSample(
    `livenessProbe: {httpGet: {path: /, port: 80, scheme: HTTPS, httpHeaders: [{name: a, value: b}]}, initialDelaySeconds: 1,
       timeoutSeconds: 1, periodSeconds: 1, successThreshold: 1, failureThreshold: 1, terminationGracePeriodSeconds: 1},
     readinessProbe: {tcpSocket: {port: web}}, startupProbe: {grpc: {port: 80}},
     lifecycle: {postStart: {exec: {command: [a]}}, preStop: {sleep: {seconds: 1}}}`,
    ['livenessProbe', 'readinessProbe', 'startupProbe', 'lifecycle'],
  ),
  containerSample(
    `resources: {limits: {cpu: 1, memory: 1Gi, hugepages-2Mi: 2Mi, a.io/gpu: 1}, requests: {cpu: 1, a.io/gpu: 1},
       claims: [{name: gpu, request: a}]}`,
    ['resources'],
    {
      'resources.limits': [
        { 'hugepages-2Mi': '2Mi' },
        { pods: '1' },
        { 'requests.a.io/b': '1' },
        { 'kubernetes.io/a': '1m' },
      ],
    },
  ),
  containerSample(
    `volumeMounts: [{name: v, mountPath: /a, subPath: a, mountPropagation: None, readOnly: true, recursiveReadOnly: Enabled},
       {name: v, mountPath: /b, subPathExpr: a, mountPropagation: HostToContainer}],
     volumeDevices: [{name: w, devicePath: /dev/a}]`,
    ['volumeMounts', 'volumeDevices'],
    {
      'volumeMounts.1.mountPropagation': ['Bidirectional'],
      'volumeDevices.0.name': ['v'],
      'volumeDevices.0.devicePath': ['/a'],
    },
  ),
  containerSample(
    `securityContext: {${securityFields}, ${windowsOptions}, allowPrivilegeEscalation: false, procMount: Default, capabilities: {add: [a]}}`,
    ['securityContext'],
    {
      'securityContext.procMount': ['Unmasked'],
      'securityContext.capabilities.add': [['CAP_SYS_ADMIN']],
      'securityContext.windowsOptions.runAsUserName': ['a\\b\\c', 'a\\', '. .', 'a\n', '.a:\\b'],
    },
  ),
  podSample(`${containers}, initContainers: [{name: i, image: 'i:1'}]`, ['initContainers'], {
    extraValues: { 'spec.initContainers.0.name': ['c'] },
  }),
  podSample(`${containers}, initContainers: [{name: i, image: 'i:1', restartPolicy: Always}]`, [
    'initContainers',
  ]),
];

const requiredAffinityKey = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferredAffinityKey = 'preferredDuringSchedulingIgnoredDuringExecution';
const betaOsRequirement = "{key: beta.kubernetes.io/os, operator: Gt, values: ['1']}";
/** Annotations that Kubernetes validates or warns about. */
const specialAnnotations = [
  ['kubernetes.io/config.mirror', 'a'],
  ['controller.kubernetes.io/pod-deletion-cost', '+1'],
  ['scheduler.alpha.kubernetes.io/critical-pod', ''],
  ['security.alpha.kubernetes.io/sysctls', ''],
  ['seccomp.security.alpha.kubernetes.io/pod', 'a'],
  ['seccomp.security.alpha.kubernetes.io/pod', 'unconfined'],
  ['container.seccomp.security.alpha.kubernetes.io/c', 'localhost/../a'],
  ['container.seccomp.security.alpha.kubernetes.io/c', 'runtime/default'],
  ['container.apparmor.security.beta.kubernetes.io/x', 'a'],
  ['container.apparmor.security.beta.kubernetes.io/c', 'localhost/a'],
].map((entry) => Object.fromEntries([entry]));

export const podSamples: readonly Sample[] = [
  {
    kind: 'v1 Pod',
    body: `{spec: {${containers}, schedulerName: none, automountServiceAccountToken: false, activeDeadlineSeconds: 1000,
      restartPolicy: Never, dnsPolicy: None, dnsConfig: {nameservers: [10.0.0.1], searches: [a.b], options: [{name: a, value: b}]},
      hostname: a, subdomain: b, hostAliases: [{ip: 10.0.0.1, hostnames: [a]}], imagePullSecrets: [{name: a}], nodeSelector: {a: b},
      readinessGates: [{conditionType: a}], schedulingGates: [{name: a}], terminationGracePeriodSeconds: 5, os: {name: linux},
      resourceClaims: [{name: a, resourceClaimName: a}, {name: b, resourceClaimTemplateName: b}],
      tolerations: [{key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 5}, {operator: Exists},
        {operator: Exists, effect: NoExecute}]}}`,
    skippedPaths: ['spec.containers'],
    extraValues: {
      'metadata.name': ['a.b'],
      'metadata.annotations': specialAnnotations,
      'spec.containers.0.image': ['j', '', ' j'],
      'spec.containers.0.args': [['a']],
      'spec.nodeSelector': [
        { a: 'b', 'beta.kubernetes.io/os': 'linux' },
        { 'node-role.kubernetes.io/master': '' },
      ],
      'spec.dnsConfig.nameservers': [['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4']],
      'spec.dnsConfig.searches': [['.'], ['_a.b.'], Array(33).fill('a'.repeat(63))],
    },
  },
  podSample(
    `${containers}, shareProcessNamespace: true, hostUsers: false,
     securityContext: {${securityFields}, ${windowsOptions}, fsGroup: 1, supplementalGroups: [1], fsGroupChangePolicy: Always,
       supplementalGroupsPolicy: Strict, seLinuxChangePolicy: Recursive, sysctls: [{name: net.a, value: b}, {name: kernel.sem, value: b}]}`,
    ['securityContext', 'hostPID', 'hostIPC', 'hostNetwork', 'os'],
    {
      extraValues: {
        'spec.os': [{ name: 'windows' }],
        'spec.securityContext.seLinuxChangePolicy': ['MountOption'],
        'metadata.annotations': specialAnnotations,
      },
    },
  ),
  podSample(
    `containers: [{name: c, image: 'i:1', securityContext: {${securityFields}, ${windowsOptions}, privileged: false, capabilities: {},
       readOnlyRootFilesystem: true, allowPrivilegeEscalation: true, procMount: Default}}]`,
    ['os'],
    { extraValues: { 'spec.os': [{ name: 'windows' }], 'metadata.annotations': specialAnnotations } },
  ),
  podSample(
    `containers: [{name: c, image: 'i:1', resources: {limits: {cpu: 1}}}], resources: {limits: {cpu: 2, memory: 1Gi}, requests: {cpu: 1}}`,
    ['resources'],
    { sortCauses: true, extraValues: { 'spec.os': [{ name: 'windows' }] } },
  ),
  podSample(
    `${containers}, schedulingGates: [{name: a}], affinity: {nodeAffinity: {
       ${requiredAffinityKey}: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}, {key: b, operator: Exists}],
         matchFields: [{key: metadata.name, operator: In, values: [a]}]}]},
       ${preferredAffinityKey}: [{weight: 1, preference: {matchExpressions: [${betaOsRequirement}]}}]}}`,
    ['affinity'],
    { createOnly: false },
  ),
  {
    kind: 'v1 Pod',
    body: `{metadata: {labels: {e: f, g: h}}, spec: {${inertPodFields}, ${containers}, affinity: {
        podAffinity: {${requiredAffinityKey}: [{topologyKey: a, labelSelector: ${selector}, namespaces: [a],
          namespaceSelector: {matchLabels: {a: b}}, matchLabelKeys: [e], mismatchLabelKeys: [g]}]},
        podAntiAffinity: {${preferredAffinityKey}: [{weight: 1, podAffinityTerm: {topologyKey: a, labelSelector: {}}}]}},
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: DoNotSchedule, minDomains: 1,
        labelSelector: {matchLabels: {a: b}}, nodeAffinityPolicy: Honor, nodeTaintsPolicy: Ignore, matchLabelKeys: [e]}]}}`,
    onlyPaths: ['spec.affinity', 'spec.topologySpreadConstraints'],
    extraValues: {
      [`spec.affinity.podAffinity.${requiredAffinityKey}.0.matchLabelKeys`]: [['a'], ['g']],
      'spec.topologySpreadConstraints.0.matchLabelKeys': [['a']],
      'spec.topologySpreadConstraints.0.topologyKey': ['failure-domain.beta.kubernetes.io/zone'],
    },
    createOnly: true,
  },
  {
    kind: 'v1 Pod',
    body: `{spec: {${inertPodFields}, ${containers}, resourceClaims: [{name: a, resourceClaimName: a}]},
      status: {phase: Running, qosClass: BestEffort, conditions: ${conditions}, podIP: 10.0.0.1, podIPs: [{ip: 10.0.0.1}, {ip: 'fd00::1'}],
        hostIP: 10.0.0.2, hostIPs: [{ip: 10.0.0.2}], nominatedNodeName: a, resourceClaimStatuses: [{name: a, resourceClaimName: a}],
        containerStatuses: [{name: c, image: i, imageID: i, ready: true, restartCount: 1, state: {running: {startedAt: ${timestamp}}},
          lastState: {terminated: {exitCode: 1}}, user: {linux: {uid: 1, gid: 1, supplementalGroups: [1]}}}]}}`,
    onlyPaths: ['status'],
  },
  {
    kind: 'v1 PodTemplate',
    body: `{template: {metadata: {labels: {a: b}, annotations: {a: b}}, spec: {${containers}, overhead: {cpu: 1},
      serviceAccountName: a, priorityClassName: a, runtimeClassName: a, preemptionPolicy: Never, nodeName: a}}}`,
    skippedPaths: ['template.spec.containers'],
    extraValues: {
      'template.metadata.annotations': specialAnnotations,
      'template.spec.containers.0.image': [' i'],
    },
  },
];
