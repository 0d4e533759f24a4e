import type { KubeObject } from '@kubelab/api';
import { bootstrapBindings, bootstrapRoles } from './bootstrap.js';
import { parseRule } from './roles/rules.js';

const componentUsers = ['system:kube-scheduler', 'system:kube-controller-manager'];
/**
 * Upstream Kubernetes requires `escalate` from the controller that copies rules into aggregated ClusterRoles.
 */
const escalateRule = parseRule('escalate | rbac.authorization.k8s.io | clusterroles');

/**
 * Returns the extra roles and bindings that kubelab's scheduler and controllers need to run against an
 * upstream kube-apiserver.
 */
export function rolesForExternalCluster(): KubeObject[] {
  return bootstrapBindings({}).flatMap((binding): KubeObject[] => {
    const { name } = binding.metadata;
    const subjects = (binding.subjects ?? []).filter((subject) => componentUsers.includes(subject.name));
    const role = bootstrapRoles({}).find(({ metadata }) => metadata.name === name);
    if (role === undefined || !name.startsWith('kubelab:') || subjects.length === 0) return [];
    const rules = [...(role.rules ?? []), ...(name === 'kubelab:controllers' ? [escalateRule] : [])];
    return [
      { ...role, metadata: { name }, rules },
      { ...binding, metadata: { name }, subjects },
    ];
  });
}
