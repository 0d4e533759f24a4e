import { type EndpointSlice, endpointSliceKind, type Service } from '@kubelab/api';
import { type CallContext, type Client, keyOf } from '@kubelab/client';
import { countReadyEndpoints, kubectlArgsOf, serviceKeyOf } from '@kubelab/diagnosis';
import { groupBy } from '@kubelab/world/helpers';

const linesMax = 10;

/** Returns `NAMESPACE/NAME` of each Service that has a selector but no ready endpoint. */
export async function findEmptyServices(
  client: Client,
  services: readonly Service[],
  callContext?: CallContext,
): Promise<string[]> {
  const { items } = await client.for<EndpointSlice>(endpointSliceKind).list({}, callContext);
  const slicesByService = groupBy(items, serviceKeyOf);
  return services
    .filter(({ spec }) => spec?.type !== 'ExternalName' && Object.keys(spec?.selector ?? {}).length > 0)
    .map(keyOf)
    .filter((service) => countReadyEndpoints(service, slicesByService.get(service) ?? []) === 0);
}

/** Formats a warning for each of these Services, for `kubelab status` and `kubelab services`. */
export function formatEmptyServices(services: readonly string[]): string[] {
  const lines = services.slice(0, linesMax).map((service) => {
    const [namespace = '', name = ''] = service.split('/');
    return `Service ${service} has no ready endpoint: 'kubelab why ${kubectlArgsOf({ kind: 'Service', namespace, name })}'`;
  });
  return services.length > linesMax
    ? [...lines, `${services.length - linesMax} more Services have no ready endpoint`]
    : lines;
}
