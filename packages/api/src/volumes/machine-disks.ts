/*
 * The folder layout of the disks that kubelab's single-machine cloud provider offers (docs/tasks/volumes.md).
 * The driver's controller, in the cloud-controller-manager, and its node plugins, in the kubelets, share one
 * folder:
 *
 *   ID/                                the data of a disk
 *   .state/ID/disk.json                its size and origin
 *   .state/ID/attached/NODE/device     a link to the data; pods of that node reach the data only through it
 *   .state/ID/attached/NODE/guard-*    a named pipe for each pod, which the pod's guard reads
 *
 * A guard is a helper process that kills its pod and exits when it reads the line `end`. A pipe without a
 * reader therefore means that the pod is not running. A node plugin starts the guard before it checks that
 * the device exists, and the controller removes the device before it lists the guards. This order ensures
 * that no pod keeps using a detached disk.
 */

export const diskDriver = 'disk.csi.kubelab.dev';
export const diskGuardPrefix = 'guard-';

/** Whether the id of a disk or node is valid as a folder name. */
export function isValidFolderName(id: string): boolean {
  return /^[A-Za-z0-9][\w.-]{0,252}$/.test(id);
}

export function diskPaths(root: string, id: string) {
  const state = `${root}/.state/${id}`;
  return {
    data: `${root}/${id}`,
    state,
    recordFile: `${state}/disk.json`,
    attachmentsFolder: `${state}/attached`,
    attachment: (node: string) => `${state}/attached/${node}`,
    device: (node: string) => `${state}/attached/${node}/device`,
  };
}
