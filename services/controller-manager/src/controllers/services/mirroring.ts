import {
  type Endpoints,
  endpointsKind,
  ipFamilyOf,
  type KubeObject,
  type Service,
  serviceKind,
  standardIp,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import type { Controller } from '../../controller.js';
import { leaderAnnotation } from './metadata.js';
import { SliceWriter } from './slice-writer.js';
import type { EndpointGroup } from './slices-plan.js';

/** Limit of mirrored endpoints per subset (Kubernetes' --mirroring-max-endpoints-per-subset). */
const endpointsPerSliceMax = 1_000;
const manager = 'endpointslicemirroring-controller.k8s.io';
const skipLabel = 'endpointslice.kubernetes.io/skip-mirror';
const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration';

/** Creates EndpointSlices that mirror the Endpoints that users wrote for Services without a selector. */
export const endpointSliceMirroringController: Controller = {
  name: 'endpointslicemirroring',
  workers: 1,
  start: (context, queue) => {
    const services = context.informer<Service>(serviceKind);
    const endpoints = context.informer<Endpoints>(endpointsKind);
    const enqueue = (object: KubeObject) => queue.add(keyOf(object));
    services.addHandlers({ changed: enqueue, deleted: enqueue });
    endpoints.addHandlers({ changed: enqueue, deleted: enqueue });
    const writer = new SliceWriter(context, queue, {
      manager,
      endpointsPerSliceMax,
      ownerKind: endpointsKind,
    });
    return async (key, callContext) => {
      if (writer.requeueIfCacheStale(key, callContext)) return undefined;
      const owner = endpoints.get(key);
      if (owner === undefined || !isMirrored(owner, services.get(key))) {
        await writer.removeWhere(key, () => true, callContext);
        return undefined;
      }
      const annotations = { ...owner.metadata.annotations, [lastAppliedAnnotation]: undefined };
      await writer.write(
        { owner, groups: buildEndpointGroups(owner), labels: owner.metadata.labels ?? {}, annotations },
        callContext,
      );
      return undefined;
    };
  },
};

function isMirrored({ metadata: { labels, annotations } }: Endpoints, service: Service | undefined): boolean {
  if (service === undefined || Object.keys(service.spec?.selector ?? {}).length > 0) return false;
  return labels?.[skipLabel] !== 'true' && annotations?.[leaderAnnotation] === undefined;
}

function buildEndpointGroups({ subsets = [] }: Endpoints): EndpointGroup[] {
  return subsets.flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) => {
    const mirroredAddresses = [...addresses, ...notReadyAddresses]
      .slice(0, endpointsPerSliceMax)
      .map(({ ip, ...rest }, index) => ({
        family: ipFamilyOf(ip),
        endpoint: { addresses: [standardIp(ip)], conditions: { ready: index < addresses.length }, ...rest },
      }));
    return [...new Set(mirroredAddresses.map(({ family }) => family))].map((addressType) => ({
      addressType,
      ports: ports.map((port) => ({ name: '', ...port })),
      endpoints: mirroredAddresses
        .filter(({ family }) => family === addressType)
        .map(({ endpoint }) => endpoint),
    }));
  });
}
