import {
  type AllocationResult,
  ApiError,
  compileNodeTerms,
  deepEqual,
  isObject,
  isReservedFor,
  type KubeObject,
  type Node,
  type Pod,
  type ResourceResourceClaim as ResourceClaim,
  resolveResourceClaim,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { allocationOf } from '../devices/allocation.js';
import { AssumedAllocations } from '../devices/assumed-allocations.js';
import { createPoolFinder } from '../devices/pools.js';
import { AllocationError, resolveDeviceRequests } from '../devices/requests.js';
import { type DeviceChoice, DeviceSearch } from '../devices/search.js';
import type {
  FailedCycle,
  Handle,
  Listers,
  Plugin,
  PostFilterResult,
  QueueingHint,
} from '../framework/contract.js';
import type { PodInfo } from '../framework/pod-info.js';
import { errorStatus, type Status, unresolvable } from '../framework/status.js';

const name = 'DynamicResources';
const claimUnavailable = unresolvable(name, 'resourceclaim not available on the node');
const searchFailures = {
  impossible: unresolvable(name, 'cannot allocate all claims'),
  abandoned: unresolvable(name, 'timed out trying to allocate devices'),
};

/** The state of one attempt to schedule a pod. */
interface Attempt {
  readonly claims: readonly ResourceClaim[];
  /** Chooses devices on the node for the unallocated claims, or returns why the node does not fit. */
  chooseDevices(node: Node): readonly DeviceChoice[] | Status;
  /** Already allocated claims that ruled out a node, because the node cannot access their devices. */
  readonly blockingClaims: Set<ResourceClaim>;
  readonly allocations: Map<ResourceClaim, AllocationResult>;
}

/**
 * Implements Dynamic Resource Allocation: holds a pod until its ResourceClaims exist, allocates devices to
 * the claims, and restricts the pod to nodes that can access those devices (KEP-4381).
 */
export function dynamicResources(handle: Handle): Plugin {
  const { listers, actions } = handle;
  const assumedAllocations = new AssumedAllocations(listers.resourceClaims);
  const attempts = new WeakMap<PodInfo, Attempt>();
  return {
    name,
    queueingHints: queueingHints(listers),
    preEnqueue: ({ pod }) => {
      const claims = resourceClaimsOf(pod, listers);
      return typeof claims === 'string' ? unresolvable(name, claims) : undefined;
    },
    preFilter: (info) => {
      if (info.pod.spec?.resourceClaims === undefined) return undefined;
      attempts.delete(info);
      const attempt = beginAttempt(info.pod, listers, assumedAllocations);
      if (typeof attempt === 'string') return { refused: unresolvable(name, attempt) };
      attempts.set(info, attempt);
      const filter = ({ node }: { readonly node: Node }) => {
        const choices = attempt.chooseDevices(node);
        return 'code' in choices ? choices : undefined;
      };
      return { filter: { filter } };
    },
    postFilter: (failedCycle) => deallocateBlockingClaim(failedCycle, attempts.get(failedCycle.pod), handle),
    reserve: (info, { node }) => {
      const attempt = attempts.get(info);
      if (attempt === undefined) return undefined;
      const choices = attempt.chooseDevices(node);
      if ('code' in choices) return choices;
      for (const claim of attempt.claims)
        if (!isAllocated(claim)) attempt.allocations.set(claim, allocationOf(claim, choices));
      for (const [claim, allocation] of attempt.allocations) assumedAllocations.assume(claim, allocation);
      return undefined;
    },
    unreserve: (info) => {
      for (const claim of attempts.get(info)?.allocations.keys() ?? [])
        assumedAllocations.forgetUnconfirmed(claim);
    },
    needsPreBind: (info) => attempts.has(info),
    preBind: async (info) => {
      const attempt = attempts.get(info);
      if (attempt === undefined) return undefined;
      try {
        for (const claim of attempt.claims)
          if (!isReservedFor(claim, info.pod))
            assumedAllocations.confirm(
              await actions.reserveClaim(claim, info, attempt.allocations.get(claim)),
            );
        return undefined;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        return errorStatus(name, error.message);
      }
    },
  };
}

function isAllocated(claim: KubeObject | undefined): boolean {
  return isObject(claim?.status) && claim.status.allocation !== undefined;
}

/** Prepares the device search for a pod. Returns a message instead if the pod cannot fit on any node. */
function beginAttempt(pod: Pod, listers: Listers, assumedAllocations: AssumedAllocations): Attempt | string {
  const claims = resourceClaimsOf(pod, listers);
  if (typeof claims === 'string') return claims;
  const unallocatedClaims = claims.filter((claim) => !isAllocated(claim));
  const claimBeingAllocated = unallocatedClaims.find((claim) => assumedAllocations.has(claim));
  if (claimBeingAllocated !== undefined)
    return `resource claim ${keyOf(claimBeingAllocated)} is in the process of being allocated`;
  const requests = resolveDeviceRequests(unallocatedClaims, listers.deviceClasses);
  if (typeof requests === 'string') return requests;
  const findPools = createPoolFinder(listers.resourceSlices.list(), listers.deviceTaintRules.list());
  const usedDeviceIds = assumedAllocations.devicesInUse();
  const blockingClaims = new Set<ResourceClaim>();
  const chooseDevices = (node: Node) => {
    try {
      const choices = new DeviceSearch(requests, findPools(node), usedDeviceIds).run();
      if (typeof choices === 'string') return searchFailures[choices];
      const unreachableClaims = claims.filter((claim) => !canAccessDevices(node, claim));
      for (const claim of unreachableClaims) blockingClaims.add(claim);
      return unreachableClaims.length > 0 ? claimUnavailable : choices;
    } catch (error) {
      if (!(error instanceof AllocationError)) throw error;
      return errorStatus(name, error.message);
    }
  };
  return { claims, chooseDevices, blockingClaims, allocations: new Map() };
}

function canAccessDevices(node: Node, { status }: ResourceClaim): boolean {
  const selector = status?.allocation?.nodeSelector;
  return selector === undefined || compileNodeTerms(selector.nodeSelectorTerms ?? [])(node);
}

/** Deallocates a claim that no other pod uses, so that the claim can get devices on another node. */
function deallocateBlockingClaim(
  { pod, preFilterRejection }: FailedCycle,
  attempt: Attempt | undefined,
  handle: Handle,
): PostFilterResult {
  const nominatedNode = undefined;
  // Kubernetes 1.34 fails here with this message if an earlier preFilter has ended the cycle.
  if (preFilterRejection !== undefined && preFilterRejection.plugin !== name)
    return { nominatedNode, message: 'not found', isFinal: true };
  if (!attempt?.claims.length) return { nominatedNode, message: 'no new claims to deallocate' };
  const unusedClaim = [...attempt.blockingClaims].find(({ status }) =>
    (status?.reservedFor ?? []).every(({ uid }) => uid === pod.uid),
  );
  if (unusedClaim === undefined) return { nominatedNode, message: 'still not schedulable' };
  handle.actions.deallocateClaim(unusedClaim).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    handle.retry(pod);
  });
  return { nominatedNode, message: 'deallocation of ResourceClaim completed' };
}

function queueingHints(listers: Listers): QueueingHint[] {
  return [
    {
      eventKinds: [
        'TargetPod/UpdateClaims',
        'Node/Add',
        'Node/UpdateLabel',
        'DeviceClass/Change',
        'DeviceTaintRule/Change',
        'ResourceSlice/Change',
      ],
    },
    {
      eventKinds: ['ResourceClaim/Change'],
      shouldRequeue: ({ pod }, event) => {
        const claims = resourceClaimsOf(pod, listers);
        if (!('object' in event) || typeof claims === 'string') return false;
        const { object, before } = event;
        if (isAllocated(before) && !isAllocated(object)) return true;
        const isUsedByPod = claims.some(({ metadata }) => metadata.uid === object.metadata.uid);
        return isUsedByPod && (before === undefined || !deepEqual(before.status, object.status));
      },
    },
    {
      // A failed binding also emits this event, and releases the devices assumed for that pod.
      eventKinds: ['AssignedPod/Delete'],
      shouldRequeue: (_info, event) => {
        const deletedPod = 'pod' in event ? event.pod.before : undefined;
        return deletedPod?.spec?.resourceClaims !== undefined && deletedPod.status?.startTime === undefined;
      },
    },
  ];
}

/** Returns the pod's claims, or the reason why one of them cannot be used. */
function resourceClaimsOf(pod: Pod, listers: Listers): ResourceClaim[] | string {
  const { metadata, spec } = pod;
  const claims: ResourceClaim[] = [];
  for (const entry of spec?.resourceClaims ?? []) {
    const source = resolveResourceClaim(pod, entry);
    if (source === undefined)
      return `pod "${metadata.namespace}/${metadata.name}": ResourceClaim not created yet`;
    if (source.resourceClaimName === undefined) continue;
    const key = `${metadata.namespace}/${source.resourceClaimName}`;
    const claim = listers.resourceClaims.get(key);
    if (claim === undefined) return `could not find ResourceClaim "${key}"`;
    if (claim.metadata.deletionTimestamp !== undefined)
      return `resourceclaim "${claim.metadata.name}" is being deleted`;
    const isOwnedByPod = claim.metadata.ownerReferences?.some(
      ({ uid, controller }) => controller && uid === metadata.uid,
    );
    // A claim that was generated from a template must be owned by the pod.
    if (source !== entry && !isOwnedByPod)
      return `ResourceClaim ${key} was not created for pod ${keyOf(pod)} (pod is not owner)`;
    if (!claims.includes(claim)) claims.push(claim);
  }
  return claims;
}
