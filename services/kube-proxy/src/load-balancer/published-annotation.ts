import type { Service, ServicePort } from '@kubelab/api';
import type { PublishedPorts } from './published-ports.js';

/** Lists a Service's addresses on the user's machine: `80/TCP=127.0.0.1:30081, 53/UDP=none`. */
export const publishedAnnotation = 'kubelab.dev/published';

export interface PublishStatus {
  /** The annotation's value. Undefined if the Service has no NodePorts. */
  readonly annotation: string | undefined;
  /** For each port that is not published: the reason, and what to do. */
  readonly warnings: readonly string[];
}

const labelOf = ({ port, protocol = 'TCP' }: ServicePort) => `${port}/${protocol}`;

/**
 * Returns the annotation value and the warnings that tell users how to reach a Service from their machine.
 */
export function publishStatusOf({ spec }: Service, publishedPorts: PublishedPorts): PublishStatus {
  const ports = (spec?.ports ?? []).filter(({ nodePort = 0 }) => nodePort !== 0);
  const addressOf = ({ protocol = 'TCP', nodePort = 0 }: ServicePort) =>
    protocol === 'TCP' ? publishedPorts.addresses.get(nodePort) : undefined;
  const entries = ports.map((port) => `${labelOf(port)}=${addressOf(port) ?? 'none'}`);
  return {
    annotation: entries.length === 0 ? undefined : entries.join(', '),
    warnings: ports
      .filter((port) => addressOf(port) === undefined)
      .map(
        (port) =>
          `Port ${labelOf(port)} cannot be reached at 127.0.0.1: ${unpublishedReason(port, publishedPorts.range)}`,
      ),
  };
}

/** Returns the HOST:PORT that the annotation has for a port, if it is published. */
export function publishedAddress({ metadata }: Service, port: ServicePort): string | undefined {
  const entries = (metadata.annotations?.[publishedAnnotation] ?? '').split(', ');
  const entry = entries.find((text) => text.startsWith(`${labelOf(port)}=`));
  return /=([\d.]+:\d+)$/.exec(entry ?? '')?.[1];
}

function unpublishedReason({ protocol = 'TCP', nodePort }: ServicePort, range: string): string {
  if (protocol !== 'TCP') return 'only TCP is published. Connect from a pod.';
  return (
    `its NodePort ${nodePort} is not published. Set a free nodePort in ${range}, use 'kubectl port-forward', ` +
    "or publish other ports with 'kubelab compose-file --node-ports FROM-TO'."
  );
}
