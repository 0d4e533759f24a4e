// The table columns that `kubectl get` prints. Each scenario runs on Kubernetes and on kubelab, and the
// responses are compared. script.ts describes the step notation. `table` requests a Table. `quiet` omits the
// body of a successful response.

import type { Scenario } from '../../contract.js';
import { runScript } from './script.js';

const oldTimestamp = "'2001-01-01T00:00:00Z'";
const runningStatus = 'ready: true, started: true, restartCount: 1, state: {running: {}}';
const completedStatus = 'state: {terminated: {exitCode: 0, reason: Completed}}';
const crashingStatus = `restartCount: 2, state: {waiting: {reason: CrashLoopBackOff}},
            lastState: {terminated: {exitCode: 1, finishedAt: ${oldTimestamp}}}`;

export const columnScenarios: readonly Scenario[] = [
  {
    name: 'api-pod-columns',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/pods table {metadata: {name: a, finalizers: [a.io/b]}, spec: {schedulerName: none,
          readinessGates: [{conditionType: a}, {conditionType: b}], containers: [{name: a, image: i},
          {name: b, image: i}], initContainers: [{name: s, image: i, restartPolicy: Always}, {name: i,
          image: i}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {phase: Failed, reason: Evicted}}
        MERGE v1/pods/a/status?dryRun=All table {status: {phase: Succeeded, podIPs: [{ip: 10.0.0.1}],
          conditions: [{type: a, status: 'True'}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {initContainerStatuses: [{name: s, ${runningStatus}},
          {name: i, ${crashingStatus}}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {initContainerStatuses: [{name: s, ${runningStatus}},
          {name: i, state: {terminated: {signal: 9, exitCode: 1}}}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {initContainerStatuses: [{name: s, ${runningStatus}},
          {name: i, restartCount: 7, ${completedStatus}}], containerStatuses: [{name: a, ${runningStatus}}, {name: b,
          ${crashingStatus}}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {conditions: [{type: Initialized, status:
          'True'}], initContainerStatuses: [{name: s, ${crashingStatus}}], containerStatuses: [{name: a,
          ${runningStatus}}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {containerStatuses: [{name: a, ${completedStatus}},
          {name: b, ${runningStatus}}]}}
        MERGE v1/pods/a/status?dryRun=All table {status: {containerStatuses: [{name: a, ${completedStatus}},
          {name: b, state: {terminated: {exitCode: 2, reason: Error}}}]}}
        DELETE v1/pods/a quiet
        MERGE v1/pods/a/status?dryRun=All table {status: {phase: Succeeded}}
        MERGE v1/pods/a/status?dryRun=All table {status: {phase: Running}}`,
      ),
  },
  {
    name: 'api-other-columns',
    run: (session) =>
      runScript(
        session,
        `
        POST v1/events?dryRun=All table {metadata: {name: a}, involvedObject: {kind: Pod, namespace: $NS},
          message: ' a ', reportingComponent: b, reportingInstance: c, firstTimestamp: ${oldTimestamp}}
        POST v1/events quiet {metadata: {name: a}, involvedObject: {kind: Pod, name: a, namespace: $NS},
          reportingComponent: b}
        GET v1/events?fieldSelector=source%3Db table
        POST v1/services?dryRun=All table {metadata: {name: a}, spec: {clusterIP: None, selector: {z: a,
          a: z}}}
        POST v1/endpoints?dryRun=All table {metadata: {name: a}, subsets: [{ports: [{name: a, port: 1},
          {name: b, port: 2}], addresses: [{ip: 10.0.0.1}, {ip: 'fd00::1'}]}]}
        POST v1/endpoints?dryRun=All table {metadata: {name: a}, subsets: [{ports: [{port: 1}],
          notReadyAddresses: [{ip: 10.0.0.1}]}]}
        POST discovery.k8s.io/v1/endpointslices?dryRun=All table {metadata: {name: a}, addressType: IPv4,
          ports: [{name: a}, {name: b, port: 1}, {name: c, port: 2}, {name: d, port: 3}]}
        POST networking.k8s.io/v1/ingresses?dryRun=All table {metadata: {name: a}, spec:
          {ingressClassName: a, rules: [{}, {host: a}, {host: b}, {host: c}, {host: d}]}}
        POST networking.k8s.io/v1/networkpolicies?dryRun=All table {metadata: {name: a}, spec:
          {podSelector: {matchLabels: {z: a}, matchExpressions: [{key: a, operator: In, values: [z,
          b]}]}}}
        POST /apis/networking.k8s.io/v1/ingressclasses?dryRun=All table {spec: {controller: a.io/b},
          metadata: {name: a, annotations: {ingressclass.kubernetes.io/is-default-class: 'true'}}}
        POST v1/persistentvolumeclaims?dryRun=All table {metadata: {name: a, annotations:
          {volume.beta.kubernetes.io/storage-class: a}}, spec: {volumeName: a, accessModes:
          [ReadWriteOnce], resources: {requests: {storage: 1}}}}
        POST /api/v1/nodes?dryRun=All table {metadata: {name: a, labels: {kubernetes.io/role: b,
          node-role.kubernetes.io/a: ''}}, spec: {unschedulable: true}}`,
      ),
  },
];
