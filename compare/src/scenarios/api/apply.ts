import type { Scenario } from '../../contract.js';
import { script } from './script.js';

const map = 'apiVersion: v1, kind: ConfigMap, metadata: {name: a}';
const pods = 'apiVersion: v1, kind: PodTemplate, metadata: {name: a}';

export const applyScenarios: readonly Scenario[] = [
  {
    name: 'api-apply-owners',
    run: (session) =>
      script(
        session,
        `
        APPLY v1/configmaps/a {${map}}
        APPLY v1/configmaps/a?fieldManager=a {metadata: {name: a}}
        APPLY v1/configmaps/a?fieldManager=a {${map}, data: {a: a, b: b, c: c}}
        APPLY v1/configmaps/a?fieldManager=b {${map}, data: {a: a}}
        APPLY v1/configmaps/a?fieldManager=c {${map}, data: {c: x, b: x}}
        APPLY v1/configmaps/a?fieldManager=c&force=true {${map}, data: {b: x}}
        MERGE v1/configmaps/a {data: {c: x}}
        APPLY v1/configmaps/a?fieldManager=a {${map}, data: {c: c}}
        APPLY v1/configmaps/a?fieldManager=a {${map}}
        APPLY v1/configmaps/a?fieldManager=b {${map}, data: {}}
        APPLY v1/configmaps/a?fieldManager=b {${map}, data: null}
        APPLY v1/configmaps/a?fieldManager=b {${map}, extra: 1}
        APPLY v1/configmaps/b?fieldManager=b {${map}}
        APPLY v1/configmaps/b?fieldManager=b {apiVersion: v1, kind: ConfigMap, metadata: {name: b, uid:
          u}}
        APPLY v1/configmaps/a?fieldManager=b {apiVersion: v1, kind: ConfigMap, metadata: {name: a, uid:
          u}}
        MERGE v1/configmaps/a {metadata: {managedFields: []}}
        APPLY v1/configmaps/a?fieldManager=a {${map}, data: {d: d}}
        APPLY v1/secrets/a?fieldManager=a {apiVersion: v1, kind: Secret, stringData: {a: b}}
        APPLY v1/secrets/b?fieldManager=a {apiVersion: v1, kind: Secret, metadata: {name: b}, stringData:
          {a: b}}`,
      ),
  },
  {
    name: 'api-apply-lists',
    run: (session) =>
      script(
        session,
        `
        APPLY v1/podtemplates/a?fieldManager=a {${pods}, template: {metadata: {creationTimestamp: null},
          spec: {imagePullSecrets: [{name: a}], hostPID: false, containers: [{name: a, image: a, env: [],
          args: [], resources: {}, ports: [{containerPort: 80}], readinessProbe: {tcpSocket: {port:
          80}}}]}}}
        APPLY v1/podtemplates/a?fieldManager=b {${pods}, template: {spec: {nodeSelector: {a: b},
          containers: [{name: b, image: b}, {name: a, env: [{name: A, valueFrom: {resourceFieldRef:
          {resource: limits.cpu}}}]}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${pods}, template: {spec: {nodeSelector: {c: d},
          containers: [{name: b, image: c}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${pods}, template: {spec: {containers: [{name: b}, {name:
          b}]}}}
        APPLY v1/podtemplates/a?fieldManager=c {${pods}, template: {spec: {containers: [{image: b}]}}}
        APPLY v1/podtemplates/a?fieldManager=a {${pods}, template: {spec: {containers: [{name: a, image:
          a}]}}}
        STRATEGIC v1/podtemplates/a {template: {spec: {containers: [{name: b, workingDir: /a}]}}}
        APPLY v1/podtemplates/a?fieldManager=b {${pods}}
        MERGE v1/podtemplates/a {template: {spec: {containers: [{name: a, image: a, env: [{name: A, value:
          a}, {name: A, value: b}]}]}}}`,
      ),
  },
  {
    name: 'api-kubectl-apply',
    run: (session) =>
      script(
        session,
        `
        kubectl apply -f - < {${map}, data: {a: a, b: b}}
        kubectl apply -f - < {${map}, data: {a: a, b: b}}
        kubectl apply -f - < {${map}, data: {a: c}}
        kubectl apply -f - < {${map}, extra: 1}
        kubectl label configmap a a=b
        GET v1/configmaps/a
        kubectl apply --server-side -f - < {${map}, data: {a: d}}
        GET v1/configmaps/a
        kubectl apply --server-side --field-manager=other -f - < {${map}, data: {a: e}}
        kubectl diff -f - < {${map}, data: {a: d}}
        kubectl apply --dry-run=server -o yaml -f - < {${map}, data: {a: f}}
        kubectl replace -f - < {${map}, data: {g: g}}
        kubectl get configmap a -o yaml --show-managed-fields
        kubectl create service clusterip a --tcp=80:8080 -o yaml --show-managed-fields
        kubectl describe configmap/a service/a serviceaccount/default namespace/$NS
        kubectl delete configmap a b`,
      ),
  },
];
