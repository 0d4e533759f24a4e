import type { EndpointSlice } from '@kubelab/api';

/** The summary of an EndpointSlice that the dashboard uses to find Services without ready endpoints. */
export interface SliceState {
  readonly key: string;
  /** `NAMESPACE/NAME` */
  readonly service: string;
  readonly hasReadyEndpoint: boolean;
}

export function toSliceState({ metadata, endpoints, ports }: EndpointSlice): SliceState {
  const { namespace, name, labels = {} } = metadata;
  // A headless Service does not need ports.
  const hasPort = Boolean(ports?.length) || 'service.kubernetes.io/headless' in labels;
  return {
    key: `${namespace}/${name}`,
    service: `${namespace}/${labels['kubernetes.io/service-name']}`,
    hasReadyEndpoint: hasPort && (endpoints ?? []).some(({ conditions }) => conditions?.ready !== false),
  };
}

/** Returns for each Service whether it has a ready endpoint. */
export function computeServiceReadiness(slices: readonly SliceState[]): Map<string, boolean> {
  const readinessByService = new Map<string, boolean>();
  for (const { service, hasReadyEndpoint } of slices)
    readinessByService.set(service, hasReadyEndpoint || readinessByService.get(service) === true);
  return readinessByService;
}
