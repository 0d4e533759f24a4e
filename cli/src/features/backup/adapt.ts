import { type ConfigMap, kubernetesMinorInRecord, type Secret } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import { NewerFormatError } from '@kubelab/world';
import { adaptServices } from './adapt-addresses.js';
import { adaptNodes } from './adapt-nodes.js';
import { type BackupKeys, deleteKeys, editObjects, listStoredObjects } from './stored-objects.js';
import type { RestoreTarget } from './target.js';

const rootCaName = 'kube-root-ca.crt';
const leaderLeases = ['kube-scheduler', 'kube-controller-manager', 'cloud-controller-manager'];

/**
 * Returns the Kubernetes minor version that wrote the backup. Throws if its storage format is too new. `name`
 * is for that error.
 */
export const storedMinorVersion = (keys: BackupKeys, name = 'the backup'): number =>
  kubernetesMinorInRecord(name, keys.list('/kubelab/format')[0]?.value);

export const isFromOtherCluster = (keys: BackupKeys, caPem: string): boolean =>
  listStoredObjects<ConfigMap>(keys, 'core/configmaps/').some((configMap) =>
    containsOtherCa(configMap, caPem),
  );

const containsOtherCa = ({ metadata, data }: ConfigMap, caPem: string) =>
  metadata.name === rootCaName && data?.['ca.crt'] !== caPem;

/**
 * Throws UsageError unless the backup's etcd keys come from a kubelab cluster whose storage format this
 * release supports.
 */
export function requireKubelabKeys(keys: BackupKeys, path: string): void {
  try {
    storedMinorVersion(keys, `the store in ${path}`);
  } catch (error) {
    if (error instanceof NewerFormatError) throw new UsageError(error.message);
    throw error;
  }
  if (listStoredObjects(keys, 'core/namespaces/').length === 0)
    throw new UsageError(
      `${path} is an etcd snapshot, but not from a kubelab cluster: it has no Namespaces under /registry/core/. Kubernetes uses a different storage layout`,
    );
}

/**
 * Rewrites the parts of a backup's objects that are specific to the source cluster. Returns the differences
 * that the user should know. Throws UsageError if the objects cannot work in the target.
 */
export function adaptToTarget(keys: BackupKeys, target: RestoreTarget): string[] {
  // Removes the registrations of the source cluster's apiservers.
  deleteKeys(keys, '/kubelab/apiservers/');
  // Deletes the leader Leases, so that restarted components need not wait for them to expire.
  for (const name of leaderLeases) keys.delete(`/registry/coordination.k8s.io/leases/kube-system/${name}`);
  const hasOtherCa = adaptCa(keys, target);
  return [
    ...(hasOtherCa ? ['a different CA, so the original certificates and tokens are not valid here'] : []),
    ...adaptServices(keys, target),
    ...adaptNodes(keys, target, hasOtherCa),
  ];
}

/**
 * Returns whether the backup is from a cluster with another CA. If so, puts the target's CA into the
 * ConfigMaps, and deletes the service account tokens, which were signed with the source cluster's key.
 */
function adaptCa(keys: BackupKeys, { caPem }: RestoreTarget): boolean {
  let hasOtherCa = false;
  editObjects<ConfigMap>(keys, 'core/configmaps/', (configMap) => {
    if (!containsOtherCa(configMap, caPem)) return undefined;
    hasOtherCa = true;
    configMap.data = { 'ca.crt': caPem };
    return undefined;
  });
  if (!hasOtherCa) return false;
  editObjects<Secret>(keys, 'core/secrets/', ({ type, data }) => {
    // The token controller issues a new token.
    if (type === 'kubernetes.io/service-account-token') delete data?.token;
    return undefined;
  });
  return true;
}
