import { type Service, serviceKind } from '@kubelab/api';
import {
  type ControllerDependencies,
  type ControllerOf,
  type ControllerRunContext,
  keyOf,
} from '@kubelab/client';
import { publishedAnnotation, publishStatusOf } from './published-annotation.js';
import type { PublishedPorts } from './published-ports.js';

/**
 * Maintains each Service's `kubelab.dev/published` annotation, which lists the Service's addresses on the
 * user's machine. Whenever the annotation changes, a warning Event is recorded for each unpublished port.
 */
export function publishedPortsController(
  publishedPorts: PublishedPorts,
): ControllerOf<ControllerDependencies & ControllerRunContext> {
  return {
    name: 'published-ports',
    workers: 1,
    eventSource: 'load-balancer',
    start: ({ client, events, informer }, queue) => {
      const services = informer<Service>(serviceKind);
      services.addHandlers({ changed: (service, _old, trace) => queue.add(keyOf(service), trace) });
      return async (key, callOptions) => {
        const service = services.get(key);
        if (service === undefined) return undefined;
        const { namespace, name, resourceVersion, annotations } = service.metadata;
        const { annotation, warnings } = publishStatusOf(service, publishedPorts);
        if (annotation === annotations?.[publishedAnnotation]) return undefined;
        // Patch the status subresource, so that this component needs no permission to change a spec.
        const target = { namespace, name, subresource: 'status' };
        const metadata = { resourceVersion, annotations: { [publishedAnnotation]: annotation ?? null } };
        await client.for<Service>(serviceKind).patch(target, 'merge', { metadata }, callOptions);
        for (const message of warnings)
          events.record(service, {
            type: 'Warning',
            reason: 'PortNotPublished',
            message,
            trace: callOptions.trace,
          });
        return undefined;
      };
    },
  };
}
