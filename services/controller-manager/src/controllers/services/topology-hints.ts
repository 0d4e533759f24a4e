import { type Endpoint, type Node, quantityValue, type Service } from '@kubelab/api';
import { type EventRecorder, keyOf } from '@kubelab/client';
import { isTrue } from '../../common/conditions.js';

const modeAnnotations = ['service.kubernetes.io/topology-mode', 'service.kubernetes.io/topology-aware-hints'];
const zoneLabel = 'topology.kubernetes.io/zone';
const controlPlaneLabels = ['node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master'];
/** A zone's endpoints may get this much more traffic than their share (KEP-2433). */
const overloadThreshold = 0.2;

/**
 * Whether a Service uses the topology mode Auto, which distributes endpoints in proportion to the zones'
 * CPUs.
 */
export function isTopologyAware({ metadata }: Service): boolean {
  return modeAnnotations.some((name) => /^auto$/i.test(metadata.annotations?.[name] ?? ''));
}

/**
 * Returns the properties of a node that affect hints. Other changes do not
 * require a reconciliation of Services.
 */
export function topologyOf(node: Node): string {
  return JSON.stringify(zoneAndCpuOf(node) ?? null);
}

function zoneAndCpuOf({ metadata, status }: Node): { zone: string; cpu: number } | undefined {
  const labels = metadata.labels ?? {};
  const isEligible =
    isTrue(status?.conditions, 'Ready') && !controlPlaneLabels.some((name) => name in labels);
  return isEligible
    ? { zone: labels[zoneLabel] ?? '', cpu: quantityValue(status?.allocatable?.cpu ?? '0') }
    : undefined;
}

interface HintResult {
  readonly endpoints: readonly Endpoint[];
  /** The reason why the mode Auto gives no hints, in Kubernetes' words. */
  readonly disabledReason?: string;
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
): HintResult {
  if (isTopologyAware(service)) return distributeByZone(endpoints, nodes);
  const { trafficDistribution } = service.spec ?? {};
  if (trafficDistribution === undefined) return { endpoints };
  return { endpoints: endpoints.map((endpoint) => withLocalityHints(endpoint, trafficDistribution)) };
}

function withLocalityHints(endpoint: Endpoint, distribution: string): Endpoint {
  const { conditions, zone, nodeName } = endpoint;
  const hints = {
    ...(zone ? { forZones: [{ name: zone }] } : {}),
    ...(nodeName && distribution === 'PreferSameNode' ? { forNodes: [{ name: nodeName }] } : {}),
  };
  return conditions?.ready === false || Object.keys(hints).length === 0 ? endpoint : { ...endpoint, hints };
}

function distributeByZone(endpoints: readonly Endpoint[], nodes: readonly Node[]): HintResult {
  const readyEndpoints = endpoints.filter(({ conditions }) => conditions?.ready !== false);
  const shares = computeZoneShares(nodes, readyEndpoints.length);
  if (typeof shares === 'string') return { endpoints, disabledReason: shares };
  if (readyEndpoints.some(({ zone }) => !zone))
    return { endpoints, disabledReason: '1 or more Endpoints do not have a Zone specified' };
  const zones = [...shares].map(([name, share]) => ({
    name,
    share,
    members: readyEndpoints.filter(({ zone }) => zone === name),
  }));
  const surplusOf = (zone: (typeof zones)[number] | undefined) =>
    zone ? zone.members.length - zone.share : 0;
  const reassignedZones = new Map<Endpoint, string>();
  for (;;) {
    zones.sort((a, b) => surplusOf(a) - surplusOf(b));
    const [receiver, donor] = [zones.at(0), zones.at(-1)];
    const imbalances = [surplusOf(donor), -surplusOf(receiver)];
    // A move must bring both zones nearer to their shares, and one of them by a whole endpoint.
    const movedEndpoint =
      Math.min(...imbalances) >= 0.5 && Math.max(...imbalances) >= 1 ? donor?.members.pop() : undefined;
    if (movedEndpoint === undefined || receiver === undefined) break;
    receiver.members.push(movedEndpoint);
    reassignedZones.set(movedEndpoint, receiver.name);
  }
  const withZoneHint = (endpoint: Endpoint) => ({
    ...endpoint,
    hints: { forZones: [{ name: reassignedZones.get(endpoint) ?? endpoint.zone ?? '' }] },
  });
  return {
    endpoints: endpoints.map((endpoint) =>
      endpoint.conditions?.ready === false ? endpoint : withZoneHint(endpoint),
    ),
  };
}

/**
 * Returns how many of `count` endpoints each zone should get, or the reason why the endpoints cannot be
 * distributed.
 */
function computeZoneShares(nodes: readonly Node[], count: number): Map<string, number> | string {
  const nodeCapacities = nodes.flatMap((node) => zoneAndCpuOf(node) ?? []);
  const cpuByZone = new Map<string, number>();
  for (const { zone, cpu } of nodeCapacities) cpuByZone.set(zone, (cpuByZone.get(zone) ?? 0) + cpu);
  if (cpuByZone.size < 2 || nodeCapacities.some(({ zone, cpu }) => zone === '' || cpu === 0))
    return 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes';
  const countsText = `(${count} endpoints, ${cpuByZone.size} zones)`;
  if (count < cpuByZone.size) return `Insufficient number of endpoints ${countsText}`;
  const totalCpu = nodeCapacities.reduce((sum, { cpu }) => sum + cpu, 0);
  const shares = new Map<string, number>();
  let requiredEndpoints = 0;
  for (const [zone, cpu] of [...cpuByZone].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const exactShare = (cpu / totalCpu) * count;
    const minimum = Math.ceil(exactShare * (1 / (1 + overloadThreshold)));
    requiredEndpoints += minimum;
    shares.set(zone, Math.max(exactShare, minimum));
  }
  if (requiredEndpoints <= count) return shares;
  return `Unable to allocate minimum required endpoints to each zone without exceeding overload threshold ${countsText}`;
}

const enabledMessage = 'Topology Aware Hints has been enabled';

/** Writes an Event when topology-aware hints are enabled or disabled for a Service. */
export class HintEventRecorder {
  readonly #events: EventRecorder;
  /** The message of the last Event, by Service key and address type. */
  readonly #reportedStates = new Map<string, string>();

  constructor(events: EventRecorder) {
    this.#events = events;
  }

  update(service: Service, addressType: string, disabledReason: string | undefined): void {
    const key = `${keyOf(service)} ${addressType}`;
    const previousState = this.#reportedStates.get(key);
    const stateIfNotAuto =
      previousState === enabledMessage ? 'Topology Aware Hints has been disabled' : previousState;
    const state = isTopologyAware(service) ? (disabledReason ?? enabledMessage) : stateIfNotAuto;
    if (state === undefined || state === previousState) return;
    this.#reportedStates.set(key, state);
    const message = `${state}, addressType: ${addressType}`;
    if (state === enabledMessage)
      this.#events.record(service, { type: 'Normal', reason: 'TopologyAwareHintsEnabled', message });
    else this.#events.record(service, { type: 'Warning', reason: 'TopologyAwareHintsDisabled', message });
  }

  forget(service: Service): void {
    for (const addressType of ['IPv4', 'IPv6'])
      this.#reportedStates.delete(`${keyOf(service)} ${addressType}`);
  }
}
