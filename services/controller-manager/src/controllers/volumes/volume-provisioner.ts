// The kubelab.dev/local provisioner, which backs each PVC with a hostPath directory.

import {
  ApiError,
  compileNodeTerms,
  deletesVolumesAnnotation,
  deleteVolumePrefix,
  inDefaultFolderAnnotation,
  isProvisionedFolder,
  localProvisioner,
  localVolumeFolder,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  powerLossAnnotation,
  provisionedByAnnotation,
  type StorageClass,
  separateFileSystemAnnotation,
} from '@kubelab/api';
import { type CallContext, confirmUnchanged, ignoringNotFound, readLive } from '@kubelab/client';
import { isTrue } from '../../common/conditions.js';
import type { ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind } from '../../kinds.js';
import {
  explainUnsupported,
  isInAllowedTopology,
  listUnenforced,
  topologyTermsOf,
} from './local-settings.js';
import { selectedNodeAnnotation } from './volume-match.js';

const hostnameLabel = 'kubernetes.io/hostname';

/**
 * Chooses the node for Immediate binding: the ready node with the fewest volumes, preferably one without
 * taints. The class must allow the node.
 */
function chooseNode(context: ControllerContext, storageClass: StorageClass): Node | undefined {
  const nodes = context
    .informer<Node>(nodeKind)
    .list()
    .filter((node) => isInAllowedTopology(storageClass, node));
  const volumes = context.informer<PersistentVolume>(persistentVolumeKind).list();
  const volumeCountOf = (node: Node) => volumes.filter((volume) => isPinnedTo(volume, node)).length;
  const readyNodes = nodes.filter(
    (node) => isTrue(node.status?.conditions, 'Ready') && node.spec?.unschedulable !== true,
  );
  const openNodes = readyNodes.filter(
    ({ spec }) => !spec?.taints?.some(({ effect }) => effect !== 'PreferNoSchedule'),
  );
  return (openNodes.length > 0 ? openNodes : readyNodes).sort(
    (a, b) => volumeCountOf(a) - volumeCountOf(b) || (a.metadata.name < b.metadata.name ? -1 : 1),
  )[0];
}

/**
 * Returns the node that the scheduler selected. If that node cannot hold the volume, removes the PVC's
 * annotation, so that the scheduler selects another node, and returns undefined.
 */
async function findSelectedNode(
  context: ControllerContext,
  { claim, storageClass }: { readonly claim: PersistentVolumeClaim; readonly storageClass: StorageClass },
  name: string,
  callContext: CallContext,
): Promise<Node | undefined> {
  // A volume on a deleted node could never be used, so the informer's answer is not enough.
  const node = await readLive<Node>(context, nodeKind, { name }, callContext);
  if (node !== undefined && isInAllowedTopology(storageClass, node)) return node;
  // If the volume exists already, the choice is final. The PVC is bound when the informer reports the volume.
  const volume = await readLive(context, persistentVolumeKind, { name: volumeNameOf(claim) }, callContext);
  if (volume !== undefined) return undefined;
  const { resourceVersion } = claim.metadata;
  const patch = { metadata: { resourceVersion, annotations: { [selectedNodeAnnotation]: null } } };
  await context.client.for(persistentVolumeClaimKind).patch(claim, 'merge', patch, callContext);
  const problem = node === undefined ? 'not found' : 'is not in allowedTopologies';
  const message = `failed to get target node: node "${name}" ${problem}; the scheduler will select another node`;
  context.events.record(claim, {
    type: 'Warning',
    reason: 'ProvisioningFailed',
    message,
    trace: callContext.trace,
  });
  return undefined;
}

const volumeNameOf = ({ metadata }: PersistentVolumeClaim): string => `pvc-${metadata.uid}`;

const hostnameOf = ({ metadata }: Node): string => metadata.labels?.[hostnameLabel] ?? metadata.name;

const isPinnedTo = (volume: PersistentVolume, node: Node): boolean =>
  JSON.stringify(volume.spec?.nodeAffinity ?? '').includes(JSON.stringify(hostnameOf(node)));

function hasSeparateFileSystem({ metadata }: Node): boolean {
  return metadata.annotations?.[separateFileSystemAnnotation] === 'true';
}

/**
 * A shared volume would be a different directory on each node that has its own file system. In a cluster with
 * a single such node, the volume is tied to that node instead.
 */
function explainUnshareable(context: ControllerContext, { parameters }: StorageClass): string | undefined {
  if (parameters?.shared !== 'true') return undefined;
  const nodes = context.informer<Node>(nodeKind).list();
  const separateNode = nodes.find(hasSeparateFileSystem);
  if (separateNode === undefined || nodes.length === 1) return undefined;
  return `the parameter "shared" needs a directory that all nodes share, but ${separateNode.metadata.name} has its own file system. Use a class without that parameter, or start a cluster with 'kubelab up'`;
}

/**
 * Creates a hostPath PV for a PVC. The node's kubelet creates the folder when a pod mounts it for the first
 * time.
 */
export async function provisionLocalVolume(
  context: ControllerContext,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  selectedNode: string | undefined,
  callContext: CallContext,
): Promise<void> {
  const recordEvent = (type: 'Normal' | 'Warning', reason: string, message: string) =>
    context.events.record(claim, { type, reason, message, trace: callContext.trace });
  const node =
    selectedNode === undefined
      ? chooseNode(context, storageClass)
      : await findSelectedNode(context, { claim, storageClass }, selectedNode, callContext);
  if (node === undefined && selectedNode !== undefined) return;
  const volumeDescription = `volume with StorageClass ${JSON.stringify(storageClass.metadata.name)}`;
  const rejectionReason =
    explainUnsupported(claim, storageClass) ?? explainUnshareable(context, storageClass);
  if (node === undefined || rejectionReason !== undefined) {
    const candidates = storageClass.allowedTopologies?.length ? 'node in allowedTopologies' : 'node';
    const failureReason = rejectionReason ?? `no ${candidates} is ready to hold it`;
    recordEvent(
      'Warning',
      'ProvisioningFailed',
      `failed to provision ${volumeDescription}: ${failureReason}`,
    );
    return;
  }
  const name = volumeNameOf(claim);
  // The parameter `path` overrides the parent directory. With `shared`, the PV is tied to no node.
  const { path, shared, powerLoss } = storageClass.parameters ?? {};
  const isShared = shared === 'true' && !hasSeparateFileSystem(node);
  const rootDirectory = path ?? context.options.localVolumeDir;
  const annotations = {
    [provisionedByAnnotation]: localProvisioner,
    ...(path === undefined && { [inDefaultFolderAnnotation]: 'true' }),
    ...(powerLoss === 'true' && { [powerLossAnnotation]: 'true' }),
  };
  const { namespace, uid } = claim.metadata;
  const nodeSelectorTerm = {
    matchExpressions: [{ key: hostnameLabel, operator: 'In', values: [hostnameOf(node)] }],
  };
  const nodeSelectorTerms = isShared ? topologyTermsOf(storageClass) : [nodeSelectorTerm];
  const { mountOptions = [] } = storageClass;
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.storage ?? '0' },
      accessModes: [...(claim.spec?.accessModes ?? [])],
      volumeMode: claim.spec?.volumeMode ?? 'Filesystem',
      storageClassName: storageClass.metadata.name,
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
      claimRef: {
        apiVersion: 'v1',
        kind: persistentVolumeClaimKind.kind,
        name: claim.metadata.name,
        ...(namespace === undefined ? {} : { namespace }),
        ...(uid === undefined ? {} : { uid }),
      },
      hostPath: { path: `${rootDirectory}/${name}`, type: 'DirectoryOrCreate' },
      ...(nodeSelectorTerms.length > 0 && { nodeAffinity: { required: { nodeSelectorTerms } } }),
      ...(mountOptions.length > 0 && { mountOptions }),
    },
  };
  try {
    await context.client.for<PersistentVolume>(persistentVolumeKind).create(volume, callContext);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.reason === 'AlreadyExists') return;
    recordEvent(
      'Warning',
      'ProvisioningFailed',
      `failed to provision ${volumeDescription}: ${error.message}`,
    );
    throw error;
  }
  for (const message of listUnenforced(claim, storageClass)) recordEvent('Warning', 'NotEnforced', message);
  recordEvent('Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${name}`);
}

/**
 * Deletes the data of a released volume. If the folder is not on this machine, asks the volume's nodes to
 * delete it. Returns an error message if the provisioner did not create the folder. Rejects if the PV has
 * changed, because a user may have chosen to retain or reuse it.
 */
export async function removeVolumeData(
  context: ControllerContext,
  volume: PersistentVolume,
  callContext: CallContext,
): Promise<string | undefined> {
  const { name } = volume.metadata;
  const path = await localVolumeFolder(volume, context.options.localVolumeDir, context.world.disk);
  if (!isProvisionedFolder({ name, path }))
    return `the folder ${path} was not deleted, because ${localProvisioner} did not create it`;
  await confirmUnchanged(context, persistentVolumeKind, volume, callContext);
  if (await context.world.disk.exists(path)) {
    await context.world.disk.remove(path);
    return undefined;
  }
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms;
  const patch = { metadata: { annotations: { [`${deleteVolumePrefix}${name}`]: path } } };
  // The informer may lack the volume's node, whose folder would then stay for ever.
  for (const node of (await context.client.for<Node>(nodeKind).list({}, callContext)).items) {
    const mayHoldData = terms === undefined || isPinnedTo(volume, node) || compileNodeTerms(terms)(node);
    if (mayHoldData && node.metadata.annotations?.[deletesVolumesAnnotation] === 'true')
      await ignoringNotFound(
        context.client.for(nodeKind).patch({ name: node.metadata.name }, 'merge', patch, callContext),
      );
  }
  return undefined;
}
