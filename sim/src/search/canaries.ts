import type { KubeObject } from '@kubelab/api';
import type { EtcdMirror } from '../kubernetes/etcd-mirror.js';
import { clusterObject, deployment } from './operations/manifests.js';

/** A small task that one controller must do while an unrelated resource cannot be listed. */
interface Canary {
  readonly controller: string;
  /** The resources that Kubernetes' controller watches. */
  readonly needs: readonly string[];
  /** Its name begins with `canary`, so that the comparison ignores it. */
  readonly manifest: KubeObject;
  isServed(objects: EtcdMirror): boolean;
}

export const canaries: readonly Canary[] = [
  {
    controller: 'deployment',
    needs: ['deployments.apps', 'replicasets.apps', 'pods'],
    manifest: deployment('canary', { replicas: 0 }),
    isServed: (objects) =>
      objects.list('ReplicaSet').some(({ metadata }) => metadata.name.startsWith('canary')),
  },
  {
    controller: 'clusterrole-aggregation',
    needs: ['clusterroles.rbac.authorization.k8s.io'],
    manifest: clusterObject('rbac.authorization.k8s.io/v1', 'ClusterRole', 'canary', {
      aggregationRule: {
        clusterRoleSelectors: [{ matchLabels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }],
      },
    }),
    isServed: (objects) => Array.isArray(objects.find('ClusterRole', 'canary')?.rules),
  },
];
