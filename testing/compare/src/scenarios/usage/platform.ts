import type { Scenario } from '../../contract.js';
import { scriptedScenario } from '../api/script.js';
import { manifestHeader, podTemplate, webDeploymentHeader, webSelector } from './script-fragments.js';

const rbacApi = 'rbac.authorization.k8s.io/v1';
const networkingApi = 'networking.k8s.io/v1';
const applyTwice = (path: string, body: string) => `APPLY ${path}?fieldManager=helm ${body}
    settle
    APPLY ${path}?fieldManager=helm ${body}`;
/** Server-generated metadata, as a manifest has it when it is restored from a backup. */
const exportedMetadata =
  "uid: a, generation: 7, creationTimestamp: '2020-01-01T00:00:00Z', annotations: {deployment.kubernetes.io/revision: '5'}";
const asDefaultServiceAccount = 'impersonate-user:system:serviceaccount:$NS:default';

/**
 * Typical tasks of a platform team: node agents, backups, policies, RBAC and Ingresses. Each scenario runs on
 * Kubernetes and on kubelab, and the results are compared. Each script line is a step (see ../api/script.ts):
 * `$NS` is the namespace, `ready` makes the pods ready, and `settle` waits until no object changes.
 */
export const platformScenarios: readonly Scenario[] = [
  scriptedScenario(
    'platform-node-agent',
    `
    create {${manifestHeader('scheduling.k8s.io/v1', 'PriorityClass', '$NS')}, value: 1000}
    settle
    APPLY apps/v1/daemonsets/agent?fieldManager=helm {${manifestHeader('apps/v1', 'DaemonSet', 'agent')}, spec: {${webSelector},
      ${podTemplate('ports: [{containerPort: 9100}]', 'hostNetwork: true, priorityClassName: $NS, tolerations: [{operator: Exists}]')}}}
    ready
    MERGE /api/v1/namespaces/$NS {metadata: {labels: {pod-security.kubernetes.io/enforce: baseline}}}
    settle
    kubectl rollout restart daemonset/agent
    event FailedCreate
    snapshot refused`,
  ),
  scriptedScenario(
    'platform-backup',
    `
    ${applyTwice(
      'batch/v1/cronjobs/backup',
      `{${manifestHeader('batch/v1', 'CronJob', 'backup')}, spec: {schedule: '@yearly',
      suspend: true, timeZone: Etc/UTC, jobTemplate: {metadata: {creationTimestamp: null}, spec: {backoffLimit: 0,
      ${podTemplate('', 'restartPolicy: Never')}}}}}`,
    )}
    kubectl create job once --image=web -- backup
    exit 0
    condition jobs/once Complete
    MERGE batch/v1/jobs/once {spec: {suspend: true, activeDeadlineSeconds: 1}}
    snapshot done
    kubectl get cronjobs,jobs -o wide`,
  ),
  scriptedScenario(
    'platform-routes',
    `
    ${applyTwice(
      `${networkingApi}/networkpolicies/a`,
      `{${manifestHeader(networkingApi, 'NetworkPolicy', 'a')}, spec: {podSelector: {},
      ingress: [{}], egress: [{to: [{namespaceSelector: {}}], ports: [{port: 53}]}]}}`,
    )}
    APPLY ${networkingApi}/networkpolicies/a?fieldManager=helm {${manifestHeader(networkingApi, 'NetworkPolicy', 'a')}, spec: {podSelector:
      {matchLabels: null}, ingress: []}}
    ${applyTwice(
      `${networkingApi}/ingresses/a`,
      `{${manifestHeader(networkingApi, 'Ingress', 'a', 'annotations: {kubernetes.io/ingress.class: nginx}')},
      spec: {tls: null, rules: [{host: '', http: {paths: [{pathType: ImplementationSpecific,
      backend: {service: {name: a, port: {name: http}}}}]}}]}}`,
    )}
    PUT ${networkingApi}/ingresses/a/status {metadata: {name: a}, status: {loadBalancer: {ingress: [{hostname: example.com}]}}}
    kubectl describe ingress,networkpolicy`,
  ),
  scriptedScenario(
    'platform-delegation',
    `
    ${applyTwice(
      `${rbacApi}/roles/a`,
      `{${manifestHeader(rbacApi, 'Role', 'a')}, rules: [{apiGroups: [rbac.authorization.k8s.io, ''],
      resources: [roles, rolebindings, secrets], verbs: [create, patch]}]}`,
    )}
    ${applyTwice(
      `${rbacApi}/rolebindings/a`,
      `{${manifestHeader(rbacApi, 'RoleBinding', 'a')}, roleRef: {kind: Role, name: a},
      subjects: [{kind: ServiceAccount, name: default, apiGroup: ''}]}`,
    )}
    ${applyTwice(`${rbacApi}/roles/empty`, `{${manifestHeader(rbacApi, 'Role', 'empty', 'creationTimestamp: null')}, rules: null}`)}
    APPLY ${rbacApi}/roles/b?fieldManager=a ${asDefaultServiceAccount} {${manifestHeader(rbacApi, 'Role', 'b')}, rules: [{apiGroups: [''],
      resources: [secrets, pods], verbs: [get, create]}]}
    POST ${rbacApi}/rolebindings ${asDefaultServiceAccount} {metadata: {name: b}, roleRef: {kind: Role, name: later}}
    GET /api/v1/secrets?limit=500&resourceVersion=0 ${asDefaultServiceAccount}`,
  ),
  scriptedScenario(
    'platform-restore',
    `
    POST apps/v1/deployments
      {${manifestHeader('apps/v1', 'Deployment', 'web', exportedMetadata)},
      spec: {${webSelector}, ${podTemplate()}}, status: {replicas: 3}}
    ready
    PUT apps/v1/deployments/web {${manifestHeader('apps/v1', 'Deployment', 'web', 'uid: a')}, spec: {${webSelector}, ${podTemplate()}}}
    APPLY apps/v1/deployments/web?fieldManager=a {${manifestHeader('apps/v1', 'Deployment', 'web', 'uid: a')}}
    PUT apps/v1/deployments/web {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate()}}}
    create {${manifestHeader('v1', 'PersistentVolumeClaim', 'data', "annotations: {pv.kubernetes.io/bind-completed: 'yes'}")},
      spec: {volumeName: $NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
    phase persistentvolumeclaims/data Lost
    snapshot restored`,
  ),
  scriptedScenario(
    'platform-typed-apply',
    `
    ${applyTwice(
      'apps/v1/statefulsets/a',
      `{${manifestHeader('apps/v1', 'StatefulSet', 'a', 'creationTimestamp: null')}, spec:
      {replicas: 0, serviceName: '', updateStrategy: {}, ${webSelector}, ${podTemplate('resources: {}')},
      volumeClaimTemplates: [{metadata: {name: a, creationTimestamp: null}, spec: {accessModes: [ReadWriteOnce], resources:
      {requests: {storage: 1Gi}}}, status: {}}]}, status: {replicas: 0, availableReplicas: 0}}`,
    )}
    ${applyTwice(
      'v1/services/a',
      `{${manifestHeader('v1', 'Service', 'a', 'creationTimestamp: null')}, spec: {ports: [{port: 80,
      targetPort: 0}]}, status: {loadBalancer: {}}}`,
    )}
    ${applyTwice(
      'policy/v1/poddisruptionbudgets/a',
      `{${manifestHeader('policy/v1', 'PodDisruptionBudget', 'a')}, spec:
      {minAvailable: null, maxUnavailable: 25%, ${webSelector}}, status: {expectedPods: 0}}`,
    )}`,
  ),
];
