import type { Scenario } from '../../contract.js';
import { scriptedScenario } from '../api/script.js';
import {
  listYaml,
  manifestHeader,
  podTemplate,
  webDeploymentHeader,
  webSelector,
} from './script-fragments.js';

/**
 * A Deployment as a Helm chart produces it. Chart templates render unset values as null, as empty collections
 * or as empty strings.
 */
const chartDeployment = `{${manifestHeader('apps/v1', 'Deployment', 'web', 'annotations: null, labels: {}')}, spec: {strategy: {},
      ${webSelector}, ${podTemplate(
        `securityContext: {}, resources: {}, env: [{name: A, value: ''}, {name: B, value: null}, {name: C, valueFrom:
      {fieldRef: {fieldPath: status.podIP}}}], envFrom: null, args: [], imagePullPolicy: '', ports: [{name: http,
      containerPort: 80}], livenessProbe: {httpGet: {port: http}, initialDelaySeconds: 0}`,
        `nodeSelector: {}, tolerations: [], affinity: {podAffinity: null}, hostNetwork: false, priorityClassName: '',
      volumes: [{name: a, emptyDir: null}, {name: b, configMap: {name: b}}]`,
      )}}}`;
const serviceYaml = (spec: string) =>
  `{${manifestHeader('v1', 'Service', 'web')}, spec: {selector: {app: web}, ${spec}}}`;
const chartService = serviceYaml("clusterIP: '', ports: [{port: 80, targetPort: http, nodePort: null}]");
const zeroReplicaDeployment = (spec: string) =>
  `{${webDeploymentHeader}, spec: {replicas: 0, ${webSelector}, ${spec}}}`;
const databaseYaml = (
  storage: string,
) => `{${manifestHeader('apps/v1', 'StatefulSet', 'db')}, spec: {serviceName: web,
      ${webSelector}, ${podTemplate()}, volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: $NS,
      accessModes: [ReadWriteOnce], resources: {requests: {storage: ${storage}}}}}]}}`;
const hookJobHeader = `${manifestHeader('batch/v1', 'Job', 'migrate', 'annotations: {helm.sh/hook: pre-upgrade}')}`;
const releaseSecret = (
  version: number,
  status: string,
) => `{type: helm.sh/release.v1, data: {release: SDRzSQ==},
      metadata: {name: sh.helm.release.v1.web.v${version}, labels: {owner: helm, status: ${status}}}}`;
/** Begins a server-side apply step for the Deployment `web`. The script appends `=<field manager>`. */
const applyWebAs = 'APPLY apps/v1/deployments/web?fieldManager';
const duplicateEnv = 'env: [{name: A, value: a}, {name: A, value: b}]';
const bothProtocols = 'ports: [{name: tcp, port: 53}, {name: udp, port: 53, protocol: UDP}]';
const tcpProbe = 'livenessProbe: {tcpSocket: {port: 80}}';
const secretVolume = 'volumes: [{name: a, secret: {secretName: a}}]';
const nullArgsAndEnv = 'args: null, env: null';

/**
 * The requests of Helm and of GitOps tools, with the kind of manifests that charts render. Each scenario runs
 * on Kubernetes and on kubelab, and the results are compared. Each script line is a step (see
 * ../api/script.ts): `$NS` is the namespace, `ready` makes the pods ready, `settle` waits until no object
 * changes, and MERGE, STRATEGIC and JSON are patches.
 */
export const chartScenarios: readonly Scenario[] = [
  scriptedScenario(
    'chart-client-side',
    `
    kubectl apply -f - < ${listYaml(chartDeployment, chartService)}
    ready
    kubectl apply -f - < ${listYaml(chartDeployment, chartService)}
    snapshot upgraded
    kubectl apply --server-side -f - < ${listYaml(chartDeployment, chartService)}
    snapshot migrated`,
  ),
  scriptedScenario(
    'chart-server-side',
    `
    ${applyWebAs}=helm ${chartDeployment}
    APPLY v1/services/web?fieldManager=helm ${chartService}
    ready
    ${applyWebAs}=helm ${chartDeployment}
    APPLY v1/services/web?fieldManager=helm ${chartService}
    ${applyWebAs}=flux&dryRun=All&force=true ${chartDeployment}
    snapshot upgraded`,
  ),
  scriptedScenario(
    'chart-hooks',
    `
    POST v1/secrets?fieldManager=helm ${releaseSecret(1, 'pending-install')}
    DELETE batch/v1/jobs/migrate {propagationPolicy: Background}
    POST batch/v1/jobs?fieldManager=helm {${hookJobHeader}, spec: {${podTemplate('', 'restartPolicy: Never')}}}
    exit 0
    condition jobs/migrate Complete
    kubectl describe job migrate
    STRATEGIC batch/v1/jobs/migrate {spec: {${podTemplate('args: [again]')}}}
    kubectl replace -f - < {${hookJobHeader}, spec: {${podTemplate('', 'restartPolicy: Never')}}}
    DELETE batch/v1/jobs/migrate {propagationPolicy: Background}
    PUT v1/secrets/sh.helm.release.v1.web.v1?fieldManager=helm ${releaseSecret(1, 'deployed')}
    POST v1/secrets?fieldManager=helm ${releaseSecret(2, 'failed')}
    GET v1/secrets?labelSelector=owner%3Dhelm,status+in+(deployed,superseded)&fieldSelector=type%3Dhelm.sh/release.v1
    snapshot installed`,
  ),
  scriptedScenario(
    'chart-changed-unions',
    `
    create ${zeroReplicaDeployment(podTemplate(`env: [{name: A, value: a}], ${tcpProbe}`, 'volumes: [{name: a}]'))}
    settle
    ${applyWebAs}=helm&force=true ${zeroReplicaDeployment('strategy: {type: Recreate}')}
    ${applyWebAs}=helm ${zeroReplicaDeployment(podTemplate('livenessProbe: {httpGet: {port: 80}}', secretVolume))}
    STRATEGIC apps/v1/deployments/web {spec: {${podTemplate('env: [{name: A, valueFrom: {secretKeyRef: {name: a, key: a}}}]')}}}
    STRATEGIC apps/v1/deployments/web {spec: {selector: {matchLabels: {release: a}}}}
    STRATEGIC apps/v1/deployments/web {spec: {strategy: {$retainKeys: [type], type: Recreate}}}
    settle
    STRATEGIC apps/v1/deployments/web {spec: {template: {spec: {serviceAccountName: a}}}}
    settle
    STRATEGIC apps/v1/deployments/web {spec: {template: {spec: {serviceAccountName: null}}}}`,
  ),
  scriptedScenario(
    'chart-repeated-keys',
    `
    ${applyWebAs}=helm ${zeroReplicaDeployment(podTemplate(duplicateEnv))}
    kubectl apply -f - < ${zeroReplicaDeployment(podTemplate(duplicateEnv))}
    snapshot repeated
    ${applyWebAs}=other&dryRun=All ${zeroReplicaDeployment(podTemplate('env: [{name: B, value: b}]'))}
    ${applyWebAs}=other&dryRun=All&force=true ${zeroReplicaDeployment(podTemplate('env: [{name: A, value: c}]'))}
    kubectl apply -f - < ${zeroReplicaDeployment(podTemplate('env: [{name: A, value: b}]'))}
    kubectl apply -f - < ${serviceYaml('ports: [{name: tcp, port: 53}]')}
    kubectl apply -f - < ${serviceYaml(bothProtocols)}
    GET v1/services/web
    APPLY v1/services/web?fieldManager=helm&force=true ${serviceYaml(bothProtocols)}
    snapshot end`,
  ),
  scriptedScenario(
    'chart-database',
    `
    create {${manifestHeader('v1', 'PersistentVolume', '$NS')}, spec: {storageClassName: $NS, capacity: {storage: 1Gi},
      accessModes: [ReadWriteOnce], hostPath: {path: /data}}}
    phase persistentvolumes/$NS Available
    create {${manifestHeader('v1', 'PersistentVolumeClaim', 'data-db-0')}, spec: {storageClassName: $NS,
      accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
    phase persistentvolumeclaims/data-db-0 Bound
    create ${serviceYaml('clusterIP: None, publishNotReadyAddresses: true, ports: [{port: 5432}]')}
    APPLY apps/v1/statefulsets/db?fieldManager=helm ${databaseYaml('1Gi')}
    ready
    APPLY apps/v1/statefulsets/db?fieldManager=helm ${databaseYaml('1024Mi')}
    APPLY apps/v1/statefulsets/db?fieldManager=helm ${databaseYaml('2Gi')}
    MERGE v1/persistentvolumeclaims/data-db-0 {spec: {resources: {requests: {storage: 2Gi}}}}
    kubectl delete statefulset db --cascade=orphan
    APPLY apps/v1/statefulsets/db?fieldManager=helm ${databaseYaml('2Gi')}
    snapshot replaced
    kubectl rollout status statefulset/db
    kubectl describe statefulset,pvc`,
  ),
  scriptedScenario(
    'chart-service-types',
    `
    APPLY v1/services/web?fieldManager=helm ${serviceYaml(`type: LoadBalancer, loadBalancerClass: example.com/a,
      externalTrafficPolicy: Local, sessionAffinity: ClientIP, ports: [{port: 80}]`)}
    MERGE v1/services/web/status {status: {loadBalancer: {ingress: [{ip: 192.0.2.9}, {hostname: example.com}]}}}
    GET v1/services table
    APPLY v1/services/web?fieldManager=helm ${serviceYaml('type: NodePort, ports: [{port: 81}]')}
    PUT v1/services/web?fieldManager=helm ${serviceYaml('ports: [{port: 80}]')}
    MERGE v1/services/web {spec: {clusterIP: None}}
    settle
    MERGE v1/services/web {spec: {type: ExternalName, externalName: example.com, internalTrafficPolicy: null}}
    GET v1/services
    MERGE v1/services/web {spec: {type: ClusterIP, clusterIP: None, externalName: null}}
    snapshot end`,
  ),
  scriptedScenario(
    'chart-replicas-handover',
    `
    ${applyWebAs}=helm quiet {${webDeploymentHeader}, spec: {replicas: 1, ${webSelector}, ${podTemplate()}}}
    ready
    PUT apps/v1/deployments/web/scale?fieldManager=scaler {${manifestHeader('autoscaling/v1', 'Scale', 'web')}, spec: {replicas: 2}}
    ready
    ${applyWebAs}=helm {${webDeploymentHeader}, spec: {replicas: 1, ${webSelector}, ${podTemplate()}}}
    ${applyWebAs}=helm {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate()}}}
    JSON apps/v1/deployments/web [{op: replace, path: /metadata/managedFields, value: [{}]}]
    ${applyWebAs}=flux {${webDeploymentHeader}, spec: {replicas: 1}}
    ${applyWebAs}=flux {${webDeploymentHeader}, spec: {minReadySeconds: 0, revisionHistoryLimit: 10}}
    snapshot end`,
  ),
  scriptedScenario(
    'chart-unset-values',
    `
    ${applyWebAs}=helm ${zeroReplicaDeployment(`revisionHistoryLimit: 3, ${podTemplate('args: [a], env: [{name: A}], resources: {limits: {cpu: 1}}')}`)}
    settle
    ${applyWebAs}=other&dryRun=All ${zeroReplicaDeployment(`revisionHistoryLimit: null, ${podTemplate('args: null, env: null, resources: null')}`)}
    ${applyWebAs}=other&dryRun=All&force=true ${zeroReplicaDeployment(`revisionHistoryLimit: null, ${podTemplate(nullArgsAndEnv)}`)}
    ${applyWebAs}=helm&dryRun=All ${zeroReplicaDeployment(`revisionHistoryLimit: null, ${podTemplate('args: null, env: null, resources: null')}`)}
    ${applyWebAs}=helm&dryRun=All ${zeroReplicaDeployment(podTemplate('env: [{name: A, value: true}]'))}
    ${applyWebAs}=helm&dryRun=All ${zeroReplicaDeployment(podTemplate('env: {A: a}'))}
    APPLY v1/configmaps/a?fieldManager=helm {${manifestHeader('v1', 'ConfigMap', 'a', 'labels: {version: 1}')}}
    APPLY v1/configmaps/a?fieldManager=helm {${manifestHeader('v1', 'ConfigMap', 'a')}, data: {a: null}}
    APPLY v1/configmaps/a?fieldManager=helm {${manifestHeader('v1', 'ConfigMap', 'a')}, data: null}`,
  ),
];
