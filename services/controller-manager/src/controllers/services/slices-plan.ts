import { type DiscoveryEndpointPort, deepEqual, type Endpoint, type EndpointSlice } from '@kubelab/api';

/** Endpoints with the same ports and the same type of address, which share slices. */
export interface EndpointGroup {
  readonly addressType: string;
  readonly ports: readonly DiscoveryEndpointPort[];
  readonly endpoints: readonly Endpoint[];
}

export interface SlicesPlan {
  readonly create: readonly EndpointGroup[];
  readonly update: readonly { readonly slice: EndpointSlice; readonly group: EndpointGroup }[];
  readonly remove: readonly EndpointSlice[];
}

const groupKey = ({ addressType, ports }: Pick<EndpointSlice | EndpointGroup, 'addressType' | 'ports'>) =>
  [
    addressType,
    ...(ports ?? [])
      .map(
        (port) => `${port.name ?? ''}/${port.protocol ?? 'TCP'}/${port.port ?? ''}/${port.appProtocol ?? ''}`,
      )
      .sort(),
  ].join(',');
const endpointKey = (endpoint: Endpoint): string =>
  `${endpoint.targetRef?.uid} ${endpoint.addresses.join(',')}`;

/**
 * Plans the fewest writes that produce the wanted endpoints (KEP-752). Existing endpoints stay in their
 * slice. New ones go to slices that have to be written anyway, then to a slice with room for all of them,
 * then to new slices. `hasDesiredMetadata` returns false for a slice whose labels must be updated. Pure.
 */
export function planSlices(
  existingSlices: readonly EndpointSlice[],
  groups: readonly EndpointGroup[],
  endpointsMax: number,
  hasDesiredMetadata: (slice: EndpointSlice) => boolean,
): SlicesPlan {
  const create: EndpointGroup[] = [];
  const update: { slice: EndpointSlice; group: EndpointGroup }[] = [];
  const remove: EndpointSlice[] = [];
  const desiredGroups = new Map<string, EndpointGroup>();
  for (const group of groups) {
    const earlierEndpoints = desiredGroups.get(groupKey(group))?.endpoints ?? [];
    desiredGroups.set(groupKey(group), { ...group, endpoints: [...earlierEndpoints, ...group.endpoints] });
  }
  const sortedSlices = [...existingSlices].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  for (const slice of sortedSlices) if (!desiredGroups.has(groupKey(slice))) remove.push(slice);
  for (const [key, group] of desiredGroups) {
    const unplacedByKey = new Map(group.endpoints.map((endpoint) => [endpointKey(endpoint), endpoint]));
    const drafts = sortedSlices
      .filter((slice) => groupKey(slice) === key)
      .map((slice) => {
        const oldEndpoints = slice.endpoints ?? [];
        const endpoints = oldEndpoints.flatMap((endpoint) => {
          const desiredEndpoint = unplacedByKey.get(endpointKey(endpoint));
          unplacedByKey.delete(endpointKey(endpoint));
          return desiredEndpoint === undefined ? [] : [desiredEndpoint];
        });
        return {
          slice,
          endpoints,
          changed: !hasDesiredMetadata(slice) || !deepEqual(oldEndpoints, endpoints),
        };
      });
    const unplacedEndpoints = [...unplacedByKey.values()];
    for (const draft of drafts.filter(({ changed }) => changed))
      draft.endpoints.push(
        ...unplacedEndpoints.splice(0, Math.max(0, endpointsMax - draft.endpoints.length)),
      );
    const sliceWithRoom = drafts
      .filter(
        ({ endpoints, changed }) => !changed && endpoints.length + unplacedEndpoints.length <= endpointsMax,
      )
      .sort((a, b) => b.endpoints.length - a.endpoints.length)[0];
    if (unplacedEndpoints.length > 0 && sliceWithRoom !== undefined) {
      sliceWithRoom.endpoints.push(...unplacedEndpoints.splice(0));
      sliceWithRoom.changed = true;
    }
    while (unplacedEndpoints.length > 0)
      create.push({ ...group, endpoints: unplacedEndpoints.splice(0, endpointsMax) });
    const nonEmptyDrafts = drafts.filter(({ endpoints }) => endpoints.length > 0);
    // A Service without endpoints keeps one empty slice, from which clients learn that it has no endpoints.
    const retainedDrafts = group.endpoints.length === 0 ? drafts.slice(0, 1) : nonEmptyDrafts;
    remove.push(...drafts.filter((draft) => !retainedDrafts.includes(draft)).map(({ slice }) => slice));
    update.push(
      ...retainedDrafts
        .filter(({ changed }) => changed)
        .map(({ slice, endpoints }) => ({ slice, group: { ...group, endpoints } })),
    );
    if (retainedDrafts.length === 0 && group.endpoints.length === 0) create.push(group);
  }
  return recycleSlices({ create, update, remove });
}

/** Replaces a deletion and a creation by one update. So a Service's only slice keeps its name. */
function recycleSlices(plan: SlicesPlan): SlicesPlan {
  const create: EndpointGroup[] = [];
  const update = [...plan.update];
  const remove = [...plan.remove];
  for (const group of plan.create) {
    const index = remove.findIndex(({ addressType }) => addressType === group.addressType);
    const [slice] = index < 0 ? [] : remove.splice(index, 1);
    if (slice === undefined) create.push(group);
    else update.push({ slice, group });
  }
  return { create, update, remove };
}
