/**
 * Fixtures for comparing `describe` between the stock and the built-in kubectl. Objects named `rich` set many
 * optional fields, and objects named `plain` set few.
 */
import { objectYaml, signingRequest } from './objects.js';

const zoneRequirement = '{ key: zone, operator: In, values: [a, b] }';
const pvcSpec = 'accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }';
const podSpec = `automountServiceAccountToken: false, nodeSelector: { a: b, c: d },
  securityContext: { seccompProfile: { type: RuntimeDefault } }, readinessGates: [{ conditionType: a.b/c }],
  tolerations: [{ key: z, value: b, effect: NoSchedule }, { operator: Exists }],
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule }],
  initContainers: [{ name: first, image: a, command: [sh, -c, "a\\n\\nb\\n"] }],
  containers: [{ name: app, image: a, ports: [{ containerPort: 80, name: http }, { containerPort: 81 }],
    securityContext: { seccompProfile: { type: Localhost, localhostProfile: a } },
    resources: { limits: { cpu: 500m }, requests: { memory: 64Mi } },
    livenessProbe: { httpGet: { path: /a, port: http } }, readinessProbe: { exec: { command: [a, b] } },
    envFrom: [{ configMapRef: { name: a }, prefix: P }],
    env: [{ name: A, valueFrom: { fieldRef: { fieldPath: metadata.name } } },
      { name: B, valueFrom: { fieldRef: { fieldPath: "metadata.labels['app']" } } },
      { name: C, valueFrom: { resourceFieldRef: { resource: limits.cpu } } },
      { name: D, valueFrom: { resourceFieldRef: { resource: limits.memory } } },
      { name: E, valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: 1Mi } } },
      { name: F, valueFrom: { secretKeyRef: { name: a, key: b } } }],
    volumeMounts: [{ name: a, mountPath: /a, subPath: b }] }],
  volumes: [{ name: a, hostPath: { path: /a } }, { name: b, nfs: { server: a, path: /b } },
    { name: c, downwardAPI: { items: [{ path: a, fieldRef: { fieldPath: metadata.name } }] } },
    { name: d, persistentVolumeClaim: { claimName: rich } }, { name: e, csi: { driver: a } },
    { name: f, projected: { sources: [{ secret: { name: a } }, { configMap: { name: a } }] } },
    { name: g, ephemeral: { volumeClaimTemplate: { spec: { ${pvcSpec} } } } }]`;
const makePv = (name: string, spec: string) =>
  objectYaml(
    'v1 PersistentVolume',
    name,
    `spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteMany, ReadWriteOnce], ${spec} }`,
  );
const averageTarget = 'target: { type: AverageValue, averageValue: 5 }';
const cpuUtilization = 'name: cpu, target: { type: Utilization, averageUtilization: 50 }';
const makeHpa = (name: string, spec: string, status = '') =>
  objectYaml(
    'autoscaling/v2 HorizontalPodAutoscaler',
    name,
    `spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: a }, maxReplicas: 3, ${spec} }, ${status}`,
  );

export const describedObjects = [
  objectYaml('v1 ServiceAccount', 'default'),
  objectYaml('v1 Pod', 'rich', `spec: { ${podSpec} }`),
  objectYaml(
    'v1 ReplicationController',
    'rich',
    `spec: { template: { metadata: { labels: { a: b, c: d } }, spec: { ${podSpec} } } }`,
  ),
  makeHpa('plain', ''),
  makeHpa(
    'rich',
    `behavior: { scaleDown: { stabilizationWindowSeconds: 60 } }, metrics: [{ type: Resource, resource: { ${cpuUtilization} } },
      { type: Resource, resource: { name: memory, ${averageTarget} } }, { type: Pods, pods: { metric: { name: a }, ${averageTarget} } },
      { type: ContainerResource, containerResource: { container: a, ${cpuUtilization} } },
      { type: External, external: { metric: { name: a }, target: { type: Value, value: 2 } } },
      { type: Object, object: { metric: { name: a }, describedObject: { kind: Service, name: a }, ${averageTarget} } }]`,
    `status: { desiredReplicas: 2, conditions: [{ type: AbleToScale, status: "True", reason: Ready, message: a text }],
      currentMetrics: [{ type: Resource, resource: { name: cpu, current: { averageUtilization: 3, averageValue: 1m } } }] }`,
  ),
  makePv(
    'host',
    'hostPath: { path: /a }, storageClassName: manual, claimRef: { namespace: default, name: rich }',
  ),
  makePv(
    'local',
    `local: { path: /a }, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [${zoneRequirement}, ${zoneRequirement}] }] } }`,
  ),
  makePv('csi', 'csi: { driver: a, volumeHandle: b, volumeAttributes: { a: b, c: d } }'),
  objectYaml(
    'v1 PersistentVolumeClaim',
    'rich',
    `spec: { ${pvcSpec}, dataSource: { kind: PersistentVolumeClaim, name: a } }`,
  ),
  objectYaml('storage.k8s.io/v1 StorageClass', 'plain', 'provisioner: a'),
  objectYaml(
    'storage.k8s.io/v1 StorageClass',
    'rich',
    `provisioner: a, parameters: { a: b }, mountOptions: [ro], allowVolumeExpansion: true,
      allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [a] }] }]`,
    'annotations: { storageclass.kubernetes.io/is-default-class: "true" }',
  ),
  objectYaml('storage.k8s.io/v1 VolumeAttributesClass', 'rich', 'driverName: a, parameters: { a: b }'),
  objectYaml(
    'storage.k8s.io/v1 CSINode',
    'rich',
    'spec: { drivers: [{ name: a, nodeID: b, allocatable: { count: 2 }, topologyKeys: [zone] }] }',
  ),
  objectYaml(
    'v1 Service',
    'rich',
    `spec: { type: LoadBalancer, ports: [{ name: a, port: 80, nodePort: 30080 }], loadBalancerSourceRanges: [192.0.2.0/24],
      trafficDistribution: PreferClose }, status: { loadBalancer: { ingress: [{ ip: 192.0.2.9 }] } }`,
  ),
  objectYaml(
    'v1 Endpoints',
    'rich',
    'subsets: [{ addresses: [{ ip: 192.0.2.1 }, { ip: 192.0.2.2 }], ports: [{ port: 80 }] }]',
  ),
  objectYaml('discovery.k8s.io/v1 EndpointSlice', 'plain', 'addressType: IPv4'),
  objectYaml(
    'discovery.k8s.io/v1 EndpointSlice',
    'rich',
    'addressType: IPv4, ports: [{ port: 80 }], endpoints: [{ addresses: [192.0.2.1], targetRef: { kind: Pod, name: a } }]',
  ),
  objectYaml(
    'networking.k8s.io/v1 IngressClass',
    'rich',
    'spec: { controller: a.example/b, parameters: { kind: A, name: b } }',
  ),
  objectYaml(
    'networking.k8s.io/v1 NetworkPolicy',
    'rich',
    `spec: { podSelector: { matchExpressions: [${zoneRequirement}] }, egress: [{}], ingress: [{ ports: [{ port: 80 }],
      from: [{ podSelector: {}, namespaceSelector: {} }, { ipBlock: { cidr: 192.0.2.0/24 } }] }] }`,
  ),
  objectYaml('scheduling.k8s.io/v1 PriorityClass', 'rich', 'value: 5, description: a text'),
  signingRequest,
  objectYaml('v1 LimitRange', 'rich', 'spec: { limits: [{ type: Container, max: { cpu: 2 } }] }'),
  objectYaml(
    'v1 ResourceQuota',
    'rich',
    'spec: { hard: { pods: 2 }, scopes: [NotTerminating, BestEffort] }, status: { hard: { pods: 2 } }',
  ),
  objectYaml('coordination.k8s.io/v1 Lease', 'rich', 'spec: { holderIdentity: a }'),
];

/** The comparison runs `describe TYPE` for each of these types. */
export const describedTypes =
  'po rc hpa pv pvc sc vac csinode svc ep endpointslice ingressclass netpol pc csr limits quota lease ns ip servicecidr crd'.split(
    ' ',
  );
