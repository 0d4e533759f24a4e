// RBAC, node authorization and service account tokens. Each scenario runs on Kubernetes and on kubelab, and
// the responses are compared. script.ts describes the step notation. $NS is the namespace of the scenario.
// `quiet` omits the body of a successful response. `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { runScript, unscheduledPodSpec } from './script.js';

const rbacApi = 'rbac.authorization.k8s.io/v1';
const authorizationPath = '/apis/authorization.k8s.io/v1';
const clusterRolesPath = `/apis/${rbacApi}/clusterroles`;
const clusterBindingsPath = `/apis/${rbacApi}/clusterrolebindings`;
const asEditor = 'impersonate-user:$NS-editor';
const asAda = 'impersonate-user:ada';
const asNode = 'impersonate-user:system:node:$NS impersonate-group:system:nodes';
const secretRules = `rules: [{apiGroups: [''], resources: [secrets], verbs: [get]}]`;

export const accessScenarios: readonly Scenario[] = [
  {
    name: 'api-roles',
    run: (session) =>
      runScript(
        session,
        `
        POST ${rbacApi}/roles {metadata: {name: a}, rules: [{apiGroups: [''], resources: [pods, pods/log],
          verbs: [get, list]}, {apiGroups: [''], resources: [secrets], resourceNames: [a], verbs: ['*']},
          {apiGroups: [rbac.authorization.k8s.io], resources: ['*'], verbs: [create]}]}
        POST ${rbacApi}/rolebindings {metadata: {name: a}, roleRef: {kind: Role, name: a}, subjects: [{kind:
          User, name: ada}, {kind: ServiceAccount, name: default}]}
        POST ${rbacApi}/rolebindings {metadata: {name: b}, roleRef: {kind: Role, name: absent}, subjects:
          [{kind: Group, name: lost}]}
        settle
        GET v1/pods ${asAda}
        GET /api/v1/pods ${asAda}
        GET v1/secrets ${asAda}
        GET v1/secrets?fieldSelector=metadata.name%3Da ${asAda}
        GET apps/v1/deployments/a/scale ${asAda} impersonate-group:lost
        GET /metrics ${asAda}
        GET /api impersonate-user:system:anonymous
        POST ${rbacApi}/roles ${asAda} {metadata: {name: b}, rules: [{apiGroups: ['', apps], resources: [pods],
          verbs: [get, delete]}]}
        POST ${rbacApi}/rolebindings ${asAda} {metadata: {name: c}, roleRef: {kind: ClusterRole, name:
          cluster-admin}}
        POST ${rbacApi}/rolebindings ${asAda} {metadata: {name: c}, roleRef: {kind: Role, name: absent}}
        POST ${authorizationPath}/subjectaccessreviews {spec: {user: ada, resourceAttributes: {namespace: $NS, verb:
          get, resource: pods}}}
        POST ${authorizationPath}/subjectaccessreviews {spec: {groups: [lost], resourceAttributes: {namespace:
          $NS}}}
        POST ${authorizationPath}/subjectaccessreviews {spec: {}}
        POST ${authorizationPath}/selfsubjectaccessreviews ${asAda} {spec: {nonResourceAttributes: {path: /api, verb:
          get}}}
        POST ${authorizationPath}/selfsubjectrulesreviews {spec: {}}
        POST authorization.k8s.io/v1/localsubjectaccessreviews {spec: {user: ada, resourceAttributes:
          {namespace: other}}}
        POST /apis/authentication.k8s.io/v1/selfsubjectreviews
          impersonate-user:system:serviceaccount:$NS:default {}
        kubectl auth can-i --list --as=ada
        kubectl auth can-i delete pods --as=ada --as-group=lost
        kubectl auth whoami`,
      ),
  },
  {
    name: 'api-role-escalation',
    run: (session) =>
      runScript(
        session,
        `
        POST ${clusterRolesPath} quiet {metadata: {name: $NS}, rules:
          [{apiGroups: [rbac.authorization.k8s.io],
          resources: ['*'], verbs: [create, patch, update]}, {apiGroups: [rbac.authorization.k8s.io],
          resources: [roles], resourceNames: [b, c], verbs: [escalate, deletecollection]}]}
        POST ${clusterBindingsPath} quiet {metadata: {name: $NS}, roleRef: {kind: ClusterRole, name: $NS},
          subjects: [{kind: User, name: $NS-editor}]}
        POST ${clusterRolesPath} quiet {metadata: {name: $NS-sum}, aggregationRule: {clusterRoleSelectors:
          [{matchLabels: {sum: $NS}}]}}
        POST ${rbacApi}/roles quiet {metadata: {name: a}, ${secretRules}}
        POST ${rbacApi}/rolebindings quiet {metadata: {name: a}, roleRef: {kind: Role, name: a}}
        settle
        MERGE ${clusterRolesPath}/cluster-admin?dryRun=All ${asEditor} {metadata: {labels: {a: b}}}
        MERGE ${clusterBindingsPath}/cluster-admin?dryRun=All ${asEditor} {metadata: {annotations: {a: b}}}
        MERGE ${clusterRolesPath}/$NS ${asEditor} quiet {metadata: {labels: {a: b}}}
        MERGE ${clusterRolesPath}/$NS-sum ${asEditor} {metadata: {labels: {a: b}}}
        MERGE ${clusterRolesPath}/$NS-sum ${asEditor} {aggregationRule: null}
        MERGE ${clusterRolesPath}/$NS-sum ${asEditor} {${secretRules}}
        MERGE ${rbacApi}/roles/a ${asEditor} {metadata: {labels: {a: b}}}
        MERGE ${rbacApi}/rolebindings/a ${asEditor} {metadata: {annotations: {a: b}}}
        MERGE ${rbacApi}/roles/a ${asEditor} quiet {}
        MERGE ${rbacApi}/roles/a ${asEditor} quiet {metadata: {finalizers: [example.com/a]}}
        MERGE ${rbacApi}/roles/a ${asEditor} quiet {metadata: {finalizers: null}}
        MERGE ${rbacApi}/rolebindings/a?dryRun=All ${asEditor} quiet {metadata: {ownerReferences:
          [{apiVersion: v1, kind: Pod, name: a, uid: u}]}}
        POST ${rbacApi}/roles ${asEditor} {metadata: {name: b}, ${secretRules}}
        PUT ${rbacApi}/roles/b ${asEditor} quiet {metadata: {name: b}, ${secretRules}}
        APPLY ${rbacApi}/roles/c?fieldManager=a ${asEditor} quiet {apiVersion: ${rbacApi}, kind: Role,
          metadata: {name: c}, ${secretRules}}
        DELETE ${rbacApi}/roles?fieldSelector=metadata.name%3Db ${asEditor}`,
      ),
  },
  {
    name: 'api-create-rights',
    run: (session) =>
      runScript(
        session,
        `
        POST ${rbacApi}/roles quiet {metadata: {name: a}, rules: [{apiGroups: [''], resources: ['*'], verbs:
          [update, patch]}]}
        POST ${rbacApi}/rolebindings quiet {metadata: {name: a}, roleRef: {kind: Role, name: a}, subjects:
          [{kind: User, name: ada}]}
        settle
        APPLY v1/configmaps/a?fieldManager=a ${asAda} {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
        PUT v1/limitranges/a ${asAda} {metadata: {name: a}}`,
      ),
  },
  {
    name: 'api-node-rights',
    run: (session) =>
      runScript(
        session,
        `
        GET v1/secrets/a ${asNode}
        GET v1/secrets ${asNode}
        GET /api/v1/pods ${asNode}
        POST v1/pods ${asNode} {metadata: {name: a}, spec: {${unscheduledPodSpec}}}
        POST /api/v1/nodes?dryRun=All ${asNode} {metadata: {name: other}}
        POST /api/v1/nodes?dryRun=All ${asNode} {metadata: {name: $NS, labels: {node-role.kubernetes.io/a:
          ''}}}
        POST v1/pods quiet {metadata: {name: a}, spec: {${unscheduledPodSpec}}}
        MERGE v1/pods/a/status ${asNode} {status: {message: a}}
        DELETE v1/pods/a ${asNode}
        POST v1/serviceaccounts/default/token ${asNode} {}`,
      ),
  },
  {
    name: 'api-tokens',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/serviceaccounts/default/token {}
        POST v1/serviceaccounts/default/token {spec: {audiences: [a], expirationSeconds: 700}}
        POST v1/serviceaccounts/default/token {spec: {expirationSeconds: 5}}
        POST v1/serviceaccounts/default/token {metadata: {name: other}}
        POST v1/serviceaccounts/absent/token {}
        POST v1/serviceaccounts/default/token {spec: {boundObjectRef: {apiVersion: v1, kind: Secret, name:
          a}}}
        POST v1/secrets quiet {metadata: {name: a}}
        POST v1/serviceaccounts/default/token {spec: {boundObjectRef: {apiVersion: v1, kind: Secret, name:
          a}}}
        POST v1/serviceaccounts/default/token {spec: {boundObjectRef: {apiVersion: v1, kind: Secret, name:
          a, uid: u}}}
        POST v1/serviceaccounts/default/token {spec: {boundObjectRef: {apiVersion: v1, kind: Service,
          name: a}}}
        POST /apis/authentication.k8s.io/v1/tokenreviews {spec: {token: wrong}}
        POST /apis/authentication.k8s.io/v1/tokenreviews {spec: {}}`,
      ),
  },
];
