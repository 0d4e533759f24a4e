import { compileNodeTerms, type Pod, type ResourceResourceClaim as ResourceClaim } from '@kubelab/api';
import type { Handle, Listers, Plugin } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'DynamicResources';
const unallocated = unresolvable(name, 'cannot allocate all claims');
const elsewhere = unresolvable(name, 'resourceclaim not available on the node');

/**
 * Lets a pod wait until its ResourceClaims exist and are allocated, and keeps it on the nodes of their
 * devices (KEP-4381). It does not allocate devices itself.
 */
export function dynamicResources({ listers }: Pick<Handle, 'listers'>): Plugin {
  return {
    name,
    preEnqueue: ({ pod }) => {
      const claims = resourceClaimsOf(pod, listers);
      return typeof claims === 'string' ? unresolvable(name, claims) : undefined;
    },
    preFilter: ({ pod }) => {
      const claims = resourceClaimsOf(pod, listers);
      if (typeof claims === 'string') return { refused: unresolvable(name, claims) };
      if (claims.length === 0) return undefined;
      if (claims.some(lacksDevices)) return { filter: { filter: () => unallocated } };
      const matchers = claims
        .flatMap(({ status }) => status?.allocation?.nodeSelector ?? [])
        .map(({ nodeSelectorTerms = [] }) => compileNodeTerms(nodeSelectorTerms));
      return {
        filter: {
          filter: ({ node }) => (matchers.every((matches) => matches(node)) ? undefined : elsewhere),
        },
      };
    },
    hints: [{ on: ['ResourceClaim/Change', 'TargetPod/UpdateClaims', 'Node/Add', 'Node/UpdateLabel'] }],
  };
}

function lacksDevices({ spec, status }: ResourceClaim): boolean {
  return status?.allocation === undefined && (spec?.devices?.requests ?? []).length > 0;
}

/** Returns the pod's claims, or the reason why one of them cannot be used. */
function resourceClaimsOf({ metadata, spec, status }: Pod, listers: Listers): ResourceClaim[] | string {
  const claims: ResourceClaim[] = [];
  for (const entry of spec?.resourceClaims ?? []) {
    // The pod's status names a claim that was made from a template. No name there means that none is needed.
    const source =
      entry.resourceClaimName === undefined
        ? status?.resourceClaimStatuses?.find((made) => made.name === entry.name)
        : entry;
    if (source === undefined)
      return `pod "${metadata.namespace}/${metadata.name}": ResourceClaim not created yet`;
    if (source.resourceClaimName === undefined) continue;
    const key = `${metadata.namespace}/${source.resourceClaimName}`;
    const claim = listers.resourceClaims.get(key);
    if (claim === undefined) return `could not find ResourceClaim "${key}"`;
    if (claim.metadata.deletionTimestamp !== undefined)
      return `resourceclaim "${claim.metadata.name}" is being deleted`;
    claims.push(claim);
  }
  return claims;
}
