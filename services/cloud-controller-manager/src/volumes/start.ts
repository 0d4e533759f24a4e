import {
  type KubeObject,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type VolumeAttachment,
} from '@kubelab/api';
import { volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import { type Informer, keyOf, type Reconcile, type WorkQueue } from '@kubelab/client';
import { waitForAbort } from '@kubelab/world';
import type { CloudContext } from '../controller.js';
import type { Disks } from '../provider.js';
import { reconcileAttachment } from './attacher.js';
import { reclaimVolume } from './deleter.js';
import { claimKind, provisionerOf, storageClassKind, volumeKind } from './kinds.js';
import { provisionVolume } from './provisioner.js';
import { resizeVolume } from './resizer.js';

/**
 * Starts the controllers that call a CSI driver for PVCs, PVs and VolumeAttachments. In Kubernetes, these
 * controllers are sidecars: external-provisioner, external-attacher and external-resizer. They share one work
 * queue, with keys such as `claim default/data`.
 */
export async function startVolumeControllers(
  cloudContext: CloudContext,
  disks: Disks,
  queue: WorkQueue,
): Promise<Reconcile> {
  const { driver } = disks;
  const claims = cloudContext.informer<PersistentVolumeClaim>(claimKind);
  const volumes = cloudContext.informer<PersistentVolume>(volumeKind);
  const attachments = cloudContext.informer<VolumeAttachment>(volumeAttachmentKind);
  const nodes = cloudContext.informer<Node>(nodeKind);
  const informerSyncs = [attachments, nodes, cloudContext.informer(storageClassKind)].map((informer) =>
    informer.whenSynced(),
  );
  await Promise.race([Promise.all(informerSyncs), waitForAbort(cloudContext.stopSignal)]);
  const csi = await disks.connect({
    hasNode: (name) => nodes.get(name) !== undefined,
    signal: cloudContext.stopSignal,
  });
  const context = { ...cloudContext, driver, csi };
  const enqueueChanges = <T extends KubeObject>(
    kind: string,
    informer: Informer<T>,
    isManaged: (object: T) => boolean,
  ) =>
    informer.addHandlers({
      changed: (object, _old, trace) => isManaged(object) && queue.add(`${kind} ${keyOf(object)}`, trace),
    });
  const volumeOf = ({ spec }: PersistentVolumeClaim) => volumes.get(spec?.volumeName ?? '');
  enqueueChanges(
    'claim',
    claims,
    (claim) => (volumeOf(claim)?.spec?.csi?.driver ?? provisionerOf(claim)) === driver,
  );
  enqueueChanges('volume', volumes, ({ spec }) => spec?.csi?.driver === driver);
  enqueueChanges('attachment', attachments, ({ spec }) => spec.attacher === driver);
  // A PVC may have been expanded before the informer reported its PV.
  volumes.addHandlers({
    changed: ({ spec }, old, trace) => {
      if (old === undefined && spec?.csi?.driver === driver && spec.claimRef !== undefined)
        queue.add(`claim ${spec.claimRef.namespace}/${spec.claimRef.name}`, trace);
    },
  });
  // A released PV can be reclaimed only after its attachments are gone.
  attachments.addHandlers({
    deleted: ({ spec }, trace) => queue.add(`volume ${spec.source.persistentVolumeName}`, trace),
  });
  return async (key, callContext) => {
    const [kind, name = ''] = key.split(' ');
    if (kind === 'attachment') {
      const attachment = attachments.get(name);
      return attachment && reconcileAttachment(context, attachment, callContext);
    }
    if (kind === 'volume') {
      const volume = volumes.get(name);
      return volume && reclaimVolume(context, volume, callContext);
    }
    const claim = claims.get(name);
    if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return undefined;
    const volume = volumeOf(claim);
    return volume === undefined
      ? provisionVolume(context, claim, callContext)
      : resizeVolume(context, { claim, volume }, callContext);
  };
}
