import { type RoleTable, writeEventsRule } from './rules.js';

/*
 * Kubernetes' default ClusterRoles
 * (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#default-roles-and-role-bindings), which
 * clients and operators use by name. controller-roles.ts contains the controllers' roles. Each rule is `verbs
 * | API groups | resources | names`, where `-` is the core group (see rules.ts).
 */

const publicInfoPaths = '/healthz /livez /readyz /version /version/';

/**
 * Access to the Lease of one leader election. It is restricted by name, because updating a
 * Lease can end the leader's term.
 */
export const leaderElectionRules = (name: string) => [
  'create | coordination.k8s.io | leases',
  `get update | coordination.k8s.io | leases | ${name}`,
];
const reviewRules = [
  'create | authentication.k8s.io | tokenreviews',
  'create | authorization.k8s.io | subjectaccessreviews',
];

/** The roles that are aggregated into admin, edit and view. bootstrap.ts adds their aggregation labels. */
export const aggregatedRoles: RoleTable = {
  'system:aggregate-to-admin': [
    'create | authorization.k8s.io | localsubjectaccessreviews',
    'read write | rbac.authorization.k8s.io | rolebindings roles',
  ],
  'system:aggregate-to-edit': [
    'read | - | pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy',
    'impersonate | - | serviceaccounts',
    'write | - | pods pods/attach pods/exec pods/portforward pods/proxy',
    'create | - | pods/eviction',
    'write | - | configmaps events persistentvolumeclaims replicationcontrollers replicationcontrollers/scale',
    'write | - | secrets serviceaccounts services services/proxy',
    'create | - | serviceaccounts/token',
    'write | apps | daemonsets deployments deployments/rollback deployments/scale replicasets',
    'write | apps | replicasets/scale statefulsets statefulsets/scale',
    'write | autoscaling | horizontalpodautoscalers',
    'write | batch | cronjobs jobs',
    'write | extensions | daemonsets deployments deployments/rollback deployments/scale ingresses networkpolicies',
    'write | extensions | replicasets replicasets/scale replicationcontrollers/scale',
    'write | policy | poddisruptionbudgets',
    'write | networking.k8s.io | ingresses networkpolicies',
    'read write | coordination.k8s.io | leases',
    'write | resource.k8s.io | resourceclaims resourceclaimtemplates',
  ],
  'system:aggregate-to-view': [
    'read | - | configmaps endpoints persistentvolumeclaims persistentvolumeclaims/status pods',
    'read | - | replicationcontrollers replicationcontrollers/scale serviceaccounts services services/status',
    'read | - | bindings events limitranges namespaces/status pods/log pods/status',
    'read | - | replicationcontrollers/status resourcequotas resourcequotas/status',
    'read | - | namespaces',
    'read | discovery.k8s.io | endpointslices',
    'read | apps | controllerrevisions daemonsets daemonsets/status deployments deployments/scale',
    'read | apps | deployments/status replicasets replicasets/scale replicasets/status',
    'read | apps | statefulsets statefulsets/scale statefulsets/status',
    'read | autoscaling | horizontalpodautoscalers horizontalpodautoscalers/status',
    'read | batch | cronjobs cronjobs/status jobs jobs/status',
    'read | extensions | daemonsets daemonsets/status deployments deployments/scale deployments/status',
    'read | extensions | ingresses ingresses/status networkpolicies replicasets replicasets/scale',
    'read | extensions | replicasets/status replicationcontrollers/scale',
    'read | policy | poddisruptionbudgets poddisruptionbudgets/status',
    'read | networking.k8s.io | ingresses ingresses/status networkpolicies',
    'read | resource.k8s.io | resourceclaims resourceclaims/status resourceclaimtemplates',
  ],
};

/** Rules shared by the Node authorizer and the `system:node` role, which has no subjects by default. */
export const kubeletRules = [
  'create | authentication.k8s.io | tokenreviews',
  'create | authorization.k8s.io | localsubjectaccessreviews subjectaccessreviews',
  'read | - | services',
  'create read | - | nodes',
  'patch update | - | nodes/status',
  'patch update | - | nodes',
  'create patch update | - | events',
  'read | - | pods',
  'create delete | - | pods',
  'patch update | - | pods/status',
  'create | - | pods/eviction',
  'read | - | configmaps secrets',
  'get | - | persistentvolumeclaims persistentvolumes',
  'get | - | endpoints',
  'create read | certificates.k8s.io | certificatesigningrequests',
  'create delete get patch update | coordination.k8s.io | leases',
  'get | storage.k8s.io | volumeattachments',
  'create | - | serviceaccounts/token',
  'get patch update | - | persistentvolumeclaims/status',
  'read | storage.k8s.io | csidrivers',
  'create delete get patch update | storage.k8s.io | csinodes',
  'read | node.k8s.io | runtimeclasses',
  'get | resource.k8s.io | resourceclaims',
  'deletecollection | resource.k8s.io | resourceslices',
];

export const clusterRoles: RoleTable = {
  'cluster-admin': ['* | * | *', '* | *'],
  'system:auth-delegator': reviewRules,
  'system:basic-user': [
    'create | authorization.k8s.io | selfsubjectaccessreviews selfsubjectrulesreviews',
    'create | authentication.k8s.io | selfsubjectreviews',
  ],
  'system:certificates.k8s.io:certificatesigningrequests:nodeclient': [
    'create | certificates.k8s.io | certificatesigningrequests/nodeclient',
  ],
  'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient': [
    'create | certificates.k8s.io | certificatesigningrequests/selfnodeclient',
  ],
  'system:certificates.k8s.io:kube-apiserver-client-approver': [
    'approve | certificates.k8s.io | signers | kubernetes.io/kube-apiserver-client',
  ],
  'system:certificates.k8s.io:kube-apiserver-client-kubelet-approver': [
    'approve | certificates.k8s.io | signers | kubernetes.io/kube-apiserver-client-kubelet',
  ],
  'system:certificates.k8s.io:kubelet-serving-approver': [
    'approve | certificates.k8s.io | signers | kubernetes.io/kubelet-serving',
  ],
  'system:certificates.k8s.io:legacy-unknown-approver': [
    'approve | certificates.k8s.io | signers | kubernetes.io/legacy-unknown',
  ],
  'system:discovery': [`get | /api /api/* /apis /apis/* /openapi /openapi/* ${publicInfoPaths}`],
  'system:heapster': ['read | - | events namespaces nodes pods', 'read | extensions | deployments'],
  'system:kube-aggregator': ['read | - | endpoints services'],
  'system:kube-controller-manager': [
    writeEventsRule,
    ...leaderElectionRules('kube-controller-manager'),
    'create | - | secrets serviceaccounts',
    'delete | - | secrets',
    'get | - | configmaps namespaces secrets serviceaccounts',
    'update | - | secrets serviceaccounts',
    ...reviewRules,
    'list watch | * | *',
    'create | - | serviceaccounts/token',
  ],
  'system:kube-dns': ['list watch | - | endpoints services'],
  'system:kube-scheduler': [
    writeEventsRule,
    'create | coordination.k8s.io | leases',
    'read update | coordination.k8s.io | leases | kube-scheduler',
    'read write | coordination.k8s.io | leasecandidates',
    'read | - | nodes',
    'delete read | - | pods',
    'create | - | bindings pods/binding',
    'patch update | - | pods/status',
    'read | - | replicationcontrollers services',
    'read | apps extensions | replicasets',
    'read | apps | statefulsets',
    'read | policy | poddisruptionbudgets',
    'read | - | persistentvolumeclaims persistentvolumes',
    ...reviewRules,
    'read | storage.k8s.io | csinodes volumeattachments',
    'read | - | namespaces',
    'read | storage.k8s.io | csidrivers',
    'read | storage.k8s.io | csistoragecapacities',
    'read | resource.k8s.io | deviceclasses',
    'patch read update | resource.k8s.io | resourceclaims',
    'patch read update | resource.k8s.io | resourceclaims/status',
    'update | - | pods/finalizers',
    'read | resource.k8s.io | resourceslices',
  ],
  'system:kubelet-api-admin': [
    'read | - | nodes',
    'proxy | - | nodes',
    '* | - | nodes/configz nodes/healthz nodes/log nodes/metrics nodes/pods nodes/proxy nodes/stats',
  ],
  'system:monitoring': [
    'get | /healthz /healthz/* /livez /livez/* /metrics /metrics/slis /readyz /readyz/*',
    'get | - | nodes/metrics',
  ],
  'system:node': [...kubeletRules, 'get | - | serviceaccounts'],
  'system:node-bootstrapper': ['create read | certificates.k8s.io | certificatesigningrequests'],
  'system:node-problem-detector': ['get | - | nodes', 'patch | - | nodes/status', writeEventsRule],
  'system:node-proxier': [
    'list watch | - | endpoints services',
    'read | - | nodes',
    writeEventsRule,
    'list watch | discovery.k8s.io | endpointslices',
    'list watch | networking.k8s.io | servicecidrs',
  ],
  'system:persistent-volume-provisioner': [
    'create delete read | - | persistentvolumes',
    'read update | - | persistentvolumeclaims',
    'read | storage.k8s.io | storageclasses',
    'watch | - | events',
    writeEventsRule,
  ],
  'system:public-info-viewer': [`get | ${publicInfoPaths}`],
  'system:service-account-issuer-discovery': [
    'get | /.well-known/openid-configuration /.well-known/openid-configuration/',
    'get | /openid/v1/jwks /openid/v1/jwks/',
  ],
  'system:volume-scheduler': [
    'patch read update | - | persistentvolumes',
    'read | storage.k8s.io | storageclasses',
    'patch read update | - | persistentvolumeclaims',
  ],
};
