// Edge cases of the built-in admission plugins. Each scenario runs on Kubernetes and on kubelab, and the
// results are compared. ../api/script.ts describes the step notation. $NS is the namespace of the scenario.
// `quiet` omits the body of a successful response. `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { scriptedScenario } from '../api/script.js';
import {
  csrsPath,
  dryRunPod,
  encodedCsr,
  grantAllVerbs,
  mirrorAnnotation,
  podYaml,
  pvcSpec,
} from './script-fragments.js';

const priorityClassesPath = '/apis/scheduling.k8s.io/v1/priorityclasses';
const ingressClassesPath = '/apis/networking.k8s.io/v1/ingressclasses';
const storageClassesPath = '/apis/storage.k8s.io/v1/storageclasses';
const createDefaultIngressClass = (
  name: string,
) => `POST ${ingressClassesPath} quiet {metadata: {name: $NS-${name}, annotations:
      {ingressclass.kubernetes.io/is-default-class: 'true'}}, spec: {controller: a.io/b}}`;
const createDefaultStorageClass = (
  name: string,
) => `POST ${storageClassesPath} quiet {metadata: {name: $NS-${name}, annotations:
      {storageclass.kubernetes.io/is-default-class: 'true'}}, provisioner: a.io/b}`;
const backend = 'defaultBackend: {service: {name: a, port: {number: 1}}}';
const envFromSecret = 'env: [{name: A, valueFrom: {secretKeyRef: {name: b, key: k}}}]';
const nfsVolume = 'volumes: [{name: a, nfs: {server: a, path: /a}}]';
const podSecurityPrefix = 'pod-security.kubernetes.io';
const enforceVersionLabel = `${podSecurityPrefix}/enforce-version`;
const betaClassAnnotation = 'annotations: {volume.beta.kubernetes.io/storage-class: $NS}';
const asNode = 'impersonate-user:system:node:$NS impersonate-group:system:nodes';
const mirrorPodMetadata = `name: a, ${mirrorAnnotation}, ownerReferences: [{apiVersion: v1, kind: Node, name: $NS, uid: $UID(nodes/$NS), controller: true}]`;
const dryRunMirrorPod = (spec: string, container = '') =>
  `POST v1/pods?dryRun=All ${asNode} ${podYaml(`${spec}, nodeName: $NS`, container, mirrorPodMetadata)}`;
const cpuLimit = (amount: number) => `resources: {limits: {cpu: ${amount}}}`;

/** Makes the scenario run alone, because it changes cluster-wide state. */
const asExclusive = (scenario: Scenario): Scenario => ({ ...scenario, exclusive: true });

export const pluginScenarios: readonly Scenario[] = [
  asExclusive(
    scriptedScenario(
      'plugin-default-classes',
      `
    ${createDefaultIngressClass('a')}
    ${createDefaultStorageClass('a')}
    settle
    ${createDefaultIngressClass('b')}
    ${createDefaultStorageClass('b')}
    POST ${priorityClassesPath} {metadata: {name: $NS-a}, value: 5, globalDefault: true, preemptionPolicy: Never}
    settle
    POST networking.k8s.io/v1/ingresses?dryRun=All {metadata: {name: a}, spec: {${backend}}}
    POST networking.k8s.io/v1/ingresses?dryRun=All {metadata: {name: a, annotations: {kubernetes.io/ingress.class: c}}, spec: {${backend}}}
    POST v1/persistentvolumeclaims?dryRun=All {metadata: {name: a}, spec: {${pvcSpec('1')}}}
    POST v1/persistentvolumeclaims?dryRun=All {metadata: {name: a}, spec: {storageClassName: '', ${pvcSpec('1')}}}
    POST ${priorityClassesPath} {metadata: {name: $NS-b}, value: 5, globalDefault: true}
    POST ${priorityClassesPath} {metadata: {name: $NS-a}, value: 5, globalDefault: true}
    ${dryRunPod()}
    DELETE ${priorityClassesPath}/$NS-a
    DELETE ${priorityClassesPath}/system-cluster-critical
    DELETE ${priorityClassesPath}/system-node-critical?dryRun=All
    POST ${priorityClassesPath} {metadata: {name: system-a}, value: 5}
    MERGE ${priorityClassesPath}/system-node-critical?dryRun=All quiet {globalDefault: true}
    DELETE ${priorityClassesPath}?dryRun=All&fieldSelector=metadata.name=system-node-critical quiet
    DELETE /api/v1/namespaces/kube-public?dryRun=All`,
    ),
  ),
  scriptedScenario(
    'plugin-service-account',
    `
    POST v1/serviceaccounts {metadata: {name: a, annotations: {kubernetes.io/enforce-mountable-secrets: 'True'}}, secrets: [{name: a}]}
    settle
    ${dryRunPod('serviceAccountName: a, volumes: [{name: v, secret: {secretName: b}}]')}
    ${dryRunPod('serviceAccountName: a, volumes: [{name: v, projected: {sources: [{secret: {name: b}}]}}]')}
    ${dryRunPod('serviceAccountName: a', envFromSecret)}
    ${dryRunPod('serviceAccountName: a', 'envFrom: [{secretRef: {name: b}}]')}
    ${dryRunPod(`serviceAccountName: a, initContainers: [{name: i, image: i, ${envFromSecret}}]`)}
    ${dryRunPod('serviceAccountName: a, imagePullSecrets: [{name: b}]')}
    POST v1/pods quiet ${podYaml('serviceAccount: a', '', 'name: b')}
    MERGE v1/pods/b/ephemeralcontainers {spec: {ephemeralContainers: [{name: e, image: i, ${envFromSecret}}]}}
    ${dryRunPod('serviceAccountName: absent', '', '')}
    ${dryRunPod('nodeName: a, serviceAccountName: a', '', `name: a, ${mirrorAnnotation}`)}
    ${dryRunPod('nodeName: a, volumes: [{name: v, projected: {sources: [{serviceAccountToken: {path: a}}]}}]', '', `name: a, ${mirrorAnnotation}`)}
    ${dryRunPod('nodeName: a, volumes: [{name: v, csi: {driver: a, nodePublishSecretRef: {name: a}}}]', '', `name: a, ${mirrorAnnotation}`)}
    DELETE v1/serviceaccounts/a
    settle
    MERGE v1/pods/b/ephemeralcontainers {spec: {ephemeralContainers: [{name: e, image: i}]}}`,
  ),
  scriptedScenario(
    'plugin-runtime-class',
    `
    POST /apis/node.k8s.io/v1/runtimeclasses quiet {metadata: {name: $NS}, handler: a, overhead: {podFixed: {cpu: 1, memory: 1Ki}},
      scheduling: {tolerations: [{key: a, operator: Exists}, {key: b, value: c, effect: NoExecute, tolerationSeconds: 5}]}}
    POST /apis/node.k8s.io/v1/runtimeclasses quiet {metadata: {name: $NS-plain}, handler: a}
    settle
    ${dryRunPod('overhead: {cpu: 2}, runtimeClassName: $NS')}
    ${dryRunPod('overhead: {cpu: 1, memory: 1024}, runtimeClassName: $NS')}
    ${dryRunPod('overhead: {cpu: 1}, runtimeClassName: $NS-plain')}
    ${dryRunPod('overhead: {cpu: 1}, hostname: A')}
    ${dryRunPod('tolerations: [{operator: Exists}], runtimeClassName: $NS')}
    ${dryRunPod('tolerations: [{key: a, value: b}, {key: c}, {key: c}], runtimeClassName: $NS')}
    ${dryRunPod('tolerations: [{key: b, value: c}], runtimeClassName: $NS')}
    ${dryRunPod('tolerations: [{key: b, operator: Equal, value: c, effect: NoExecute, tolerationSeconds: 4}], runtimeClassName: $NS')}
    ${dryRunPod('tolerations: [{key: c}, {key: c}], runtimeClassName: $NS-plain')}
    POST /api/v1/nodes?dryRun=All {metadata: {name: a}, spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoExecute}]}}`,
  ),
  scriptedScenario(
    'plugin-limit-ranger',
    `
    POST v1/pods quiet ${podYaml('', cpuLimit(9), 'name: old')}
    POST v1/persistentvolumeclaims quiet {metadata: {name: old, finalizers: [a.io/b]}, spec: {${pvcSpec('9Gi')}}}
    POST v1/limitranges quiet {metadata: {name: a}, spec: {limits: [{type: Pod, max: {cpu: 3}}, {type: PersistentVolumeClaim,
      min: {storage: 1Mi}, max: {storage: 1Gi}}]}}
    settle
    ${dryRunPod(`initContainers: [{name: i, image: i, restartPolicy: Always, ${cpuLimit(2)}}]`, cpuLimit(2))}
    ${dryRunPod(`initContainers: [{name: i, image: i, ${cpuLimit(2)}}]`, cpuLimit(2))}
    ${dryRunPod(cpuLimit(4))}
    ${dryRunPod()}
    MERGE v1/pods/old quiet {metadata: {labels: {a: b}}}
    STRATEGIC v1/pods/old/resize {spec: {containers: [{name: c, resources: {requests: {cpu: 8}}}]}}
    MERGE v1/persistentvolumeclaims/old quiet {metadata: {labels: {a: b}}}
    DELETE v1/persistentvolumeclaims/old quiet
    settle
    MERGE v1/persistentvolumeclaims/old quiet {metadata: {finalizers: null}}
    MERGE v1/limitranges/a quiet {spec: {limits: [{type: Container, max: {cpu: 1}, default: {memory: 1Gi},
      maxLimitRequestRatio: {cpu: 3}}]}}
    settle
    ${dryRunPod(`initContainers: [{name: i, image: i, ${cpuLimit(2)}}]`, cpuLimit(2))}
    ${dryRunPod('', 'resources: {limits: {cpu: 270m}, requests: {cpu: 90m}}')}
    ${dryRunPod('', 'resources: {limits: {cpu: 1}, requests: {cpu: 0}}')}
    STRATEGIC v1/pods/old/resize {spec: {containers: [{name: c, resources: {requests: {cpu: 500m}, limits: {cpu: 1}}}]}}`,
  ),
  scriptedScenario(
    'plugin-claim-resize',
    `
    POST ${storageClassesPath} quiet {metadata: {name: $NS}, provisioner: a.io/b, allowVolumeExpansion: true}
    POST /api/v1/persistentvolumes quiet {metadata: {name: $NS}, spec: {storageClassName: $NS, capacity: {storage: 1Gi}, accessModes:
      [ReadWriteOnce], csi: {driver: a, volumeHandle: a}}}
    settle
    POST v1/persistentvolumeclaims quiet {metadata: {name: a, ${betaClassAnnotation}}, spec: {${pvcSpec('1Gi')}}}
    phase persistentvolumeclaims/a Bound
    MERGE v1/persistentvolumeclaims/a?dryRun=All quiet {spec: {${pvcSpec('2Gi')}}}
    MERGE v1/persistentvolumeclaims/a?dryRun=All quiet {spec: {${pvcSpec('1Mi')}}}
    MERGE ${storageClassesPath}/$NS quiet {allowVolumeExpansion: false}
    settle
    MERGE v1/persistentvolumeclaims/a?dryRun=All quiet {spec: {${pvcSpec('2Gi')}}}`,
  ),
  scriptedScenario(
    'plugin-quota',
    `
    POST /apis/node.k8s.io/v1/runtimeclasses quiet {metadata: {name: $NS}, handler: a, overhead: {podFixed: {ephemeral-storage: 1}}}
    POST v1/resourcequotas quiet {metadata: {name: a, finalizers: [a.io/b]}, spec: {hard: {secrets: 0, count/events: 0,
      count/events.events.k8s.io: 0, limits.a.io/gpu: 0, limits.ephemeral-storage: 0, requests.storage: 1, services.nodeports: 1}}}
    POST v1/resourcequotas quiet {metadata: {name: b}, spec: {hard: {pods: 0}, scopes: [BestEffort]}}
    settle
    settle
    ${dryRunPod('', 'resources: {limits: {a.io/gpu: 1, cpu: 1}}')}
    ${dryRunPod('runtimeClassName: $NS', cpuLimit(1))}
    ${dryRunPod('', cpuLimit(0))}
    POST v1/events?dryRun=All {metadata: {name: a}, involvedObject: {namespace: $NS}}
    POST v1/persistentvolumeclaims {metadata: {name: a}, spec: {${pvcSpec('1500m')}}}
    POST v1/services?dryRun=All {metadata: {name: a}, spec: {type: NodePort, ports: [{name: a, port: 1}, {name: b, port: 2}]}}
    GET v1/resourcequotas/a
    DELETE v1/resourcequotas/a quiet
    settle
    POST v1/secrets {metadata: {name: a}}
    MERGE v1/resourcequotas/a quiet {metadata: {finalizers: null}}`,
  ),
  scriptedScenario(
    'plugin-pod-security',
    `
    POST v1/pods quiet ${podYaml('hostPID: true')}
    POST v1/pods quiet ${podYaml('hostPID: true', '', 'name: b')}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: restricted, ${enforceVersionLabel}: v1.22}}}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: baseline}}}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: restricted}}}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: baseline, ${enforceVersionLabel}: v1.99999}}}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: baseline, ${enforceVersionLabel}: latest}}}
    settle
    MERGE v1/pods/a quiet {metadata: {annotations: {a.io/seccomp: a}}}
    MERGE v1/pods/a quiet {spec: {activeDeadlineSeconds: 1000}}
    MERGE v1/pods/a/ephemeralcontainers quiet {}
    MERGE v1/pods/a/ephemeralcontainers quiet {spec: {ephemeralContainers: [{name: e, image: i}]}}
    ${dryRunPod('hostUsers: false', 'securityContext: {procMount: Unmasked}')}
    ${dryRunPod('', 'lifecycle: {preStop: {httpGet: {host: a, port: 1}}}')}
    ${dryRunPod('securityContext: {sysctls: [{name: net.ipv4.tcp_rmem, value: a}], seLinuxOptions: {type: container_engine_t}}')}
    MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {${podSecurityPrefix}/enforce: restricted}}}
    settle
    ${dryRunPod('os: {name: windows}')}
    ${dryRunPod('hostUsers: false, securityContext: {runAsUser: 0}')}
    ${dryRunPod(nfsVolume, 'securityContext: {runAsNonRoot: false, capabilities: {drop: [all]}}')}`,
  ),
  asExclusive(
    scriptedScenario(
      'plugin-node-restriction',
      `
    ${grantAllVerbs('system:node:$NS', "'*'")}
    POST /api/v1/nodes ${asNode} {metadata: {name: $NS, labels: {node-role.kubernetes.io/a: ''}}}
    POST /api/v1/nodes quiet ${asNode} {metadata: {name: $NS}}
    POST v1/pods quiet ${podYaml('', '', 'name: b')}
    settle
    ${dryRunMirrorPod('volumes: [{name: v, configMap: {name: a}}]')}
    ${dryRunMirrorPod('hostname: a', 'envFrom: [{configMapRef: {name: a}}]')}
    ${dryRunMirrorPod('volumes: [{name: v, csi: {driver: a}}]')}
    ${dryRunMirrorPod('volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]')}
    ${dryRunMirrorPod(`volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {${pvcSpec('1')}}}}}]`)}
    ${dryRunMirrorPod('volumes: [{name: v, glusterfs: {endpoints: a, path: a}}]')}
    ${dryRunMirrorPod('resourceClaims: [{name: a, resourceClaimName: a}]')}
    MERGE v1/pods/b ${asNode} {metadata: {labels: {a: b}}}
    MERGE v1/pods/b/status ${asNode} {status: {message: a}}
    MERGE v1/pods/b/resize ${asNode} {}
    POST v1/pods/b/eviction ${asNode} {apiVersion: policy/v1, kind: Eviction, metadata: {name: b}}
    DELETE v1/pods/b ${asNode}
    POST v1/persistentvolumeclaims ${asNode} {metadata: {name: a}, spec: {${pvcSpec('1')}}}
    POST ${csrsPath} ${asNode} {metadata: {name: $NS}, spec: {signerName: kubernetes.io/kubelet-serving, usages: [server auth],
      request: ${encodedCsr}}}
    MERGE /api/v1/nodes/$NS ${asNode} {spec: {taints: [{key: a, effect: NoSchedule}]}}
    POST coordination.k8s.io/v1/leases ${asNode} {metadata: {name: a}}
    DELETE /api/v1/nodes/$NS quiet ${asNode}`,
    ),
  ),
];
