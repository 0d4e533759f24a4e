import type { RoleTable } from './rules.js';

/**
 * The default Roles of a new cluster, by namespace. Each rule is `verbs | API groups | resources | names`,
 * where `-` is the core group (see rules.ts).
 */
export const namespaceRoles: Readonly<Record<string, RoleTable>> = {
  'kube-system': {
    'kubelab:ingress': [
      'create | - | services',
      'delete patch | - | services | kubelab-ingress',
      'create | discovery.k8s.io | endpointslices',
      'delete get patch | discovery.k8s.io | endpointslices | kubelab-ingress',
    ],
    'extension-apiserver-authentication-reader': [
      'read | - | configmaps | extension-apiserver-authentication',
    ],
    'system:controller:bootstrap-signer': ['read | - | secrets'],
    'system:controller:cloud-provider': ['create read | - | configmaps'],
    'system:controller:token-cleaner': [
      'delete read | - | secrets',
      'create patch update | - events.k8s.io | events',
    ],
    'system::leader-locking-kube-controller-manager': [
      'watch | - | configmaps',
      'get update | - | configmaps | kube-controller-manager',
      'create read update | coordination.k8s.io | leases leasecandidates',
    ],
    'system::leader-locking-kube-scheduler': [
      'watch | - | configmaps',
      'get update | - | configmaps | kube-scheduler',
      'create read update | coordination.k8s.io | leases leasecandidates',
    ],
    // DNS servers create their Service, and maintain its endpoints.
    'kubelab:dns': ['create | - | services', 'create update | discovery.k8s.io | endpointslices'],
  },
  'kube-public': {
    'system:controller:bootstrap-signer': [
      'read | - | configmaps',
      'update | - | configmaps | cluster-info',
      'create patch update | - events.k8s.io | events',
    ],
  },
};

/**
 * The default RoleBindings, by namespace. Subjects are `User:NAME` or `ServiceAccount:NAME` (in kube-system).
 */
export const namespaceRoleBindings: Readonly<
  Record<string, readonly (readonly [name: string, role: string, subjects: readonly string[]])[]>
> = {
  'kube-system': [
    ['kubelab:dns', 'kubelab:dns', ['User:kubelab:dns']],
    ['kubelab:ingress', 'kubelab:ingress', ['User:system:cloud-controller-manager']],
    [
      'system::extension-apiserver-authentication-reader',
      'extension-apiserver-authentication-reader',
      ['User:system:kube-controller-manager', 'User:system:kube-scheduler'],
    ],
    [
      'system::leader-locking-kube-controller-manager',
      'system::leader-locking-kube-controller-manager',
      [
        'User:system:kube-controller-manager',
        'ServiceAccount:kube-controller-manager',
        'ServiceAccount:leader-election-controller',
      ],
    ],
    [
      'system::leader-locking-kube-scheduler',
      'system::leader-locking-kube-scheduler',
      ['User:system:kube-scheduler', 'ServiceAccount:kube-scheduler'],
    ],
    [
      'system:controller:bootstrap-signer',
      'system:controller:bootstrap-signer',
      ['ServiceAccount:bootstrap-signer'],
    ],
    [
      'system:controller:cloud-provider',
      'system:controller:cloud-provider',
      ['ServiceAccount:cloud-provider'],
    ],
    ['system:controller:token-cleaner', 'system:controller:token-cleaner', ['ServiceAccount:token-cleaner']],
  ],
  'kube-public': [
    [
      'system:controller:bootstrap-signer',
      'system:controller:bootstrap-signer',
      ['ServiceAccount:bootstrap-signer'],
    ],
  ],
};
