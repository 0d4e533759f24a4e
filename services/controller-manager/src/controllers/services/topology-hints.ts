import { type Endpoint, type Node, quantityValue, type Service } from '@kubelab/api';
import { isTrue } from '../../common/conditions.js';

const modeAnnotations = ['service.kubernetes.io/topology-mode', 'service.kubernetes.io/topology-aware-hints'];
const zoneLabel = 'topology.kubernetes.io/zone';
const controlPlaneLabels = ['node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master'];
/** A zone's endpoints may get this much more traffic than their share (KEP-2433). */
const overload = 0.2;

/**
 * Returns whether the hints depend on all nodes. The mode Auto distributes endpoints in
 * proportion to the zones' CPUs.
 */
export function isTopologyAware({ metadata }: Service): boolean {
  return modeAnnotations.some((name) => /^auto$/i.test(metadata.annotations?.[name] ?? ''));
}

/**
 * Returns the properties of a node that affect hints. Other changes do not
 * require a reconciliation of Services.
 */
export function topologyOf(node: Node): string {
  return JSON.stringify(partOf(node) ?? null);
}

function partOf({ metadata, status }: Node): { zone: string; cpu: number } | undefined {
  const labels = metadata.labels ?? {};
  const counts = isTrue(status?.conditions, 'Ready') && !controlPlaneLabels.some((name) => name in labels);
  return counts
    ? { zone: labels[zoneLabel] ?? '', cpu: quantityValue(status?.allocatable?.cpu ?? '0') }
    : undefined;
}

/**
 * Adds the zones or nodes that should use each endpoint. Pure. `trafficDistribution` (KEP-2433, KEP-3015)
 * keeps traffic in its own zone or node. The mode Auto assigns endpoints to zones in proportion to their
 * CPUs. It adds no hints if that would be unfair: with fewer endpoints than zones, with an endpoint or node
 * without a zone, or if a zone would get more than 20 % above its share.
 */
export function withHints(
  service: Service,
  endpoints: readonly Endpoint[],
  nodes: readonly Node[],
): readonly Endpoint[] {
  if (isTopologyAware(service)) return sharedOut(endpoints, nodes);
  const { trafficDistribution } = service.spec ?? {};
  if (trafficDistribution === undefined) return endpoints;
  return endpoints.map((endpoint) => {
    if (endpoint.conditions?.ready === false || endpoint.zone === undefined) return endpoint;
    const toNode = trafficDistribution === 'PreferSameNode' && endpoint.nodeName !== undefined;
    const forNodes = toNode ? { forNodes: [{ name: endpoint.nodeName ?? '' }] } : {};
    return { ...endpoint, hints: { ...forNodes, forZones: [{ name: endpoint.zone }] } };
  });
}

function sharedOut(endpoints: readonly Endpoint[], nodes: readonly Node[]): readonly Endpoint[] {
  const ready = endpoints.filter(({ conditions }) => conditions?.ready !== false);
  const shares = sharesOf(nodes, ready.length);
  if (shares === undefined || ready.some(({ zone }) => zone === undefined)) return endpoints;
  const zones = new Map<string, Endpoint[]>([...shares.keys()].map((zone) => [zone, []]));
  const surplus: Endpoint[] = [];
  for (const endpoint of ready) {
    const zone = endpoint.zone ?? '';
    const kept = zones.get(zone);
    if (kept !== undefined && kept.length < (shares.get(zone)?.maximum ?? 0)) kept.push(endpoint);
    else surplus.push(endpoint);
  }
  const missing = (zone: string) => (shares.get(zone)?.minimum ?? 0) - (zones.get(zone)?.length ?? 0);
  const poorest = () => [...zones.keys()].sort((a, b) => missing(b) - missing(a))[0] ?? '';
  for (const endpoint of surplus) zones.get(poorest())?.push(endpoint);
  // Zones with more than their minimum give endpoints to others, until every zone has its minimum.
  for (let zone = poorest(); missing(zone) > 0; zone = poorest()) {
    const richest = [...zones.keys()].sort((a, b) => missing(a) - missing(b))[0] ?? '';
    const given = missing(richest) < 0 ? zones.get(richest)?.pop() : undefined;
    if (given === undefined) return endpoints;
    zones.get(zone)?.push(given);
  }
  const zoneOf = new Map(
    [...zones].flatMap(([zone, members]) => members.map((endpoint) => [endpoint, zone] as const)),
  );
  return endpoints.map((endpoint) => {
    const name = zoneOf.get(endpoint);
    return name === undefined ? endpoint : { ...endpoint, hints: { forZones: [{ name }] } };
  });
}

function sharesOf(
  nodes: readonly Node[],
  count: number,
): Map<string, { minimum: number; maximum: number }> | undefined {
  const parts = nodes.flatMap((node) => partOf(node) ?? []);
  if (parts.some(({ zone, cpu }) => zone === '' || cpu === 0)) return undefined;
  const cpus = new Map<string, number>();
  for (const { zone, cpu } of parts) cpus.set(zone, (cpus.get(zone) ?? 0) + cpu);
  if (cpus.size < 2 || count < cpus.size) return undefined;
  const total = [...cpus.values()].reduce((sum, cpu) => sum + cpu, 0);
  const minima = [...cpus]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([zone, cpu]) => [zone, Math.ceil((cpu / total) * count * (1 / (1 + overload)))] as const);
  const slack = count - minima.reduce((sum, [, minimum]) => sum + minimum, 0);
  if (slack < 0) return undefined;
  return new Map(minima.map(([zone, minimum]) => [zone, { minimum, maximum: minimum + slack }]));
}
