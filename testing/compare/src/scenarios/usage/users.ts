import type { Scenario } from '../../contract.js';
import { scriptedScenario } from '../api/script.js';
import {
  listYaml,
  manifestHeader,
  podTemplate,
  webDeploymentHeader,
  webSelector,
} from './script-fragments.js';

const labelledConfigMap = (name: string) =>
  `{${manifestHeader('v1', 'ConfigMap', name, 'labels: {set: a}')}}`;
const asRobot = '--as=system:serviceaccount:$NS:robot';
const volumeMount = 'volumeMounts: [{name: a, mountPath: /a}]';
const twoContainers = 'containers: [{name: a, image: web}, {name: b, image: web}]';

/**
 * Typical kubectl sessions from tutorials. Each scenario runs on Kubernetes and on kubelab, and the results
 * are compared. Each script line is a step (see ../api/script.ts): `$NS` is the namespace, and `settle` waits
 * until no object changes. Pods with the image `unready` become ready only at a `ready` step.
 */
export const userScenarios: readonly Scenario[] = [
  scriptedScenario(
    'user-first-app',
    `
    kubectl create deployment web --image=unready --port=8080
    ready
    kubectl expose deployment web --port=80 --target-port=8080 --type=NodePort
    kubectl create ingress web --class=nginx --rule=example.com/*=web:80,tls=cert
    snapshot exposed
    kubectl get all,ingress,endpoints,endpointslices -o wide --show-labels
    kubectl describe service,ingress,replicaset,pod
    kubectl delete all -l app=web --dry-run=server
    kubectl delete deployment,service web
    snapshot deleted`,
  ),
  scriptedScenario(
    'user-set-and-restart',
    `
    create {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate()}}}
    ready
    kubectl create configmap settings --from-literal=log-level=debug
    kubectl set env deployment/web --from=configmap/settings
    ready
    kubectl set resources deployment/web --limits=cpu=0.5,memory=0.5Gi
    ready
    kubectl rollout restart deployment/web
    ready
    kubectl rollout undo deployment/web --to-revision=9
    kubectl scale deployment/web --current-replicas=2 --replicas=3
    snapshot restarted`,
  ),
  scriptedScenario(
    'user-debug-pod',
    `
    kubectl run web --image=web --env=A=b --port=80 --expose -- sleep 100
    phase pods/web Running
    kubectl debug web --image=tools --container=debugger --target=web --profile=netadmin
    kubectl debug web --image=tools --container=other --target=absent --profile=general
    kubectl debug web --copy-to=copy --set-image=*=web:2 --profile=general
    phase pods/copy Running
    kubectl set image pod/web web=web:3
    kubectl logs web -c absent
    snapshot debugged
    kubectl describe pod web
    kubectl delete pod web --force --grace-period=0`,
  ),
  scriptedScenario(
    'user-mistakes',
    `
    kubectl apply -f - < {${webDeploymentHeader}, spec: {replica: 2, ${webSelector}, ${podTemplate('port: 80')}}}
    kubectl apply -f - < {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate('env: [{name: A, value: 1}]')}}}
    kubectl apply -f - < {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate('resources: {limits: {memory: 1GB}}')}}}
    kubectl apply -f - < {${webDeploymentHeader}, spec: {${podTemplate(volumeMount, 'restartPolicy: Never')}}}
    kubectl apply -f - < {${manifestHeader('extensions/v1beta1', 'Ingress', 'web')}}
    kubectl apply -f - < {${manifestHeader('v1', 'Secret', 'a')}, data: {password: not base64}}
    kubectl apply --server-side -f - < {${webDeploymentHeader}, spec: {replicas: two, ${webSelector}, ${podTemplate()}}}
    kubectl apply --server-side -f - < {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate('command: sleep')}}}
    kubectl create configmap My_Map
    kubectl create configmap a -n absent
    kubectl get pods --field-selector=spec.image=a`,
  ),
  scriptedScenario(
    'user-secrets',
    `
    kubectl create secret generic login --from-literal=user=ada --type=kubernetes.io/basic-auth
    kubectl create secret docker-registry pull --docker-server=example.com --docker-username=a --docker-password=b
    kubectl patch serviceaccount default -p {"imagePullSecrets":[{"name":"pull"}]}
    kubectl apply -f - < {${manifestHeader('v1', 'Secret', 'a')}, stringData: {a: b, c: d}}
    kubectl apply -f - < {${manifestHeader('v1', 'Secret', 'a')}, stringData: {a: e}, immutable: true}
    kubectl apply -f - < {${manifestHeader('v1', 'Secret', 'a')}, stringData: {a: f}}
    APPLY v1/secrets/b?fieldManager=a {${manifestHeader('v1', 'Secret', 'b')}, stringData: {a: b, c: d}}
    APPLY v1/secrets/b?fieldManager=b {${manifestHeader('v1', 'Secret', 'b')}, stringData: {a: e}}
    APPLY v1/secrets/b?fieldManager=a {${manifestHeader('v1', 'Secret', 'b')}, data: {c: ZQ==}}
    kubectl run web --image=web
    phase pods/web Running
    kubectl describe secrets,serviceaccounts
    snapshot end`,
  ),
  scriptedScenario(
    'user-permissions',
    `
    kubectl create serviceaccount robot
    kubectl create role reader --verb=get,list --resource=pods,pods/log,deployments.apps
    kubectl create rolebinding reader --role=reader --serviceaccount=$NS:robot
    kubectl create rolebinding lost --clusterrole=absent --serviceaccount=$NS:robot
    settle
    kubectl auth can-i --list ${asRobot}
    kubectl auth can-i delete pods ${asRobot}
    kubectl auth whoami ${asRobot}
    kubectl get all ${asRobot}
    kubectl set subject rolebinding reader --group=team
    MERGE rbac.authorization.k8s.io/v1/rolebindings/reader {roleRef: {name: other}}
    kubectl get rolebindings -o wide
    snapshot end`,
  ),
  scriptedScenario(
    'user-prune',
    `
    kubectl apply -f - < ${listYaml(labelledConfigMap('a'), labelledConfigMap('b'), labelledConfigMap('c'))}
    kubectl apply --prune -l set=a --prune-allowlist=core/v1/ConfigMap -f - < ${listYaml(labelledConfigMap('a'), labelledConfigMap('c'))}
    kubectl create configmap d
    kubectl apply -f - < ${labelledConfigMap('d')}
    kubectl replace --force -f - < ${labelledConfigMap('a')}
    kubectl label configmap c set-
    kubectl get configmaps --chunk-size=1 --sort-by=.metadata.name -L set
    snapshot end`,
  ),
  scriptedScenario(
    'user-quota-rollout',
    `
    create {${manifestHeader('v1', 'LimitRange', 'defaults')}, spec: {limits: [{type: Container, default: {cpu: 500m, memory: 256Mi}}]}}
    kubectl create quota team --hard=limits.cpu=500m,requests.memory=1G,count/deployments.apps=1
    settle
    create {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate()}}}
    ready
    kubectl create deployment second --image=web
    kubectl set image deployment/web main=unready:2
    condition deployments/web ReplicaFailure
    kubectl describe quota
    kubectl get quota,deployments
    MERGE v1/resourcequotas/team quiet {spec: {hard: {limits.cpu: 1}}}
    ready
    snapshot end`,
  ),
  scriptedScenario(
    'user-resize',
    `
    create {${manifestHeader('v1', 'Pod', 'web')}, spec: {initContainers: [{name: init, image: web}, {name: proxy, image: web,
      restartPolicy: Always}], readinessGates: [{conditionType: example.com/balanced}],
      containers: [{name: main, image: web, resources: {requests: {cpu: 100m}}}]}}
    phase pods/web Running
    kubectl create quota team --hard=pods=2
    STRATEGIC v1/pods/web/resize {spec: {containers: [{name: main, resources: {requests: {cpu: 0.2}}}]}}
    JSON v1/pods/web/status quiet [{op: add, path: /status/containerStatuses/0/resources, value: {requests: {cpu: 100m}}}]
    STRATEGIC v1/pods/web/resize {spec: {containers: [{name: main, resources: {requests: {cpu: 0.2}}}]}}
    STRATEGIC v1/pods/web/resize {spec: {initContainers: [{name: init, resources: {requests: {cpu: 1}}}]}}
    APPLY v1/pods/web/status?fieldManager=balancer {${manifestHeader('v1', 'Pod', 'web')},
      status: {conditions: [{type: example.com/balanced, status: 'True'}]}}
    kubectl get pods -o wide
    kubectl wait pod/web --for=condition=example.com/balanced
    snapshot end`,
  ),
  scriptedScenario(
    'user-pending-pod',
    `
    create {${manifestHeader('v1', 'Pod', 'web')}, spec: {nodeSelector: {disk: fast}, ${twoContainers}}}
    event FailedScheduling
    kubectl logs web
    GET v1/pods/web/log
    GET v1/pods/web/log?container=a&tailLines=-1
    kubectl exec web -c a -- true
    GET v1/pods/web/proxy/
    kubectl create service clusterip web --tcp=80
    settle
    GET v1/services/web:80/proxy/
    GET v1/services/web:81/proxy/
    kubectl events --for pod/web --types=Warning
    kubectl get events --field-selector=involvedObject.name=web,type=Warning -o wide`,
  ),
];
