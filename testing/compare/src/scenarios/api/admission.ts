// Admission plugins, policies and webhooks. Each scenario runs on Kubernetes and on kubelab, and the
// responses are compared. script.ts describes the step notation. $NS is the namespace of the scenario.
// `quiet` omits the body of a successful response. `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { runScript, unscheduledPodSpec, unscheduledWorkloadSpec } from './script.js';

const podSecurityPrefix = 'pod-security.kubernetes.io';
const admissionPath = '/apis/admissionregistration.k8s.io/v1';
export const policiesPath = `${admissionPath}/validatingadmissionpolicies`;
export const bindingsPath = `${admissionPath}/validatingadmissionpolicybindings`;
export const namespaceSelector = 'namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}';
export const secretCreationRule =
  "{apiGroups: [''], apiVersions: [v1], resources: [secrets], operations: [CREATE]}";

export const admissionScenarios: readonly Scenario[] = [
  {
    name: 'api-pod-admission',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/serviceaccounts {metadata: {name: a}, imagePullSecrets: [{name: a}], secrets: [{name: b}]}
        POST /apis/scheduling.k8s.io/v1/priorityclasses {metadata: {name: $NS}, value: 7,
          preemptionPolicy: Never}
        POST /apis/node.k8s.io/v1/runtimeclasses {metadata: {name: $NS}, handler: a, overhead: {podFixed:
          {cpu: 1}}, scheduling: {nodeSelector: {a: b}, tolerations: [{key: a}]}}
        settle
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {serviceAccountName: a, containers: [{name: c,
          image: i}]}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {serviceAccountName: absent, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {priorityClassName: $NS, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {priorityClassName: absent, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {priority: 3, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {priorityClassName: $NS, preemptionPolicy:
          PreemptLowerPriority, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {runtimeClassName: $NS, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {runtimeClassName: absent, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {runtimeClassName: $NS, nodeSelector: {a: c},
          ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {overhead: {cpu: 1}, ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {tolerations: [{operator: Exists}], ${unscheduledPodSpec}}}`,
      ),
  },
  {
    name: 'api-limit-ranges',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/limitranges {metadata: {name: a}, spec: {limits: [{type: Container, max: {cpu: 2}, min:
          {memory: 1Mi}, maxLimitRequestRatio: {cpu: 2}}, {type: Pod, max: {cpu: 3}}, {type:
          PersistentVolumeClaim, max: {storage: 1Gi}}]}}
        settle
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {initContainers: [{name: i, image: i}],
          ${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {containers: [{name: a, image: i}, {name: b,
          image: i}]}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {containers: [{name: a, image: i, resources:
          {limits: {cpu: 3}, requests: {cpu: 1, memory: 1}}}]}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {containers: [{name: a, image: i, resources:
          {requests: {cpu: 3}}}]}}
        POST v1/persistentvolumeclaims {metadata: {name: a}, spec: {accessModes: [ReadWriteOnce],
          resources: {requests: {storage: 2Gi}}}}
        kubectl describe limitrange a`,
      ),
  },
  {
    name: 'api-pod-security',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/pods quiet {metadata: {name: b}, spec: {hostPID: true, ${unscheduledPodSpec}}}
        POST v1/pods quiet {metadata: {name: c}, spec: {${unscheduledPodSpec}}}
        POST v1/pods quiet {metadata: {name: d}, spec: {${unscheduledPodSpec}}}
        MERGE /api/v1/namespaces/$NS {metadata: {labels: {${podSecurityPrefix}/enforce: strict, ${podSecurityPrefix}/other:
          a}}}
        MERGE /api/v1/namespaces/$NS {metadata: {labels: {${podSecurityPrefix}/enforce: restricted}}}
        settle
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {${unscheduledPodSpec}}}
        POST v1/pods?dryRun=All {metadata: {name: a}, spec: {hostNetwork: true, volumes: [{name: a,
          hostPath: {path: /a}}], securityContext: {runAsUser: 0, sysctls: [{name: kernel.msgmax, value:
          '1'}], seLinuxOptions: {user: a}}, containers: [{name: a, image: i, ports: [{containerPort:
          80}], livenessProbe: {tcpSocket: {host: a, port: 1}}, securityContext: {privileged: true,
          capabilities: {add: [SYS_ADMIN]}, seccompProfile: {type: Unconfined}, appArmorProfile: {type:
          Unconfined}}}]}}
        POST apps/v1/deployments?dryRun=All quiet {metadata: {name: a}, spec: {${unscheduledWorkloadSpec}}}
        MERGE v1/pods/b quiet {metadata: {labels: {a: b}}}
        STRATEGIC v1/pods/b {spec: {containers: [{name: c, image: j}]}}`,
      ),
  },
  {
    name: 'api-policies',
    run: (session) =>
      runScript(
        session,
        `
        POST ${policiesPath} {metadata: {name: $NS}, spec: {paramKind: {apiVersion: v1, kind: ConfigMap},
          matchConstraints: {${namespaceSelector}, resourceRules: [${secretCreationRule}]}, variables: [{name: size,
          expression: 'size(object.data)'}], validations: [{expression: 'variables.size <=
          int(params.data.max)', messageExpression: '"has " + string(variables.size)', reason: Forbidden},
          {expression: 'object.metadata.name != "b"'}]}}
        POST ${bindingsPath} {metadata: {name: $NS}, spec: {policyName: $NS, validationActions: [Deny],
          paramRef: {name: limits, parameterNotFoundAction: Deny}}}
        settle
        settle
        POST v1/secrets {metadata: {name: a}}
        POST v1/configmaps quiet {metadata: {name: limits}, data: {max: '1'}}
        settle
        POST v1/secrets {metadata: {name: a}}
        POST v1/secrets {metadata: {name: a}, stringData: {a: a, b: b}}
        POST v1/secrets {metadata: {name: b}, stringData: {a: a}}
        MERGE ${bindingsPath}/$NS quiet {spec: {validationActions: [Warn]}}
        settle
        settle
        POST v1/secrets {metadata: {name: b}, stringData: {a: a, b: b}}
        GET ${policiesPath}/$NS`,
      ),
  },
  {
    name: 'api-absent-webhook',
    run: (session) =>
      runScript(
        session,
        `
        POST ${admissionPath}/validatingwebhookconfigurations {metadata: {name: $NS}, webhooks: [{name:
          a.example.com, ${namespaceSelector}, rules: [${secretCreationRule}], sideEffects: None, admissionReviewVersions:
          [v1], clientConfig: {service: {namespace: $NS, name: absent}}, matchConditions: [{name: a,
          expression: 'object.metadata.labels.a == "a"'}]}]}
        settle
        POST v1/secrets {metadata: {name: a}}
        POST v1/secrets {metadata: {name: a, labels: {a: a}}}
        POST v1/secrets {metadata: {name: a, labels: {a: b}}}`,
      ),
  },
];
