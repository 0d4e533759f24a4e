// Create, update, patch, delete, scale and binding requests. Each scenario runs on Kubernetes and on kubelab,
// and the results are compared. script.ts describes the step notation. $NS is the namespace of the scenario.
// MERGE, STRATEGIC, JSON and APPLY are patch types. `quiet` omits the body of a successful response. `settle`
// waits until objects stop changing. `divergence` names a documented, intentional difference.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Scenario } from '../../contract.js';
import { runScript, unscheduledPodSpec, unscheduledPodTemplate, unscheduledWorkloadSpec } from './script.js';

const scaleHeader = 'apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a}';

export const writeScenarios: readonly Scenario[] = [
  {
    name: 'api-create',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/configmaps {metadata: {name: a, uid: u, generation: 5, selfLink: x, labels: {}}, data: {a:
          b}}
        POST v1/configmaps {metadata: {name: a}}
        POST v1/configmaps?dryRun=All {metadata: {name: a}}
        POST v1/configmaps?dryRun=All {metadata: {generateName: a-}}
        POST v1/configmaps?dryRun=Some {metadata: {name: b}}
        POST v1/configmaps {metadata: {name: b, namespace: other}}
        POST v1/configmaps {metadata: {name: b, resourceVersion: '5'}}
        POST v1/configmaps?fieldValidation=Strict {metadata: {name: b}, extra: 1}
        POST v1/configmaps?fieldValidation=Loose {metadata: {name: b}}
        POST v1/configmaps raw {"metadata": {"name": "b", "name": "c"}, "extra": 1}
        POST v1/configmaps raw {"metadata":
        POST v1/configmaps content-type:text/plain {metadata: {name: b}}
        POST v1/configmaps content-type:application/yaml raw {metadata: {name: d}}
        POST v1/configmaps/a {metadata: {name: a}}
        POST /api/v1/configmaps {metadata: {name: a}}
        POST /api/v1/namespaces/$NS-absent/configmaps {metadata: {name: a}}
        POST v1/configmaps {metadata: {name: e, finalizers: [a.io/b]}}
        DELETE v1/configmaps/e
        POST v1/configmaps {metadata: {name: e}}`,
      ),
  },
  {
    name: 'api-update',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/configmaps {metadata: {name: a}, data: {a: b}}
        PUT v1/configmaps/a?fieldManager=other {metadata: {name: a}, data: {c: d}}
        PUT v1/configmaps/a {metadata: {name: b}}
        PUT v1/configmaps/a {metadata: {}}
        PUT v1/configmaps/a {metadata: {name: a, resourceVersion: '1'}}
        PUT v1/configmaps/a {metadata: {name: a, resourceVersion: x}}
        PUT v1/configmaps/a {metadata: {name: a, resourceVersion: '0'}, data: {c: e}}
        PUT v1/configmaps/a {metadata: {name: a, uid: other}}
        PUT v1/configmaps/a {metadata: {name: a, deletionTimestamp: '2001-01-01T00:00:00Z'}}
        PUT v1/configmaps/b {metadata: {name: b}}
        PUT v1/configmaps {metadata: {name: b}}
        PUT v1/configmaps/a/status {metadata: {name: a}}
        PUT coordination.k8s.io/v1/leases/a {metadata: {name: a, resourceVersion: '5'}, spec:
          {holderIdentity: a}}
        PUT coordination.k8s.io/v1/leases/a {metadata: {name: a}}
        PUT coordination.k8s.io/v1/leases/b {metadata: {name: b, uid: u}}
        PUT v1/services/a {metadata: {name: a}, spec: {ports: [{port: 80}]}}
        PUT v1/services/a?fieldManager=other {metadata: {name: a}, spec: {ports: [{port: 81}]}}
        POST v1/secrets {metadata: {name: a}, stringData: {a: b}}
        POST v1/serviceaccounts {metadata: {name: a}}
        MERGE v1/serviceaccounts/a {secrets: [{name: a}]}`,
      ),
  },
  {
    name: 'api-slips',
    divergence: 'client errors that kube-apiserver reports as server errors',
    run: (session) =>
      runScript(
        session,
        `
        GET v1/serviceaccounts/default?resourceVersion=x
        GET /api impersonate-group:a
        PUT v1/services/a/status {metadata: {name: a}, spec: {ports: [{port: 80}]}}`,
      ),
  },
  {
    name: 'api-patch',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/podtemplates quiet {metadata: {name: a, labels: {a: b}}, ${unscheduledPodTemplate}}
        JSON v1/podtemplates/a [{op: add, path: /metadata/labels/c~1d, value: e}]
        JSON v1/podtemplates/a [{op: test, path: /metadata/name, value: b}]
        JSON v1/podtemplates/a [{op: remove, path: /metadata/annotations}]
        JSON v1/podtemplates/a [{op: replace, path: /metadata/labels/x, value: z}]
        JSON v1/podtemplates/a [{op: jump, path: /a}]
        JSON v1/podtemplates/a {op: remove}
        JSON v1/podtemplates/a [{op: replace, path: /metadata/resourceVersion, value: '1'}]
        MERGE v1/podtemplates/a {metadata: {labels: {a: null}}, extra: 1}
        MERGE v1/podtemplates/a {metadata: {name: b}}
        MERGE v1/podtemplates/a {metadata: {namespace: b}}
        MERGE v1/podtemplates/a {metadata: {uid: b}}
        MERGE v1/podtemplates/a {metadata: {resourceVersion: '1'}}
        MERGE v1/podtemplates/a [1]
        MERGE v1/podtemplates/a raw {"a":
        MERGE v1/podtemplates/a?force=true {}
        MERGE v1/podtemplates/b {}
        PATCH v1/podtemplates/a {}
        STRATEGIC v1/podtemplates/a?fieldManager=b {template: {spec: {containers: [{name: d, image: j}]}}}
        STRATEGIC v1/podtemplates/a {template: {spec: {$setElementOrder/containers: [{name: c}, {name:
          d}]}}}
        STRATEGIC v1/podtemplates/a {template: {spec: {containers: [{name: c, $patch: delete}]}}}
        STRATEGIC v1/podtemplates/a {template: {spec: {containers: [{image: k}]}}}
        STRATEGIC v1/podtemplates/a {metadata: {labels: {$patch: replace, z: z}}}
        STRATEGIC v1/podtemplates/a {metadata: {labels: {$patch: other}}}
        STRATEGIC v1/podtemplates/a [1]
        MERGE v1/podtemplates/a {metadata: {managedFields: [{}]}}
        MERGE v1/podtemplates/a {metadata: {labels: {a: c}}}`,
      ),
  },
  {
    name: 'api-delete',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/configmaps {metadata: {name: a, labels: {a: b}, finalizers: [a.io/b]}}
        DELETE v1/configmaps/a {preconditions: {uid: other}}
        DELETE v1/configmaps/a {propagationPolicy: Later}
        DELETE v1/configmaps/a {propagationPolicy: Orphan, orphanDependents: true}
        DELETE v1/configmaps/a {dryRun: [Some]}
        DELETE v1/configmaps/a?dryRun=All&propagationPolicy=Foreground
        DELETE v1/configmaps/a {dryRun: [All], orphanDependents: true}
        DELETE v1/configmaps/a {orphanDependents: false}
        DELETE v1/configmaps/a
        MERGE v1/configmaps/a {metadata: {finalizers: [a.io/b, a.io/c]}}
        MERGE v1/configmaps/a {metadata: {finalizers: null}}
        DELETE v1/configmaps/a
        POST v1/configmaps {metadata: {name: b, labels: {a: b}, finalizers: [orphan]}}
        DELETE v1/configmaps/b?dryRun=All
        DELETE v1/configmaps/b?propagationPolicy=Background
        POST v1/configmaps {metadata: {name: c, labels: {a: b}}}
        DELETE v1/configmaps?labelSelector=a%3Db
        DELETE v1/configmaps?labelSelector=a%3Db
        DELETE /api/v1/configmaps
        DELETE /api/v1/namespaces/default?dryRun=All
        DELETE /api/v1/namespaces/$NS?dryRun=All
        POST v1/pods quiet {metadata: {name: a}, spec: {${unscheduledPodSpec}}}
        DELETE v1/pods/a
        POST v1/pods quiet {metadata: {name: b}, spec: {nodeName: absent, ${unscheduledPodSpec}}}
        DELETE v1/pods/b?gracePeriodSeconds=100
        DELETE v1/pods/b?gracePeriodSeconds=200
        DELETE v1/pods/b?gracePeriodSeconds=50
        DELETE v1/pods/b?gracePeriodSeconds=0`,
      ),
  },
  {
    name: 'api-scale',
    run: (session) =>
      runScript(
        session,
        `
        POST apps/v1/deployments {metadata: {name: a}, spec: {replicas: 0, paused: true, ${unscheduledWorkloadSpec}}}
        settle
        GET apps/v1/deployments/a/scale
        GET apps/v1/deployments/a/scale table
        GET apps/v1/deployments/b/scale
        PUT apps/v1/deployments/a/scale?dryRun=All {metadata: {name: a}, spec: {replicas: 2}}
        PUT apps/v1/deployments/a/scale {metadata: {name: b}, spec: {replicas: 2}}
        PUT apps/v1/deployments/a/scale {metadata: {name: a}, spec: {replicas: -1}}
        MERGE apps/v1/deployments/a/scale {metadata: {resourceVersion: '1'}, spec: {replicas: 2}}
        MERGE apps/v1/deployments/a/scale {spec: {replicas: 2, extra: 1}}
        STRATEGIC apps/v1/deployments/a/scale {kind: Deployment, spec: {replicas: 1}}
        STRATEGIC apps/v1/deployments/a/scale {apiVersion: apps/v1, kind: Deployment, spec: {replicas: 2}}
        POST v1/configmaps {metadata: {name: a}}
        STRATEGIC v1/configmaps/a {kind: Secret, data: {a: b}}
        STRATEGIC v1/configmaps/a {apiVersion: other/v9, data: {a: c}}
        STRATEGIC v1/configmaps/a {apiVersion: null, kind: null, data: {a: d}}
        JSON apps/v1/deployments/a/scale [{op: replace, path: /spec/replicas, value: 3}]
        APPLY apps/v1/deployments/a/scale?fieldManager=b {${scaleHeader}, spec: {replicas: 4}}
        APPLY apps/v1/deployments/a/scale?fieldManager=b&force=true {${scaleHeader}, spec: {replicas: 4}}
        settle
        GET apps/v1/deployments/a
        kubectl scale deployment a --replicas=1 --current-replicas=2
        kubectl scale deployment a --replicas=0
        settle
        GET apps/v1/deployments/a
        DELETE apps/v1/deployments/a/scale
        MERGE apps/v1/deployments/a/status?dryRun=All {metadata: {labels: {a: b}, annotations: {a: b}},
          spec: {replicas: 9}, status: {collisionCount: 1}}`,
      ),
  },
  {
    name: 'api-binding',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/pods {metadata: {name: a}, spec: {schedulingGates: [{name: a}], ${unscheduledPodSpec}}}
        POST v1/pods/a/binding {metadata: {name: a}, target: {name: absent}}
        MERGE v1/pods/a quiet {spec: {schedulingGates: null}}
        MERGE v1/pods/a/status {status: {nominatedNodeName: b, conditions: [{type: PodScheduled, status:
          'False'}, {type: Other, status: 'True'}]}}
        GET v1/pods/a/log
        GET v1/pods/a/log?container=x
        POST v1/pods/a/binding {metadata: {name: a}, target: {}}
        POST v1/pods/a/binding {metadata: {name: a}, target: {kind: Pod, name: b}}
        POST v1/pods/a/binding {metadata: {name: b}, target: {name: b}}
        POST v1/pods/a/binding {metadata: {name: a, uid: other}, target: {name: b}}
        POST v1/pods/b/binding {metadata: {name: b}, target: {name: b}}
        POST v1/bindings {metadata: {name: a, annotations: {a: b}, labels: {a: b}}, target: {name:
          absent}}
        POST v1/pods/a/binding {metadata: {name: a}, target: {name: b}}
        GET v1/pods/a
        STRATEGIC v1/pods/a/ephemeralcontainers {spec: {ephemeralContainers: [{name: e, image: i}]}}`,
      ),
  },
  {
    name: 'api-second-deletion',
    run: async (session) => {
      await session.kubelet.holdTermination(true);
      const spec = { nodeName: 'node-0', containers: [{ name: 'c', image: 'app' }] };
      await session.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec });
      const deleteAndGetDeadline = async (gracePeriodSeconds: number) => {
        await session.delete('pods/a', { gracePeriodSeconds });
        const metadata = (await session.get('pods/a'))?.metadata;
        session.record(`the period after ${gracePeriodSeconds}`, metadata?.deletionGracePeriodSeconds);
        return Date.parse(metadata?.deletionTimestamp ?? '');
      };
      const firstDeadlineMs = await deleteAndGetDeadline(300);
      await sleep(3_000);
      session.record('milliseconds earlier', firstDeadlineMs - (await deleteAndGetDeadline(200)));
      await deleteAndGetDeadline(2);
    },
  },
];
