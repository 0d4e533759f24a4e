import type { Pod } from '../generated/types.js';

/** Lists all objects to which a pod refers by name: `secrets/default/s`, `configmaps/default/c`. */
export function referencedObjects({ metadata, spec, status }: Pod): string[] {
  if (spec === undefined) return [];
  const references: string[] = [];
  const addReference = (resource: string, name: string | undefined) => {
    if (name !== undefined && name !== '') references.push(`${resource}/${metadata.namespace ?? ''}/${name}`);
  };
  addReference('serviceaccounts', spec.serviceAccountName);
  for (const secret of spec.imagePullSecrets ?? []) addReference('secrets', secret.name);
  for (const container of [
    ...(spec.initContainers ?? []),
    // A pod that is not validated yet may lack `containers`.
    ...(spec.containers ?? []),
    ...(spec.ephemeralContainers ?? []),
  ]) {
    for (const { valueFrom } of container.env ?? []) {
      addReference('secrets', valueFrom?.secretKeyRef?.name);
      addReference('configmaps', valueFrom?.configMapKeyRef?.name);
    }
    for (const source of container.envFrom ?? []) {
      addReference('secrets', source.secretRef?.name);
      addReference('configmaps', source.configMapRef?.name);
    }
  }
  for (const volume of spec.volumes ?? []) {
    addReference('configmaps', volume.configMap?.name);
    addReference('persistentvolumeclaims', volume.persistentVolumeClaim?.claimName);
    // The ephemeral-volume controller names the PVC after the pod and the volume.
    if (volume.ephemeral !== undefined)
      addReference('persistentvolumeclaims', `${metadata.name}-${volume.name}`);
    for (const source of volume.projected?.sources ?? []) {
      addReference('secrets', source.secret?.name);
      addReference('configmaps', source.configMap?.name);
    }
    addReference('secrets', volume.secret?.secretName);
    const { azureFile, cephfs, cinder, csi, flexVolume, iscsi, rbd, scaleIO, storageos } = volume;
    addReference('secrets', azureFile?.secretName);
    addReference('secrets', csi?.nodePublishSecretRef?.name);
    for (const source of [cephfs, cinder, flexVolume, iscsi, rbd, scaleIO, storageos])
      addReference('secrets', source?.secretRef?.name);
  }
  for (const claim of spec.resourceClaims ?? []) {
    const generated = status?.resourceClaimStatuses?.find(({ name }) => name === claim.name);
    addReference('resourceclaims', claim.resourceClaimName ?? generated?.resourceClaimName);
  }
  addReference('resourceclaims', status?.extendedResourceClaimStatus?.resourceClaimName);
  return references;
}

/** Returns the first resource type that the pod refers to, such as `secrets`. */
export function firstReferencedResource(pod: Pod): string | undefined {
  const resources = referencedObjects(pod).map((reference) => reference.split('/')[0]);
  if ((pod.spec?.resourceClaims ?? []).length > 0) resources.push('resourceclaims');
  const volumeResources = (pod.spec?.volumes ?? []).map(
    ({ csi, glusterfs, persistentVolumeClaim, ephemeral, projected }) =>
      (projected?.sources?.find((source) => source.clusterTrustBundle) && 'clustertrustbundles') ??
      (projected?.sources?.find((source) => source.podCertificate) && 'podcertificates') ??
      (csi && 'csidrivers (via CSI volumes)') ??
      (glusterfs && 'endpoints (via glusterFS volumes)') ??
      (persistentVolumeClaim && 'persistentvolumeclaims') ??
      (ephemeral && 'persistentvolumeclaims (via ephemeral volumes)'),
  );
  return (
    ['serviceaccounts', 'secrets', 'configmaps', 'resourceclaims'].find((resource) =>
      resources.includes(resource),
    ) ?? volumeResources.find(Boolean)
  );
}
