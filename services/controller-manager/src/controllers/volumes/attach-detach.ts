import {
  type CSIDriver,
  deepEqual,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type VolumeAttachment,
} from '@kubelab/api';
import {
  attachmentName,
  controllerAttachesAnnotation,
  csiDriverKind,
  uniqueVolumeName,
  volumeAttachmentKind,
} from '@kubelab/api/csi-volumes';
import { claimNamesOf } from '@kubelab/api/pod-claims';
import {
  type CallContext,
  confirmUnchanged,
  type Index,
  ignoringNotFound,
  keyOf,
  type ReconcileResult,
  readLive,
  type WorkQueue,
} from '@kubelab/client';
import type { Controller, ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind } from '../../kinds.js';
import {
  allowsSeveralNodes,
  attachmentNameOf,
  type DesiredVolume,
  formatMultiAttachError,
  isManaged,
  mayDetach,
  needsVolumes,
  unmountWaitMs,
} from './attach-detach-state.js';

/** An attachment that is not done after this time is reported, as in Kubernetes. */
const attachTimeoutMs = 120_000;

/**
 * Creates a VolumeAttachment for each CSI volume that a node's pods need, and deletes it when the node no
 * longer uses the volume. The CSI driver performs the actual attach and detach. The queue keys are node
 * names. A single worker prevents two nodes from racing for the same volume.
 *
 * Mounts and detaches are serialized through the Node's resourceVersion. A kubelet first adds a volume to
 * `volumesInUse`, and mounts only if that Node version lists the volume in `volumesAttached`. This controller
 * first removes the volume from `volumesAttached`, provided that the volume is not in `volumesInUse`, and
 * then detaches.
 */
export const attachDetachController: Controller = {
  name: 'attachdetach',
  workers: 1,
  start: (context, queue) => {
    const controller = new AttachDetach(context);
    controller.watch(queue);
    return (node, callContext) => controller.reconcile(node, callContext);
  },
};

/**
 * State per node. It is lost on failover, so the next leader repeats Events and restarts the wait for
 * unmounts.
 */
interface NodeState {
  /** Since when no pod has needed each attachment, by attachment name. */
  readonly unneededSinceMs: Map<string, number>;
  /** The warning Events that were recorded and still apply, as `POD-UID MESSAGE`. Prevents duplicates. */
  readonly warnings: Set<string>;
}

const claimKeysOf = (pod: Pod) => claimNamesOf(pod).map((name) => `${pod.metadata.namespace}/${name}`);
const usesControllerAttach = (node: Node | undefined) =>
  node?.metadata.annotations?.[controllerAttachesAnnotation] !== undefined;

class AttachDetach {
  readonly #context: ControllerContext;
  readonly #podsByNode: Index<Pod>;
  readonly #podsByClaim: Index<Pod>;
  readonly #attachmentsByNode: Index<VolumeAttachment>;
  readonly #attachmentsByVolume: Index<VolumeAttachment>;
  readonly #nodeStates = new Map<string, NodeState>();

  constructor(context: ControllerContext) {
    this.#context = context;
    const pods = context.informer<Pod>(podKind);
    const attachments = context.informer<VolumeAttachment>(volumeAttachmentKind);
    this.#podsByNode = pods.addIndex((pod) =>
      claimNamesOf(pod).length > 0 ? [pod.spec?.nodeName ?? ''] : [],
    );
    this.#podsByClaim = pods.addIndex(claimKeysOf);
    this.#attachmentsByNode = attachments.addIndex((attachment) =>
      isManaged(attachment) ? [attachment.spec.nodeName] : [],
    );
    this.#attachmentsByVolume = attachments.addIndex(({ spec }) => [spec.source.persistentVolumeName ?? '']);
  }

  watch(queue: WorkQueue): void {
    const context = this.#context;
    type Trace = CallContext['trace'];
    const enqueueForPod = (pod: Pod, trace: Trace) => {
      if (pod.spec?.nodeName && claimNamesOf(pod).length > 0) queue.add(pod.spec.nodeName, trace);
    };
    const enqueueForVolume = (volume: PersistentVolume | undefined, trace: Trace) => {
      for (const pod of volume === undefined ? [] : this.#podsUsing(volume)) enqueueForPod(pod, trace);
    };
    const volumes = context.informer<PersistentVolume>(persistentVolumeKind);
    const enqueueForAttachment = ({ spec }: VolumeAttachment, trace: Trace) => {
      queue.add(spec.nodeName, trace);
      enqueueForVolume(volumes.get(spec.source.persistentVolumeName ?? ''), trace);
    };
    const enqueueForNode = ({ metadata: { name }, status }: Node, trace: Trace) => {
      const count = this.#podsByNode.get(name).length + this.#attachmentsByNode.get(name).length;
      if (count > 0 || status?.volumesAttached !== undefined) queue.add(name, trace);
    };
    const enqueueForDriver = ({ metadata }: CSIDriver, trace: Trace) => {
      for (const volume of volumes.list())
        if (volume.spec?.csi?.driver === metadata.name) enqueueForVolume(volume, trace);
    };
    const onAnyEvent = <T>(handle: (object: T, trace: Trace) => void) => ({
      changed: (object: T, _old: T | undefined, trace: Trace) => handle(object, trace),
      deleted: handle,
    });
    volumes.addHandlers(onAnyEvent(enqueueForVolume));
    context.informer<Pod>(podKind).addHandlers(onAnyEvent(enqueueForPod));
    context.informer<Node>(nodeKind).addHandlers(onAnyEvent(enqueueForNode));
    context.informer<CSIDriver>(csiDriverKind).addHandlers(onAnyEvent(enqueueForDriver));
    context.informer<VolumeAttachment>(volumeAttachmentKind).addHandlers(onAnyEvent(enqueueForAttachment));
    context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind).addHandlers({
      changed: (claim, _old, trace) => {
        for (const pod of this.#podsByClaim.get(keyOf(claim))) enqueueForPod(pod, trace);
      },
    });
  }

  async reconcile(nodeName: string, callContext: CallContext): Promise<ReconcileResult | undefined> {
    const { client, world } = this.#context;
    const nowMs = world.clock.monotonicMs();
    const desiredVolumes = this.#desiredVolumes(nodeName);
    const attachments = this.#attachmentsByNode.get(nodeName);
    const liveAttachments = attachments.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const previousState = this.#nodeStates.get(nodeName);
    const unneededNames = liveAttachments
      .map(({ metadata }) => metadata.name)
      .filter((name) => !desiredVolumes.has(name));
    const unneededSinceMs = new Map(
      unneededNames.map((name) => [name, previousState?.unneededSinceMs.get(name) ?? nowMs]),
    );
    const state = { unneededSinceMs, warnings: previousState?.warnings ?? new Set<string>() };
    if (desiredVolumes.size + attachments.length === 0) this.#nodeStates.delete(nodeName);
    else this.#nodeStates.set(nodeName, state);
    // Before a detach, ask the apiserver: the informer may not yet know that the kubelet uses the volume.
    const node =
      unneededNames.length === 0
        ? this.#context.informer<Node>(nodeKind).get(nodeName)
        : await readLive<Node>(this.#context, nodeKind, { name: nodeName }, callContext);
    const toDetach = liveAttachments.filter(({ metadata: { name } }) => {
      const sinceMs = unneededSinceMs.get(name);
      return sinceMs !== undefined && mayDetach(name, node, nowMs - sinceMs);
    });
    const completedAttachments = liveAttachments.filter(
      (attachment) => attachment.status?.attached === true && !toDetach.includes(attachment),
    );
    if (node !== undefined)
      await this.#reportAttached(node, completedAttachments, desiredVolumes, callContext);
    for (const attachment of toDetach)
      await ignoringNotFound(client.for(volumeAttachmentKind).delete(attachment, {}, callContext));
    const requeueDelaysMs = [...unneededSinceMs.values()].map((sinceMs) => sinceMs + unmountWaitMs - nowMs);
    if (usesControllerAttach(node))
      requeueDelaysMs.push(...(await this.#attachAll(nodeName, desiredVolumes, state, callContext)));
    const requeueAfterMs = Math.min(...requeueDelaysMs.filter((ms) => ms > 0));
    return Number.isFinite(requeueAfterMs) ? { requeueAfterMs } : undefined;
  }

  /** Returns the volumes by the names of their attachments. */
  #desiredVolumes(nodeName: string): Map<string, DesiredVolume> {
    const context = this.#context;
    const desiredVolumes = new Map<string, DesiredVolume>();
    for (const pod of this.#podsByNode.get(nodeName).filter(needsVolumes))
      for (const key of claimKeysOf(pod)) {
        const claim = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind).get(key);
        const volume = context
          .informer<PersistentVolume>(persistentVolumeKind)
          .get(claim?.spec?.volumeName ?? '');
        const csi = volume?.spec?.csi;
        if (volume === undefined || csi === undefined || volume.spec?.claimRef?.uid !== claim?.metadata.uid)
          continue;
        if (context.informer<CSIDriver>(csiDriverKind).get(csi.driver)?.spec.attachRequired === false)
          continue;
        const name = attachmentName(csi, nodeName);
        const pods = [...(desiredVolumes.get(name)?.pods ?? []), pod];
        desiredVolumes.set(name, { volume, pods, driver: csi.driver, uniqueName: uniqueVolumeName(csi) });
      }
    return desiredVolumes;
  }

  #podsUsing({ spec }: PersistentVolume): Pod[] {
    return this.#podsByClaim.get(`${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`);
  }

  /** Writes `volumesAttached`. Rejects with a conflict if the Node has changed. */
  async #reportAttached(
    node: Node,
    completedAttachments: readonly VolumeAttachment[],
    desiredVolumes: ReadonlyMap<string, DesiredVolume>,
    callContext: CallContext,
  ): Promise<void> {
    const { client, events } = this.#context;
    const { name, resourceVersion } = node.metadata;
    const unreportedNames = new Set(completedAttachments.map(({ metadata }) => metadata.name));
    const reportedVolumes = node.status?.volumesAttached ?? [];
    // Keeps non-CSI entries and those that are still attached. Afterwards, `unreportedNames` holds only the
    // attachments that the Node does not list yet.
    const retainedVolumes = reportedVolumes.filter((volume) => {
      const attachment = attachmentNameOf(volume.name, name);
      return attachment === undefined || unreportedNames.delete(attachment);
    });
    const addedVolumes = [...unreportedNames].flatMap((attachment) => desiredVolumes.get(attachment) ?? []);
    const updatedVolumes = [
      ...retainedVolumes,
      ...addedVolumes.map(({ uniqueName }) => ({ name: uniqueName, devicePath: '' })),
    ];
    if (deepEqual(updatedVolumes, reportedVolumes)) return;
    // The kubelet mounts what is listed, and the informer may still show an attachment that was deleted.
    for (const attachment of completedAttachments)
      if (unreportedNames.has(attachment.metadata.name))
        await confirmUnchanged(this.#context, volumeAttachmentKind, attachment, callContext);
    const patch = {
      metadata: { resourceVersion },
      status: { volumesAttached: updatedVolumes.length > 0 ? updatedVolumes : null },
    };
    await client.for<Node>(nodeKind).patchStatus(node, 'merge', patch, callContext);
    for (const { volume, pods } of addedVolumes) {
      const message = `AttachVolume.Attach succeeded for volume "${volume.metadata.name}" `;
      for (const pod of pods)
        events.record(pod, {
          type: 'Normal',
          reason: 'SuccessfulAttachVolume',
          message,
          trace: callContext.trace,
        });
    }
  }

  /**
   * Creates the missing attachments, and records Events for pods that wait. Returns how long each pending
   * attachment has until it times out.
   */
  async #attachAll(
    nodeName: string,
    desiredVolumes: ReadonlyMap<string, DesiredVolume>,
    { warnings }: NodeState,
    callContext: CallContext,
  ): Promise<number[]> {
    const { events, world } = this.#context;
    const staleWarnings = new Set(warnings);
    const warnOnce = (pod: Pod, message: string) => {
      const key = `${pod.metadata.uid} ${message}`;
      if (!warnings.has(key))
        events.record(pod, {
          type: 'Warning',
          reason: 'FailedAttachVolume',
          message,
          trace: callContext.trace,
        });
      warnings.add(key);
      staleWarnings.delete(key);
    };
    const timeoutsMs: number[] = [];
    for (const [name, { volume, driver, pods }] of desiredVolumes) {
      const attachment = this.#context.informer<VolumeAttachment>(volumeAttachmentKind).get(name);
      if (attachment === undefined) {
        const attachedNodes = await this.#tryAttach({ name, nodeName, driver }, volume, callContext);
        const blockingPods = this.#podsUsing(volume).filter(
          (otherPod) => needsVolumes(otherPod) && attachedNodes.includes(otherPod.spec?.nodeName ?? ''),
        );
        if (attachedNodes.length > 0)
          for (const pod of pods)
            warnOnce(pod, formatMultiAttachError(volume.metadata.name, pod, blockingPods));
        continue;
      }
      if (attachment.status?.attached === true || attachment.metadata.deletionTimestamp !== undefined)
        continue;
      const remainingMs =
        Date.parse(attachment.metadata.creationTimestamp ?? '') + attachTimeoutMs - world.clock.nowMs();
      timeoutsMs.push(remainingMs);
      const timeoutMessage = `timed out waiting for external-attacher of ${driver} CSI driver to attach volume ${volume.spec?.csi?.volumeHandle}`;
      const failure =
        attachment.status?.attachError?.message ?? (remainingMs > 0 ? undefined : timeoutMessage);
      if (failure !== undefined)
        for (const pod of pods)
          warnOnce(pod, `AttachVolume.Attach failed for volume "${volume.metadata.name}" : ${failure}`);
    }
    for (const key of staleWarnings) warnings.delete(key);
    return timeoutsMs;
  }

  /** Creates the attachment, unless other nodes have the volume attached exclusively. Returns those nodes. */
  async #tryAttach(
    { name, nodeName, driver }: { readonly name: string; readonly nodeName: string; readonly driver: string },
    volume: PersistentVolume,
    callContext: CallContext,
  ): Promise<string[]> {
    const client = this.#context.client.for<VolumeAttachment>(volumeAttachmentKind);
    const persistentVolumeName = volume.metadata.name;
    const attachedNodesIn = (attachments: readonly VolumeAttachment[]) =>
      attachments
        .filter(({ spec }) => spec.source.persistentVolumeName === persistentVolumeName)
        .map(({ spec }) => spec.nodeName)
        .filter((attachedNode) => attachedNode !== nodeName);
    if (!allowsSeveralNodes(volume)) {
      const cachedNodes = attachedNodesIn(this.#attachmentsByVolume.get(persistentVolumeName));
      // If the informer has no attachment to another node, ask the apiserver: an attachment may just have
      // been created.
      const attachedNodes =
        cachedNodes.length > 0 ? cachedNodes : attachedNodesIn((await client.list({}, callContext)).items);
      if (attachedNodes.length > 0) return attachedNodes;
    }
    const spec = { attacher: driver, nodeName, source: { persistentVolumeName } };
    await client.create(
      { apiVersion: 'storage.k8s.io/v1', kind: 'VolumeAttachment', metadata: { name }, spec },
      callContext,
    );
    return [];
  }
}
