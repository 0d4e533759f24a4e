import {
  ApiError,
  isReservedFor,
  type Pod,
  type PodResourceClaim,
  podKind,
  type ResourceResourceClaim as ResourceClaim,
  type ResourceClaimTemplate,
  resolveResourceClaim,
  withReservation,
} from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { claimTemplateKind, resourceClaimKind } from '../../kinds.js';
import { controllerReference, isOwnedBy } from '../../owners.js';

/** Names the entry of the pod's `resourceClaims` for which a claim was made. */
const entryAnnotation = 'resource.kubernetes.io/pod-claim-name';
/** Leaves room for the random suffix of `generateName` within a name of 63 characters. */
const prefixLengthMax = 57;

export function claimKeysOf(pod: Pod): string[] {
  return (pod.spec?.resourceClaims ?? [])
    .flatMap((entry) => resolveResourceClaim(pod, entry)?.resourceClaimName ?? [])
    .map((name) => `${pod.metadata.namespace}/${name}`);
}

/**
 * Creates a pod's missing ResourceClaims from their templates. For a pod that bypassed the scheduler, it also
 * reserves the allocated claims.
 */
export async function ensurePodClaims(
  context: ControllerContext,
  pod: Pod,
  callContext: CallContext,
): Promise<void> {
  const claims = context.informer<ResourceClaim>(resourceClaimKind);
  const entriesWithoutClaim = (pod.spec?.resourceClaims ?? []).filter((entry) => {
    const resolvedEntry = resolveResourceClaim(pod, entry);
    // The entry refers to a template, and the pod's status names no claim for it yet.
    if (resolvedEntry === undefined) return true;
    // Nothing is created for an entry that names its claim directly, or that needs no claim.
    if (resolvedEntry === entry || resolvedEntry.resourceClaimName === undefined) return false;
    const claim = claims.get(`${pod.metadata.namespace}/${resolvedEntry.resourceClaimName}`);
    return claim === undefined || !isOwnedBy(claim, pod);
  });
  if (entriesWithoutClaim.length > 0) return createClaims(context, pod, entriesWithoutClaim, callContext);
  if (!pod.spec?.nodeName) return;
  for (const key of claimKeysOf(pod)) {
    const claim = claims.get(key);
    if (claim?.status?.allocation !== undefined && !isReservedFor(claim, pod))
      await context.client.for(resourceClaimKind).updateStatus(withReservation(claim, pod), callContext);
  }
}

async function createClaims(
  context: ControllerContext,
  pod: Pod,
  entries: readonly PodResourceClaim[],
  callContext: CallContext,
): Promise<void> {
  const { namespace, name } = pod.metadata;
  // Bypass the cache: an earlier attempt may have created claims that neither the informer nor the pod's
  // status has yet.
  const { items } = await context.client.for(resourceClaimKind).list({ namespace }, callContext);
  const ownedClaims = items.filter((claim) => isOwnedBy(claim, pod));
  const statuses = new Map(
    pod.status?.resourceClaimStatuses?.map((claimStatus) => [claimStatus.name, claimStatus]),
  );
  for (const entry of entries) {
    const claim =
      ownedClaims.find(({ metadata }) => metadata.annotations?.[entryAnnotation] === entry.name) ??
      (await createClaim(context, pod, entry, callContext));
    if (claim === undefined) return;
    statuses.set(entry.name, { name: entry.name, resourceClaimName: claim.metadata.name });
  }
  const status = { resourceClaimStatuses: [...statuses.values()] };
  const applyPatch = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name }, status };
  const options = { fieldManager: 'ResourceClaimController', force: true, ...callContext };
  await context.client.for(podKind).patchStatus(pod, 'apply', applyPatch, options);
}

/** Returns undefined if the template does not exist. */
async function createClaim(
  context: ControllerContext,
  pod: Pod,
  entry: PodResourceClaim,
  callContext: CallContext,
) {
  const recordWarning = (problem: string) => {
    const message = `PodResourceClaim ${entry.name}: ${problem}`;
    context.events.record(pod, { type: 'Warning', reason: 'FailedResourceClaimCreation', message });
  };
  const { namespace = '' } = pod.metadata;
  const templateName = entry.resourceClaimTemplateName;
  const template = context
    .informer<ResourceClaimTemplate>(claimTemplateKind)
    .get(`${namespace}/${templateName}`)?.spec;
  if (template === undefined) {
    recordWarning(
      `resource claim template "${templateName}": resourceclaimtemplate.resource.k8s.io "${templateName}" not found`,
    );
    return undefined;
  }
  const metadata = {
    namespace,
    name: '',
    generateName: buildNamePrefix([pod.metadata.name, entry.name]),
    labels: template.metadata?.labels ?? {},
    annotations: { ...template.metadata?.annotations, [entryAnnotation]: entry.name },
    ownerReferences: [controllerReference(podKind, pod)],
  };
  const claim = { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim', metadata, spec: template.spec };
  try {
    return await context.client.for(resourceClaimKind).create(claim, callContext);
  } catch (error) {
    if (error instanceof ApiError) recordWarning(`create ResourceClaim : ${error.message}`);
    throw error;
  }
}

/**
 * Joins names into a `generateName` prefix. If the prefix is too long, each name is truncated proportionally.
 */
function buildNamePrefix(names: readonly string[]): string {
  const fullPrefix = `${names.join('-')}-`;
  if (fullPrefix.length <= prefixLengthMax) return fullPrefix;
  return names.map((name) => name.slice(0, (name.length * prefixLengthMax) / fullPrefix.length)).join('-');
}
