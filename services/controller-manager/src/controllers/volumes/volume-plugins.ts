// Reproduces how Kubernetes' PV binder treats in-tree volume plugins.

import { type PersistentVolume, provisionedByAnnotation } from '@kubelab/api';

/** The CSI drivers that do the work of Kubernetes' former built-in provisioners (KEP-625). */
export const migratedDrivers: ReadonlyMap<string, string> = new Map([
  ['kubernetes.io/aws-ebs', 'ebs.csi.aws.com'],
  ['kubernetes.io/azure-disk', 'disk.csi.azure.com'],
  ['kubernetes.io/azure-file', 'file.csi.azure.com'],
  ['kubernetes.io/cinder', 'cinder.csi.openstack.org'],
  ['kubernetes.io/gce-pd', 'pd.csi.storage.gke.io'],
  ['kubernetes.io/portworx-volume', 'pxd.portworx.com'],
  ['kubernetes.io/vsphere-volume', 'csi.vsphere.vmware.com'],
]);

export function isInTreeProvisioner(provisioner: string): boolean {
  return provisioner.startsWith('kubernetes.io/') && !migratedDrivers.has(provisioner);
}

export function hasExternalDeleter({ metadata, spec }: PersistentVolume): boolean {
  const provisioner = metadata.annotations?.[provisionedByAnnotation];
  return provisioner ? !isInTreeProvisioner(provisioner) : spec?.csi !== undefined;
}

/** Returns why Kubernetes' built-in plugins do not delete a released volume, or undefined if they do. */
export function deletionErrorOf({ metadata, spec = {} }: PersistentVolume): string | undefined {
  const path = spec.hostPath?.path;
  if (path !== undefined)
    return /\/tmp\/./.test(path)
      ? undefined
      : `host_path deleter only supports /tmp/.+ but received provided ${path}`;
  const hasPlugin = (spec.nfs ?? spec.iscsi ?? spec.fc) !== undefined;
  return `error getting deleter volume plugin for volume "${metadata.name}": no ${hasPlugin ? 'deletable ' : ''}volume plugin matched`;
}
