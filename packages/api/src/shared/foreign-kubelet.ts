import type { Node } from '../generated/types.js';

/**
 * Whether the node's status comes from a kubelet that is not kubelab's, such as the upstream Kubernetes
 * kubelet. Such a kubelet does not serve kubelab's wire protocol.
 */
export function hasForeignKubelet({ status }: Node): boolean {
  const version = status?.nodeInfo?.kubeletVersion ?? '';
  return version !== '' && !version.includes('kubelab');
}

/**
 * `kubelab join-command` writes this ConfigMap. Nodes without a pod CIDR get a subnet of the ConfigMap's
 * `podRange` (docs/tasks/upstream-kubelet.md).
 */
export const joinConfigMap = { namespace: 'kube-system', name: 'kubelab-join' } as const;
