// Compares the audit events that Kubernetes and kubelab write for the same requests. script.ts describes the
// step notation. $NS is the namespace of the scenario. `quiet` omits the body of a successful response.
// `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { bindingsPath, namespaceSelector, policiesPath, secretCreationRule } from './admission.js';
import { runScript, unscheduledPodSpec, unscheduledWorkloadSpec } from './script.js';

const unreachableWebhook = `{name: a.example.com, ${namespaceSelector}, rules: [${secretCreationRule}], sideEffects: None,
            failurePolicy: Ignore, admissionReviewVersions: [v1],
            clientConfig: {service: {namespace: $NS, name: absent}}}`;

export const auditScenarios: readonly Scenario[] = [
  {
    name: 'api-audit-log',
    exclusive: true,
    run: async (session) => {
      await runScript(
        session,
        `
        MERGE /api/v1/namespaces/$NS quiet {metadata: {labels: {pod-security.kubernetes.io/audit:
          baseline}}}
        POST ${policiesPath} quiet {metadata: {name: $NS}, spec: {matchConstraints: {${namespaceSelector},
          resourceRules: [${secretCreationRule}]}, validations: [{expression: 'true'}, {expression: 'false', message:
          never}], auditAnnotations: [{key: name, valueExpression: 'string(object.metadata.name)'}, {key:
          none, valueExpression: 'null'}]}}
        POST ${bindingsPath} quiet {metadata: {name: $NS}, spec: {policyName: $NS, validationActions:
          [Audit]}}
        POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations quiet {metadata: {name:
          $NS}, webhooks: [${unreachableWebhook}]}
        POST /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations quiet {metadata: {name:
          $NS}, webhooks: [${unreachableWebhook}]}
        POST rbac.authorization.k8s.io/v1/rolebindings quiet {metadata: {name: a}, roleRef: {kind:
          ClusterRole, name: view}, subjects: [{kind: User, name: ada}]}
        settle
        settle
        POST v1/configmaps audit-id:mine x-forwarded-for:192.0.2.1 {metadata: {name: a}, data: {a: b}}
        POST v1/configmaps {metadata: {name: a}}
        PUT v1/configmaps/a {metadata: {name: a, resourceVersion: '1'}}
        JSON v1/configmaps/a [{op: remove, path: /data}]
        APPLY v1/configmaps/a?fieldManager=a {apiVersion: v1, kind: ConfigMap, data: {c: d}}
        GET v1/configmaps?fieldSelector=metadata.name%3Da impersonate-user:ada
        GET v1/configmaps?watch=true&timeoutSeconds=1&labelSelector=none
        DELETE v1/configmaps/a impersonate-user:ada
        DELETE v1/configmaps/a {propagationPolicy: Background}
        POST v1/secrets {metadata: {name: a}}
        POST v1/secrets {metadata: {generateName: a-}}
        POST v1/pods quiet {metadata: {name: a}, spec: {hostPID: true, ${unscheduledPodSpec}}}
        MERGE v1/pods/a/status quiet {status: {message: a}}
        POST apps/v1/deployments?dryRun=All quiet {metadata: {name: a}, spec: {${unscheduledWorkloadSpec}}}
        GET v1/endpoints
        GET v1/services
        GET /livez/log
        kubectl create configmap b`,
      );
      await session.settle();
      for (const event of session.auditEvents())
        session.record(`${event.stage} ${event.verb} ${event.requestURI}`, event);
    },
  },
];
