import { createAuthority } from '@kubelab/pki';
import { commonNameAttribute, createCsr } from './auth/certificate-requests.js';

const { certPem } = await createAuthority('sample', {
  nowMs: Date.UTC(2026, 0),
  days: 1,
  serialNumber: Uint8Array.of(1),
});

/** A typical object of a kind, optionally with a status and the cells of its table row in kubectl. */
export interface Sample {
  readonly name?: string;
  readonly status?: object;
  /**
   * The expected table columns, from Kubernetes' pkg/printers/internalversion. Columns after the "|" appear
   * only with `-o wide`.
   */
  readonly headers?: string;
  /**
   * The expected first cells of the table row. A regular expression stands for a varying value, such as the
   * age.
   */
  readonly cells?: readonly unknown[];
  readonly [field: string]: unknown;
}

const containers = [{ name: 'c', image: 'nginx:1' }];
const labels = { app: 'web' };
const template = { metadata: { labels }, spec: { containers } };
const jobPodTemplate = { spec: { containers, restartPolicy: 'Never' } };
const selector = { matchLabels: labels };
const storageAmount = { storage: '1Gi' };
const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }];
const webhook = {
  name: 'hook.example.com',
  clientConfig: { service: { name: 'hook', namespace: 'default' } },
  rules,
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
};
const matchConstraints = { resourceRules: rules };
const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' };
const subjects = [{ kind: 'User', name: 'jane', apiGroup: 'rbac.authorization.k8s.io' }];
const policyRules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
const csrPem = createCsr([[commonNameAttribute('jane')]]).pem;
const trueCondition = (type: string) => ({
  type,
  status: 'True',
  lastTransitionTime: '2026-01-01T00:00:00Z',
  reason: 'Test',
  message: 'tested',
});
const deviceRequest = { name: 'gpu', exactly: { deviceClassName: 'gpu.example.com' } };

/**
 * One valid object of every built-in kind, for tests that cover all kinds. Keyed by kind, or by
 * `group/version kind` if two kinds have the same name.
 */
export const samples: Readonly<Record<string, Sample>> = {
  ConfigMap: { headers: 'Name Data Age', data: { a: '1' }, cells: ['sample', 1] },
  Endpoints: {
    headers: 'Name Endpoints Age',
    subsets: [{ addresses: [{ ip: '10.0.0.1' }], ports: [{ port: 80 }] }],
  },
  'v1 Event': {
    headers: 'Last-Seen Type Reason Object Message | Subobject Source First-Seen Count Name',
    involvedObject: { kind: 'Pod', name: 'x', namespace: 'default' },
    reason: 'Test',
    type: 'Normal',
  },
  'events.k8s.io/v1 Event': {
    headers: 'Last-Seen Type Reason Object Message | Subobject Source First-Seen Count Name',
    regarding: { kind: 'Pod', name: 'x', namespace: 'default' },
    eventTime: '2026-01-01T00:00:00.000000Z',
    reportingController: 'example.com/test',
    reportingInstance: 'test-0',
    action: 'Testing',
    reason: 'Test',
    type: 'Normal',
    note: 'tested',
  },
  LimitRange: { headers: 'Name Created-At', spec: { limits: [{ type: 'Container', max: { cpu: '1' } }] } },
  Namespace: { headers: 'Name Status Age', status: { phase: 'Active' }, cells: ['sample', 'Active'] },
  Node: {
    headers:
      'Name Status Roles Age Version | Internal-IP External-IP OS-Image Kernel-Version Container-Runtime',
    status: { conditions: [trueCondition('Ready')] },
    cells: ['sample', 'Ready', '<none>'],
  },
  PersistentVolume: {
    headers:
      'Name Capacity Access-Modes Reclaim-Policy Status Claim StorageClass VolumeAttributesClass Reason Age | VolumeMode',
    spec: {
      capacity: storageAmount,
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: '/data' },
      storageClassName: 'slow',
    },
    status: { phase: 'Available' },
    cells: ['sample', '1Gi', 'RWO', 'Retain', 'Available', '', 'slow', '<unset>', ''],
  },
  PersistentVolumeClaim: {
    headers: 'Name Status Volume Capacity Access-Modes StorageClass VolumeAttributesClass Age | VolumeMode',
    spec: { accessModes: ['ReadWriteMany'], resources: { requests: storageAmount }, volumeName: 'v' },
    status: { phase: 'Bound', capacity: storageAmount, accessModes: ['ReadWriteMany'] },
    cells: ['sample', 'Bound', 'v', '1Gi', 'RWX', 'standard', '<unset>'],
  },
  Pod: {
    headers: 'Name Ready Status Restarts Age | IP Node Nominated-Node Readiness-Gates',
    spec: { containers },
    status: { phase: 'Running' },
    cells: ['sample', '0/1', 'Running', '0'],
  },
  PodTemplate: {
    headers: 'Name Containers Images Pod-Labels',
    template,
    cells: ['sample', 'c', 'nginx:1', 'app=web'],
  },
  ReplicationController: {
    headers: 'Name Desired Current Ready Age | Containers Images Selector',
    spec: { template },
    status: { replicas: 1, readyReplicas: 1 },
    cells: ['sample', 1, 1, 1],
  },
  ResourceQuota: {
    headers: 'Name Request Limit Age',
    spec: { hard: { 'limits.cpu': '2', pods: '10' } },
    status: { hard: { 'limits.cpu': '2', pods: '10' }, used: { 'limits.cpu': '1', pods: '3' } },
    cells: ['sample', 'pods: 3/10', 'limits.cpu: 1/2'],
  },
  Secret: { headers: 'Name Type Data Age', stringData: { a: '1' }, cells: ['sample', 'Opaque', 1] },
  ServiceAccount: { headers: 'Name Age', cells: ['sample'] },
  Service: {
    headers: 'Name Type Cluster-IP External-IP Port(s) Age | Selector',
    spec: { ports: [{ port: 80 }] },
    status: { conditions: [trueCondition('Ready')] },
  },
  ControllerRevision: {
    headers: 'Name Controller Revision Age',
    revision: 3,
    data: { spec: { any: ['thing'] } },
    cells: ['sample', '<none>', 3],
  },
  DaemonSet: {
    headers: 'Name Desired Current Ready Up-to-date Available Node-Selector Age | Containers Images Selector',
    spec: { selector, template },
    status: { desiredNumberScheduled: 2, currentNumberScheduled: 1, numberMisscheduled: 0, numberReady: 1 },
    cells: ['sample', 2, 1, 1, 0, 0, '<none>'],
  },
  Deployment: {
    headers: 'Name Ready Up-to-date Available Age | Containers Images Selector',
    spec: { selector, template },
    status: { replicas: 1, readyReplicas: 1 },
    cells: ['sample', '1/1', 0, 0],
  },
  ReplicaSet: {
    headers: 'Name Desired Current Ready Age | Containers Images Selector',
    spec: { selector, template },
    status: { replicas: 1 },
    cells: ['sample', 1, 1, 0],
  },
  StatefulSet: {
    headers: 'Name Ready Age | Containers Images',
    spec: {
      selector,
      template,
      serviceName: 'web',
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: storageAmount } },
        },
      ],
    },
    status: { replicas: 1, readyReplicas: 1 },
    cells: ['sample', '1/1'],
  },
  'autoscaling/v2 HorizontalPodAutoscaler': {
    headers: 'Name Reference Targets MinPods MaxPods Replicas Age',
    spec: {
      scaleTargetRef,
      maxReplicas: 5,
      metrics: [
        {
          type: 'Resource',
          resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
        },
        {
          type: 'Pods',
          pods: { metric: { name: 'rps' }, target: { type: 'AverageValue', averageValue: '10' } },
        },
      ],
      behavior: { scaleDown: { stabilizationWindowSeconds: 60 } },
    },
    status: { desiredReplicas: 2, currentReplicas: 1 },
    cells: ['sample', 'Deployment/web', 'cpu: <unknown>/50%, <unknown>/10', '1', 5, 1],
  },
  'autoscaling/v1 HorizontalPodAutoscaler': {
    headers: 'Name Reference Targets MinPods MaxPods Replicas Age',
    spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 5, targetCPUUtilizationPercentage: 70 },
    status: { desiredReplicas: 2, currentReplicas: 2, currentCPUUtilizationPercentage: 35 },
    cells: ['sample', 'Deployment/web', 'cpu: 35%/70%', '2', 5, 2],
  },
  CronJob: {
    headers: 'Name Schedule Timezone Suspend Active Last-Schedule Age | Containers Images Selector',
    spec: {
      schedule: '*/5 * * * *',
      timeZone: 'Etc/UTC',
      jobTemplate: { spec: { template: jobPodTemplate } },
    },
    status: { active: [{ name: 'x' }] },
    cells: ['sample', '*/5 * * * *', 'Etc/UTC', 'False', 1, '<none>'],
  },
  Job: {
    headers: 'Name Status Completions Duration Age | Containers Images Selector',
    spec: { completions: 3, template: jobPodTemplate },
    status: {
      succeeded: 1,
      startTime: '2026-01-01T00:00:00Z',
      completionTime: '2026-01-01T00:01:30Z',
      conditions: ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' })),
    },
    cells: ['sample', 'Complete', '1/3', '90s'],
  },
  CertificateSigningRequest: {
    headers: 'Name Age SignerName Requestor RequestedDuration Condition',
    spec: {
      request: Buffer.from(csrPem).toString('base64'),
      signerName: 'example.com/signer',
      usages: ['client auth'],
      expirationSeconds: 3600,
    },
    status: { certificate: btoa(certPem) },
    cells: ['sample', /./, 'example.com/signer', 'kubernetes-admin', '60m', 'Pending,Issued'],
  },
  Lease: { headers: 'Name Holder Age', spec: { holderIdentity: 'me' }, cells: ['sample', 'me'] },
  EndpointSlice: {
    headers: 'Name AddressType Ports Endpoints Age',
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'] }],
    ports: [{ port: 80 }],
  },
  Ingress: {
    headers: 'Name Class Hosts Address Ports Age',
    spec: {
      ingressClassName: 'nginx',
      rules: [
        {
          host: 'a.example.com',
          http: {
            paths: [
              { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } },
            ],
          },
        },
      ],
      tls: [{ hosts: ['a.example.com'], secretName: 'tls' }],
    },
    status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    cells: ['sample', 'nginx', 'a.example.com', '192.0.2.1', '80, 443'],
  },
  IngressClass: {
    headers: 'Name Controller Parameters Age',
    spec: { controller: 'example.com/c', parameters: { apiGroup: 'e.com', kind: 'P', name: 'x' } },
    cells: ['sample', 'example.com/c', 'P.e.com/x'],
  },
  IPAddress: {
    headers: 'Name ParentRef',
    name: '10.96.0.9',
    spec: { parentRef: { resource: 'services', namespace: 'default', name: 'web' } },
    cells: ['10.96.0.9', 'services/default/web'],
  },
  NetworkPolicy: {
    headers: 'Name Pod-Selector Age',
    spec: {
      podSelector: selector,
      egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/8' } }], ports: [{ port: 53 }] }],
    },
    cells: ['sample', 'app=web'],
  },
  ServiceCIDR: {
    headers: 'Name CIDRs Age',
    spec: { cidrs: ['10.1.0.0/16'] },
    status: { conditions: [trueCondition('Ready')] },
    cells: ['sample', '10.1.0.0/16'],
  },
  RuntimeClass: { headers: 'Name Handler Age', handler: 'runc', cells: ['sample', 'runc'] },
  PodDisruptionBudget: {
    headers: 'Name Min-Available Max-Unavailable Allowed-Disruptions Age',
    spec: { minAvailable: '50%', selector },
    status: { disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 },
    cells: ['sample', '50%', 'N/A', 1],
  },
  ClusterRole: { headers: 'Name Created-At', rules: policyRules },
  Role: { headers: 'Name Created-At', rules: policyRules },
  ClusterRoleBinding: {
    headers: 'Name Role Age | Users Groups ServiceAccounts',
    roleRef,
    subjects,
    cells: ['sample', 'ClusterRole/view', /./, 'jane'],
  },
  RoleBinding: {
    headers: 'Name Role Age | Users Groups ServiceAccounts',
    roleRef,
    subjects,
    cells: ['sample', 'ClusterRole/view', /./, 'jane'],
  },
  DeviceClass: { headers: 'Name Age', spec: { selectors: [{ cel: { expression: 'true' } }] } },
  ResourceClaim: {
    headers: 'Name State Age',
    spec: { devices: { requests: [deviceRequest] } },
    status: { allocation: { devices: {} }, reservedFor: [{ resource: 'pods', name: 'x', uid: 'u' }] },
    cells: ['sample', 'allocated,reserved'],
  },
  ResourceClaimTemplate: { headers: 'Name Age', spec: { spec: { devices: { requests: [deviceRequest] } } } },
  ResourceSlice: {
    headers: 'Name Node Driver Pool Age',
    spec: {
      driver: 'gpu.example.com',
      nodeName: 'node-1',
      pool: { name: 'p', generation: 1, resourceSliceCount: 1 },
      devices: [{ name: 'gpu-0' }],
    },
    cells: ['sample', 'node-1', 'gpu.example.com', 'p'],
  },
  PriorityClass: {
    headers: 'Name Value Global-Default Age PreemptionPolicy',
    value: 1000,
    cells: ['sample', 1000, false, /./, 'PreemptLowerPriority'],
  },
  CSIDriver: {
    headers: 'Name AttachRequired PodInfoOnMount StorageCapacity TokenRequests RequiresRepublish Modes Age',
    spec: { tokenRequests: [{ audience: 'a' }] },
    cells: ['sample', true, false, false, 'a', false, 'Persistent'],
  },
  CSINode: {
    headers: 'Name Drivers Age',
    spec: { drivers: [{ name: 'd', nodeID: 'n' }] },
    cells: ['sample', 1],
  },
  CSIStorageCapacity: {
    headers: 'Name Created-At',
    storageClassName: 'slow',
    capacity: '10Gi',
    cells: ['sample', /^\d{4}-.+Z$/],
  },
  StorageClass: {
    headers: 'Name Provisioner ReclaimPolicy VolumeBindingMode AllowVolumeExpansion Age',
    provisioner: 'example.com/p',
    cells: ['sample', 'example.com/p', 'Delete', 'Immediate', false],
  },
  VolumeAttachment: {
    headers: 'Name Attacher PV Node Attached Age',
    spec: { attacher: 'd', nodeName: 'node-1', source: { persistentVolumeName: 'v' } },
    status: { attached: true },
    cells: ['sample', 'd', 'v', 'node-1', true],
  },
  VolumeAttributesClass: {
    headers: 'Name DriverName Age',
    driverName: 'd',
    parameters: { a: 'b' },
    cells: ['sample', 'd'],
  },
  MutatingAdmissionPolicy: {
    headers: 'Name Mutations ParamKind Age',
    spec: {
      matchConstraints,
      reinvocationPolicy: 'Never',
      mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } }],
    },
    cells: ['sample', 1, '<unset>'],
  },
  MutatingAdmissionPolicyBinding: {
    headers: 'Name PolicyName ParamRef Age',
    spec: { policyName: 'p' },
    cells: ['sample', 'p', '<unset>'],
  },
  MutatingWebhookConfiguration: { headers: 'Name Webhooks Age', webhooks: [webhook], cells: ['sample', 1] },
  ValidatingAdmissionPolicy: {
    headers: 'Name Validations ParamKind Age',
    spec: {
      matchConstraints,
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      validations: [{ expression: 'true' }],
    },
    status: { observedGeneration: 1 },
    cells: ['sample', 1, 'v1/ConfigMap'],
  },
  ValidatingAdmissionPolicyBinding: {
    headers: 'Name PolicyName ParamRef Age',
    spec: {
      policyName: 'p',
      validationActions: ['Deny'],
      paramRef: { name: 'x', namespace: 'n', parameterNotFoundAction: 'Deny' },
    },
    cells: ['sample', 'p', 'n/x'],
  },
  ValidatingWebhookConfiguration: { headers: 'Name Webhooks Age', webhooks: [webhook], cells: ['sample', 1] },
  CustomResourceDefinition: {
    headers: 'Name Scope Versions Created-At | Group Kind ShortNames Established',
    name: 'things.example.com',
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'things', kind: 'Thing' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: {
              type: 'object',
              properties: { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
            },
          },
        },
      ],
    },
    status: {
      acceptedNames: { plural: 'things', kind: 'Thing' },
      conditions: [trueCondition('Established')],
    },
  },
  APIService: {
    headers: 'Name Service Available Age',
    name: 'v1.metrics.example.com',
    spec: {
      group: 'metrics.example.com',
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      service: { name: 'metrics', namespace: 'kube-system' },
      insecureSkipTLSVerify: true,
    },
    status: { conditions: [trueCondition('Available')] },
    cells: ['v1.metrics.example.com', 'kube-system/metrics', 'True'],
  },
  FlowSchema: {
    headers: 'Name PriorityLevel MatchingPrecedence DistinguisherMethod Age MissingPL',
    spec: {
      priorityLevelConfiguration: { name: 'global-default' },
      distinguisherMethod: { type: 'ByUser' },
      rules: [
        {
          subjects: [{ kind: 'Group', group: { name: 'system:authenticated' } }],
          resourceRules: [
            { verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true, namespaces: ['*'] },
          ],
        },
      ],
    },
    status: { conditions: [{ type: 'Dangling', status: 'False' }] },
    cells: ['sample', 'global-default', 1000, 'ByUser', /./, 'False'],
  },
  PriorityLevelConfiguration: {
    headers: 'Name Type NominalConcurrencyShares Queues HandSize QueueLengthLimit Age',
    spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } },
    status: { conditions: [trueCondition('Test')] },
    cells: ['sample', 'Limited', 30, 64, 8, 50],
  },
  ClusterTrustBundle: {
    headers: 'Name SignerName',
    spec: { trustBundle: certPem },
    cells: ['sample', '<none>'],
  },
  PodCertificateRequest: {
    headers: 'Name PodName ServiceAccountName NodeName SignerName State',
    spec: {
      signerName: 'example.com/pods',
      podName: 'web',
      podUID: '1',
      serviceAccountName: 'default',
      serviceAccountUID: '2',
      nodeName: 'node-1',
      nodeUID: '3',
      stubPKCS10Request: createCsr([]).pem.split('\n')[1],
    },
    status: { conditions: [trueCondition('Denied')] },
    cells: ['sample', 'web', 'default', 'node-1', 'example.com/pods', 'Denied'],
  },
  DeviceTaintRule: {
    headers: 'Name Key Value Effect TimeAdded Age',
    spec: { deviceSelector: { driver: 'gpu.example.com' }, taint: { key: 'broken', effect: 'NoSchedule' } },
    status: { conditions: [trueCondition('EvictionInProgress')] },
    cells: ['sample', 'broken', '', 'NoSchedule', /^\d+s$/],
  },
  StorageVersionMigration: {
    headers: 'Name Resource Status Age',
    spec: { resource: { group: 'apps', resource: 'deployments' } },
    status: { conditions: [trueCondition('Running')] },
    cells: ['sample', 'deployments.apps', 'Running'],
  },
};
