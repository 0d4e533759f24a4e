// Server-side apply and `kubectl apply`. Each scenario runs on Kubernetes and on kubelab, and the responses
// are compared. script.ts describes the step notation. MERGE, STRATEGIC, JSON and APPLY are patch types.

import type { Scenario } from '../../contract.js';
import { runScript } from './script.js';

const configMapHeader = 'apiVersion: v1, kind: ConfigMap, metadata: {name: a}';
const podTemplateHeader = 'apiVersion: v1, kind: PodTemplate, metadata: {name: a}';

export const applyScenarios: readonly Scenario[] = [
  {
    name: 'api-apply-owners',
    run: (session) =>
      runScript(
        session,
        `
        APPLY v1/configmaps/a {${configMapHeader}}
        APPLY v1/configmaps/a?fieldManager=a {metadata: {name: a}}
        APPLY v1/configmaps/a?fieldManager=a {${configMapHeader}, data: {a: a, b: b, c: c}}
        APPLY v1/configmaps/a?fieldManager=b {${configMapHeader}, data: {a: a}}
        APPLY v1/configmaps/a?fieldManager=c {${configMapHeader}, data: {c: x, b: x}}
        APPLY v1/configmaps/a?fieldManager=c&force=true {${configMapHeader}, data: {b: x}}
        MERGE v1/configmaps/a {data: {c: x}}
        APPLY v1/configmaps/a?fieldManager=a {${configMapHeader}, data: {c: c}}
        APPLY v1/configmaps/a?fieldManager=a {${configMapHeader}}
        APPLY v1/configmaps/a?fieldManager=b {${configMapHeader}, data: {}}
        APPLY v1/configmaps/a?fieldManager=b {${configMapHeader}, data: null}
        APPLY v1/configmaps/a?fieldManager=b {${configMapHeader}, extra: 1}
        APPLY v1/configmaps/b?fieldManager=b {${configMapHeader}}
        APPLY v1/configmaps/b?fieldManager=b {apiVersion: v1, kind: ConfigMap, metadata: {name: b, uid:
          u}}
        APPLY v1/configmaps/a?fieldManager=b {apiVersion: v1, kind: ConfigMap, metadata: {name: a, uid:
          u}}
        MERGE v1/configmaps/a {metadata: {managedFields: []}}
        APPLY v1/configmaps/a?fieldManager=a {${configMapHeader}, data: {d: d}}
        APPLY v1/secrets/a?fieldManager=a {apiVersion: v1, kind: Secret, stringData: {a: b}}
        APPLY v1/secrets/b?fieldManager=a {apiVersion: v1, kind: Secret, metadata: {name: b}, stringData:
          {a: b}}`,
      ),
  },
  {
    name: 'api-apply-lists',
    run: (session) =>
      runScript(
        session,
        `
        APPLY v1/podtemplates/a?fieldManager=a {${podTemplateHeader}, template: {metadata: {creationTimestamp: null},
          spec: {imagePullSecrets: [{name: a}], hostPID: false, containers: [{name: a, image: a, env: [],
          args: [], resources: {}, ports: [{containerPort: 80}], readinessProbe: {tcpSocket: {port:
          80}}}]}}}
        APPLY v1/podtemplates/a?fieldManager=b {${podTemplateHeader}, template: {spec: {nodeSelector: {a: b},
          containers: [{name: b, image: b}, {name: a, env: [{name: A, valueFrom: {resourceFieldRef:
          {resource: limits.cpu}}}]}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${podTemplateHeader}, template: {spec: {nodeSelector: {c: d},
          containers: [{name: b, image: c}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${podTemplateHeader}, template: {spec: {containers: [{name: b}, {name:
          b}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${podTemplateHeader}, template: {spec: {containers: [{image: b}]}}}
        APPLY v1/podtemplates/a?fieldManager=a {${podTemplateHeader}, template: {spec: {containers: [{name: a, image:
          a}]}}}
        STRATEGIC v1/podtemplates/a {template: {spec: {containers: [{name: b, workingDir: /a}]}}}
        APPLY v1/podtemplates/a?fieldManager=b {${podTemplateHeader}}
        MERGE v1/podtemplates/a {template: {spec: {containers: [{name: a, image: a, env: [{name: A, value:
          a}, {name: A, value: b}]}]}}}`,
      ),
  },
  {
    name: 'api-kubectl-apply',
    run: (session) =>
      runScript(
        session,
        `
        kubectl apply -f - < {${configMapHeader}, data: {a: a, b: b}}
        kubectl apply -f - < {${configMapHeader}, data: {a: a, b: b}}
        kubectl apply -f - < {${configMapHeader}, data: {a: c}}
        kubectl apply -f - < {${configMapHeader}, extra: 1}
        kubectl label configmap a a=b
        GET v1/configmaps/a
        kubectl apply --server-side -f - < {${configMapHeader}, data: {a: d}}
        GET v1/configmaps/a
        kubectl apply --server-side --field-manager=other -f - < {${configMapHeader}, data: {a: e}}
        kubectl diff -f - < {${configMapHeader}, data: {a: d}}
        kubectl apply --dry-run=server -o yaml -f - < {${configMapHeader}, data: {a: f}}
        kubectl replace -f - < {${configMapHeader}, data: {g: g}}
        kubectl get configmap a -o yaml --show-managed-fields
        kubectl create service clusterip a --tcp=80:8080 -o yaml --show-managed-fields
        kubectl describe configmap/a service/a serviceaccount/default namespace/$NS
        kubectl delete configmap a b`,
      ),
  },
];
