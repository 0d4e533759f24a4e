import {
  ApiError,
  hasFeature,
  type KubeObject,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  quantityValue,
} from '@kubelab/api';
import type { Handle, NodeFilter, Plugin } from '../framework/contract.js';
import type { PodInfo } from '../framework/pod-info.js';
import { errorStatus, type Status, unresolvable } from '../framework/status.js';
import { createScoreCurve, type Shape } from './resources-fit.js';
import {
  canProvision,
  claimKey,
  findStorageCapacity,
  findVolume,
  hasCapacity,
  isBound,
  podPvcChangedHint,
  resolvePvcsOrError,
  selectedNodeAnnotation,
  storageClassOf,
  volumeFitsNode,
  waitsForFirstConsumer,
} from './volume-claims.js';

const name = 'VolumeBinding';
const affinityConflict = unresolvable(name, "node(s) didn't match PersistentVolume's node affinity");
const noVolume = unresolvable(name, "node(s) didn't find available persistent volumes to bind");
const notEnoughStorage = unresolvable(name, 'node(s) did not have enough free storage');
const volumeMissing = unresolvable(
  name,
  'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)',
);
const unboundImmediateClaims = unresolvable(name, 'pod has unbound immediate PersistentVolumeClaims');
/** How often preBind checks whether the pod's PVCs are bound. */
const pollIntervalMs = 250;

export interface VolumeBindingArgs {
  readonly bindTimeoutSeconds?: number;
  readonly shape?: Shape;
}

/** The default curve from storage utilization to score, which prefers nodes with more free storage. */
const defaultShape: Shape = [
  { utilization: 0, score: 10 },
  { utilization: 100, score: 0 },
];

/** How a pod's unbound PVCs get volumes on a given node: by binding to an existing PV, or by provisioning. */
interface BindingPlan {
  readonly staticBindings: readonly {
    readonly claim: PersistentVolumeClaim;
    readonly volume: PersistentVolume;
  }[];
  readonly claimsToProvision: readonly PersistentVolumeClaim[];
}

/**
 * Ensures that the node can access the pod's volumes. For each WaitForFirstConsumer PVC, the plugin picks an
 * available PV or selects the node for dynamic provisioning. The PV controller then completes the binding,
 * and the pod is bound only after all its PVCs are.
 */
export function volumeBinding(args: VolumeBindingArgs, handle: Handle): Plugin {
  const binder = new VolumeBinder(handle, (args.bindTimeoutSeconds ?? 600) * 1_000);
  const scoreAt = createScoreCurve(args.shape ?? defaultShape);
  const preScore: Plugin['preScore'] = (info) => {
    const claims = info.claimKeys.length === 0 ? [] : resolvePvcsOrError(info.pod, handle.listers);
    if (typeof claims === 'string' || claims.every(isBound)) return undefined;
    return {
      score: ({ node }) => {
        const scores = binder.utilizations(claims, node).map(scoreAt);
        return Math.round(scores.reduce((sum, score) => sum + score, 0) / (scores.length || 1));
      },
    };
  };
  return {
    name,
    ...(hasFeature(handle, 'StorageCapacityScoring') && { preScore }),
    preFilter: (info) => {
      if (info.claimKeys.length === 0) return undefined;
      const claims = resolvePvcsOrError(info.pod, handle.listers);
      if (typeof claims === 'string') return { refused: unresolvable(name, claims) };
      const unboundClaims = claims.filter((claim) => !isBound(claim));
      if (unboundClaims.some((claim) => !waitsForFirstConsumer(claim, handle.listers)))
        return { refused: unboundImmediateClaims };
      const filter: NodeFilter = {
        filter: ({ node }) => {
          const plan = binder.plan(claims, node);
          return 'code' in plan ? plan : undefined;
        },
      };
      return { filter };
    },
    reserve: (info, { node }) => (info.claimKeys.length === 0 ? undefined : binder.reserve(info, node)),
    unreserve: (info) => binder.release(info),
    needsPreBind: (info) => binder.hasPlan(info),
    preBind: (info, nodeName) => binder.bind(info, nodeName),
    queueingHints: [
      podPvcChangedHint,
      {
        eventKinds: [
          'PersistentVolume/Change',
          'StorageClass/Change',
          'CSINode/Change',
          'CSIDriver/Change',
          'CSIStorageCapacity/Change',
          'Node/Add',
          'Node/UpdateLabel',
        ],
      },
    ],
  };
}

class VolumeBinder {
  readonly #handle: Handle;
  readonly #timeoutMs: number;
  /** The plans of reserved pods whose claims are not bound yet, by the pod's uid. */
  readonly #plans = new Map<string, BindingPlan>();
  /**
   * Reservations: the claim for which each volume is reserved, and the node that was chosen for each claim.
   */
  readonly #claimByVolume = new Map<string, string>();
  readonly #nodeByClaim = new Map<string, string>();

  constructor(handle: Handle, timeoutMs: number) {
    this.#handle = handle;
    this.#timeoutMs = timeoutMs;
  }

  plan(claims: readonly PersistentVolumeClaim[], node: Node): BindingPlan | Status {
    // If the node does not fit, the result is a Status, which callers recognize by its `code`.
    const conflict = this.#checkBoundClaims(claims.filter(isBound), node);
    const plan = this.#planUnboundClaims(
      claims.filter((claim) => !isBound(claim)),
      node,
    );
    if (conflict === undefined) return plan;
    return 'code' in plan ? unresolvable(name, ...conflict.reasons, ...plan.reasons) : conflict;
  }

  hasPlan({ uid }: PodInfo): boolean {
    return this.#plans.has(uid);
  }

  /**
   * Returns, for each StorageClass, the PVCs' requests as a percentage of the matched volumes' size or, for
   * new volumes, of the node's reported capacity (KEP-4049).
   */
  utilizations(claims: readonly PersistentVolumeClaim[], node: Node): number[] {
    const plan = this.plan(claims, node);
    if ('code' in plan) return [];
    const usageByClass = new Map<
      string,
      { readonly requestedBytes: number; readonly capacityBytes: number }
    >();
    const claimVolumes =
      plan.staticBindings.length > 0
        ? plan.staticBindings
        : plan.claimsToProvision.map((claim) => ({ claim, volume: undefined }));
    for (const { claim, volume } of claimVolumes) {
      const { requestedBytes = 0, capacityBytes = 0 } = usageByClass.get(storageClassOf(claim)) ?? {};
      usageByClass.set(storageClassOf(claim), {
        requestedBytes: requestedBytes + quantityValue(claim.spec?.resources?.requests?.storage),
        capacityBytes: volume
          ? capacityBytes + quantityValue(volume.spec?.capacity?.storage)
          : quantityValue(findStorageCapacity(claim, node, this.#handle.listers)?.capacity),
      });
    }
    return [...usageByClass.values()].map(({ requestedBytes, capacityBytes }) =>
      requestedBytes < capacityBytes ? Math.trunc((100 * requestedBytes) / capacityBytes) : 100,
    );
  }

  #checkBoundClaims(claims: readonly PersistentVolumeClaim[], node: Node): Status | undefined {
    for (const claim of claims) {
      const volume = this.#handle.listers.volumes.get(claim.spec?.volumeName ?? '');
      if (volume === undefined) return volumeMissing;
      if (!volumeFitsNode(volume, node)) return affinityConflict;
    }
    return undefined;
  }

  #planUnboundClaims(claims: readonly PersistentVolumeClaim[], node: Node): BindingPlan | Status {
    const { listers } = this.#handle;
    const staticBindings: { claim: PersistentVolumeClaim; volume: PersistentVolume }[] = [];
    const claimsToProvision: PersistentVolumeClaim[] = [];
    const claimsWithoutNode: PersistentVolumeClaim[] = [];
    for (const claim of claims) {
      const selectedNode =
        this.#nodeByClaim.get(claimKey(claim)) ?? claim.metadata.annotations?.[selectedNodeAnnotation];
      if (selectedNode === undefined) claimsWithoutNode.push(claim);
      else if (selectedNode !== node.metadata.name) return noVolume;
      else claimsToProvision.push(claim);
    }
    // Start with the smallest claims, so that they get the smallest volumes.
    const sizeOf = (claim: PersistentVolumeClaim) => quantityValue(claim.spec?.resources?.requests?.storage);
    for (const claim of claimsWithoutNode.sort((a, b) => sizeOf(a) - sizeOf(b))) {
      const isReserved = (volume: string) => {
        const reservedFor = this.#claimByVolume.get(volume);
        return (
          (reservedFor !== undefined && reservedFor !== claimKey(claim)) ||
          staticBindings.some((other) => other.volume.metadata.name === volume)
        );
      };
      const volume = findVolume(claim, node, listers, isReserved);
      if (volume === undefined) claimsToProvision.push(claim);
      else staticBindings.push({ claim, volume });
    }
    for (const claim of claimsToProvision) {
      if (!canProvision(listers.storageClasses.get(storageClassOf(claim)), node)) return noVolume;
      if (!hasCapacity(claim, node, listers)) return notEnoughStorage;
    }
    return { staticBindings, claimsToProvision };
  }

  reserve(info: PodInfo, node: Node): Status | undefined {
    const claims = resolvePvcsOrError(info.pod, this.#handle.listers);
    if (typeof claims === 'string') return unresolvable(name, claims);
    const plan = this.plan(claims, node);
    if ('code' in plan) return plan;
    if (plan.staticBindings.length + plan.claimsToProvision.length > 0) this.#plans.set(info.uid, plan);
    for (const { claim, volume } of plan.staticBindings)
      this.#claimByVolume.set(volume.metadata.name, claimKey(claim));
    for (const claim of plan.claimsToProvision) this.#nodeByClaim.set(claimKey(claim), node.metadata.name);
    return undefined;
  }

  release(info: PodInfo): void {
    const plan = this.#plans.get(info.uid);
    if (plan === undefined) return;
    this.#plans.delete(info.uid);
    for (const { volume } of plan.staticBindings) this.#claimByVolume.delete(volume.metadata.name);
    for (const claim of plan.claimsToProvision) this.#nodeByClaim.delete(claimKey(claim));
  }

  async bind(info: PodInfo, nodeName: string): Promise<Status | undefined> {
    const plan = this.#plans.get(info.uid);
    if (plan === undefined) return undefined;
    const { actions } = this.#handle;
    try {
      const writtenBindings: BindingPlan['staticBindings'][number][] = [];
      for (const { claim, volume } of plan.staticBindings)
        writtenBindings.push({ claim, volume: await actions.bindVolume(volume, claim) });
      const writtenClaims: PersistentVolumeClaim[] = [];
      for (const claim of plan.claimsToProvision) {
        const isSelected = claim.metadata.annotations?.[selectedNodeAnnotation] === nodeName;
        writtenClaims.push(isSelected ? claim : await actions.selectNode(claim, nodeName));
      }
      return await this.#waitUntilBound(info, nodeName, {
        staticBindings: writtenBindings,
        claimsToProvision: writtenClaims,
      });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return errorStatus(name, `binding volumes: ${error.message}`);
    } finally {
      this.release(info);
    }
  }

  /**
   * Checks the new volumes, because a provisioner may have made a volume that the selected node cannot reach.
   */
  #checkProvisioned(claims: readonly PersistentVolumeClaim[], node: Node): Status | undefined {
    const inaccessibleClaim = claims.find(
      (claim) => this.#checkBoundClaims([claim], node) === affinityConflict,
    );
    if (inaccessibleClaim === undefined) return undefined;
    const mismatch = `pv "${inaccessibleClaim.spec?.volumeName}" node affinity doesn't match node "${node.metadata.name}"`;
    return errorStatus(name, `binding volumes: ${mismatch}: no matching NodeSelectorTerms`);
  }

  /**
   * Returns why a binding cannot complete any more. The plan holds the objects as they were written, so that
   * an older version in the cache is not mistaken for a write that has been undone.
   */
  #findUndoneWrite({ staticBindings, claimsToProvision }: BindingPlan, nodeName: string): string | undefined {
    const { claims, volumes } = this.#handle.listers;
    for (const { claim, volume } of staticBindings) {
      const { name: volumeName } = volume.metadata;
      const cachedVolume = volumes.get(volumeName);
      if (cachedVolume === undefined) return `failed to check binding: pv "${volumeName}" not found`;
      if (claims.get(claimKey(claim))?.metadata.uid !== claim.metadata.uid)
        return `PVC "${claim.metadata.name}" was replaced`;
      if (!isOlder(cachedVolume, volume) && cachedVolume.spec?.claimRef?.uid !== claim.metadata.uid)
        return `ClaimRef got reset for pv "${volumeName}"`;
    }
    for (const claim of claimsToProvision) {
      const cachedClaim = claims.get(claimKey(claim));
      if (cachedClaim === undefined || isBound(cachedClaim) || isOlder(cachedClaim, claim)) continue;
      // The provisioner removes the annotation if it cannot provision the volume on that node.
      // Another node must then be chosen.
      if (cachedClaim.metadata.annotations?.[selectedNodeAnnotation] !== nodeName)
        return `provisioning failed for PVC "${claim.metadata.name}"`;
    }
    return undefined;
  }

  async #waitUntilBound(
    info: PodInfo,
    nodeName: string,
    writtenPlan: BindingPlan,
  ): Promise<Status | undefined> {
    const { listers, now, sleep } = this.#handle;
    const deadlineMs = now() + this.#timeoutMs;
    for (;;) {
      const podMetadata = listers.pods.get(info.key)?.metadata;
      if (podMetadata?.uid !== info.uid || podMetadata.deletionTimestamp !== undefined)
        return errorStatus(name, 'binding volumes: pod does not exist any more');
      const claims = resolvePvcsOrError(info.pod, listers);
      if (typeof claims === 'string') return errorStatus(name, `binding volumes: ${claims}`);
      const node = listers.nodes.get(nodeName);
      if (node === undefined)
        return errorStatus(
          name,
          `binding volumes: failed to get node "${nodeName}": node "${nodeName}" not found`,
        );
      // A new volume can be checked only when the cache has it.
      if (
        claims.every(
          (claim) => isBound(claim) && listers.volumes.get(claim.spec?.volumeName ?? '') !== undefined,
        )
      )
        return this.#checkProvisioned(claims, node);
      const problem = this.#findUndoneWrite(writtenPlan, nodeName);
      if (problem !== undefined) return errorStatus(name, `binding volumes: ${problem}`);
      if (now() >= deadlineMs) return errorStatus(name, 'binding volumes: context deadline exceeded');
      await sleep(pollIntervalMs);
    }
  }
}

function isOlder(cachedObject: KubeObject, writtenObject: KubeObject): boolean {
  return (
    Number(cachedObject.metadata.resourceVersion ?? 0) < Number(writtenObject.metadata.resourceVersion ?? 0)
  );
}
