import { deleteVolumePrefix, nodeKind, statusErrors } from '@kubelab/api';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';

/**
 * A Node annotation with `deleteVolumePrefix` makes the kubelet erase a volume, so adding or changing it
 * needs permission to delete the PersistentVolume. Removing it does not.
 */
export function volumeDeletion({ authorizer }: PluginDependencies): AdmissionPlugin {
  return {
    name: 'VolumeDeletion',
    kinds: [nodeKind],
    operations: ['CREATE', 'UPDATE'],
    validate: ({ scope, object: { metadata }, old }) => {
      for (const [key, path] of Object.entries(metadata.annotations ?? {})) {
        if (!key.startsWith(deleteVolumePrefix) || old?.metadata.annotations?.[key] === path) continue;
        const name = key.slice(deleteVolumePrefix.length);
        const volume = { group: '', resource: 'persistentvolumes', subresource: '', namespace: '', name };
        if (authorizer.allows(scope.user, { verb: 'delete', ...volume })) continue;
        const reason = `setting the annotation ${key} requires permission to delete that PersistentVolume`;
        throw statusErrors.forbidden(nodeKind, metadata.name, reason);
      }
    },
  };
}
