import {
  type AllocationResult,
  deepEqual,
  type NodeSelector,
  type ResourceResourceClaim as ResourceClaim,
} from '@kubelab/api';
import { appliesTo } from './requests.js';
import type { DeviceChoice } from './search.js';

/**
 * Builds the `status.allocation` of a ResourceClaim (Dynamic Resource Allocation). `podChoices` holds the
 * devices chosen for all claims of the pod, each with the request or subrequest (`alternative`) that it
 * satisfies.
 */
export function allocationOf(claim: ResourceClaim, podChoices: readonly DeviceChoice[]): AllocationResult {
  const choices = podChoices.filter(({ alternative }) => alternative.claim === claim);
  const results = choices.map(
    ({ alternative: { name, adminAccess, tolerations }, offeredDevice: { slice, device } }) => ({
      request: name,
      driver: slice.driver,
      pool: slice.pool.name,
      device: device.name,
      ...(adminAccess ? { adminAccess } : {}),
      ...(tolerations && { tolerations }),
    }),
  );
  const chosenAlternatives = [...new Set(choices.map(({ alternative }) => alternative))];
  const classConfigs = [...new Set(chosenAlternatives.map(({ deviceClass }) => deviceClass))].flatMap(
    (deviceClass) => {
      const requests = chosenAlternatives
        .filter((other) => other.deviceClass === deviceClass)
        .map(({ name }) => name);
      return (deviceClass.spec?.config ?? []).map((entry) => ({ requests, ...entry }));
    },
  );
  const claimConfigs = (claim.spec?.devices?.config ?? []).filter((entry) =>
    chosenAlternatives.some((alternative) => appliesTo(entry, alternative)),
  );
  const config = [
    ...classConfigs.map((entry) => ({ source: 'FromClass', ...entry })),
    ...claimConfigs.map((entry) => ({ source: 'FromClaim', ...entry })),
  ];
  const nodeSelector = nodeSelectorFor(choices);
  return { devices: { results, config }, ...(nodeSelector && { nodeSelector }) };
}

/** Returns a selector for the nodes that can access all chosen devices, or undefined if every node can. */
function nodeSelectorFor(choices: readonly DeviceChoice[]): NodeSelector | undefined {
  const slices = choices.map(({ offeredDevice }) => offeredDevice.slice);
  const nodeName = slices.find((slice) => slice.nodeName)?.nodeName;
  if (nodeName !== undefined)
    return {
      nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] }],
    };
  // The node selector of a ResourceSlice has exactly one term.
  const terms = slices.flatMap(({ nodeSelector }) => nodeSelector?.nodeSelectorTerms ?? []);
  if (terms.length === 0) return undefined;
  const matchExpressions = distinct(terms.flatMap((term) => term.matchExpressions ?? []));
  const matchFields = distinct(terms.flatMap((term) => term.matchFields ?? []));
  return { nodeSelectorTerms: [{ matchExpressions, matchFields }] };
}

function distinct<T>(values: readonly T[]): T[] {
  return values.filter((value, index) => values.findIndex((other) => deepEqual(value, other)) === index);
}
