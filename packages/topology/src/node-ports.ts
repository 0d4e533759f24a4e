import type { PortRange, Topology } from './contract.js';

/**
 * The NodePorts that docker-compose.yml publishes. The range is small, because Docker starts a proxy process
 * for each port.
 */
export const defaultNodePorts: PortRange = { first: 30_080, last: 30_099 };

/** The NodePorts of the Ingress, for HTTP and HTTPS. */
export const ingressNodePorts = [31_080, 31_443] as const;

/** The NodePort that example manifests hard-code. */
export const exampleNodePort = 30_080;

/** Returns all NodePorts that are published on the user's machine, with those of the Ingress. */
export function publishedNodePorts({ nodePorts }: Topology): PortRange[] {
  if (nodePorts === undefined) return [];
  const extraIngressPorts = ingressNodePorts.filter(
    (port) => port < nodePorts.first || port > nodePorts.last,
  );
  return [nodePorts, ...extraIngressPorts.map((port) => ({ first: port, last: port }))];
}

/** Formats a range: `30080-30099`, or `31080` if it has one port. */
export function rangeText({ first, last }: PortRange, formatPort: (port: number) => string = String): string {
  return first === last ? formatPort(first) : `${formatPort(first)}-${formatPort(last)}`;
}

/** Reads the result of `rangeText`. Returns undefined for other texts, and for an empty range. */
export function parsePortRange(text: string): PortRange | undefined {
  const [, firstText, lastText = firstText] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? [];
  const [first, last] = [Number(firstText), Number(lastText)];
  return first >= 1 && first <= last && last <= 65_535 ? { first, last } : undefined;
}

export function portsIn({ first, last }: PortRange): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}
