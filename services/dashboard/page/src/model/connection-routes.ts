import {
  type Attempt,
  type Connection,
  type Hop,
  hasFailed,
  hasNextHop,
  lastHop,
  resultOf,
} from '@kubelab/telemetry/connections';
import { arrowheadOf } from './arrowhead.js';
import { type Box, bottomOf, gap } from './boxes.js';
import type { Chart, PlacedHeader, PlacedPod } from './chart.js';
import { headerWidth, laneHeight, type Machine, railWidth, spaceAbove } from './machine-layout.js';
import { type Point, type Route, roundCorners } from './routes.js';

/**
 * Computes the line that the topology diagram draws for a connection. The line enters a kube-proxy from the
 * left, runs down the machine's left edge (the rail), and follows a horizontal lane in the Service's row to
 * the pod. If kube-proxies are hidden, the line passes through the Service's card instead.
 */
export interface ConnectionRoute {
  readonly route: Route;
  /** An SVG path with an arrowhead at each waypoint. */
  readonly arrowheads: string;
  readonly isFailed: boolean;
  /** The centre of the failure marker. */
  readonly failureMark: Point;
}

const markRadius = 11;

/**
 * A box that a connection passes through. `entrance` is the external clients or the load balancer. The kind
 * 'head' is the header card of a Service or Ingress.
 */
type Waypoint =
  | { readonly kind: 'entrance'; readonly box: Box }
  | { readonly kind: 'proxy'; readonly box: Box; readonly machine: Machine }
  | { readonly kind: 'head'; readonly box: PlacedHeader }
  | { readonly kind: 'pod'; readonly box: PlacedPod };

/** Returns the route of a connection, if it can be drawn. Hidden parts are left out. */
export function connectionRoutes(connection: Connection, chart: Chart): ConnectionRoute[] {
  const { hops, service } = connection;
  const serviceHeader = findHeaderWaypoint(chart, 'service', service);
  const { externalClientsBox, cardsByName } = chart.layout;
  const waypoints = [
    findPodWaypoint(chart, hops[0].clientPod) ??
      (externalClientsBox && ({ kind: 'entrance', box: externalClientsBox } as const)),
  ];
  const routes: ConnectionRoute[] = [];
  const isBroken = hasFailed(connection) || resultOf(connection) === 'stalled';
  const addRoute = (end: Waypoint | undefined, isFailed: boolean) => {
    const visibleWaypoints = [...waypoints, end].filter((waypoint) => waypoint !== undefined);
    const legs = visibleWaypoints.map((waypoint, index) =>
      detourAround(chart.downMachines, cornersBetween(visibleWaypoints[index - 1], waypoint, chart)),
    );
    const corners = legs.flat();
    const arrowheads = legs.map(arrowheadOf).join('');
    const lastWaypoint = visibleWaypoints.at(-1);
    if (lastWaypoint && corners.length > 1)
      routes.push({
        route: roundCorners(corners),
        arrowheads,
        isFailed,
        failureMark: placeFailureMark(lastWaypoint),
      });
  };
  for (const hop of hops) {
    const hopWaypoint =
      hop.role === 'ingress'
        ? findHeaderWaypoint(chart, 'ingress', hop.ingress)
        : findCardWaypoint(chart, hop.by);
    waypoints.push(hopWaypoint);
    if (!hasNextHop(hop) && (hop.role === 'ingress' || !cardsByName.has(hop.by)))
      waypoints.push(serviceHeader);
    for (const attempt of hop.attempts) {
      const isLastAttempt = hop === lastHop(connection) && attempt === hop.attempts.at(-1);
      const isFailed = attempt.result !== 'connected' || (isLastAttempt && isBroken);
      const end = findBackendWaypoint(chart, hop, attempt);
      // If the pod is no longer drawn, a failed attempt ends at the Service's card, and a successful attempt
      // gets no line.
      if (isFailed) addRoute(end ?? (waypoints.includes(serviceHeader) ? undefined : serviceHeader), true);
      else if (isLastAttempt && (end !== undefined || (serviceHeader && attempt.node === undefined)))
        addRoute(end ?? serviceHeader, false);
    }
    if (hop.attempts.length === 0 && hasFailed(hop))
      addRoute(waypoints.includes(serviceHeader) ? undefined : serviceHeader, true);
  }
  return routes;
}

/** Places the failure marker next to its card, where it covers no text and no card covers it. */
function placeFailureMark(waypoint: Waypoint): Point {
  const { x, y, width, height } = waypoint.box;
  if (waypoint.kind === 'proxy') return { x: railXOf(waypoint.machine), y: y + height + markRadius };
  return waypoint.kind === 'pod' ? { x: x - 4, y: y + 2 } : { x: x + width + markRadius, y: y + height / 2 };
}

function findPodWaypoint({ pods }: Chart, key = ''): Waypoint | undefined {
  const box = pods.get(key);
  return box && { kind: 'pod', box };
}

function findHeaderWaypoint({ headers }: Chart, kind: string, key = ''): Waypoint | undefined {
  const box = headers.find(({ header }) => header.kind === kind && header.key === key);
  return box && { kind: 'head', box };
}

function findCardWaypoint({ layout }: Chart, name: string): Waypoint | undefined {
  const box = layout.cardsByName.get(name);
  if (box?.zone !== 'machine') return undefined;
  const machine = layout.machines.findLast(({ x, y }) => x < box.x && y < box.y);
  return machine === undefined ? { kind: 'entrance', box } : { kind: 'proxy', box, machine };
}

function findBackendWaypoint(chart: Chart, { role, service }: Hop, { name }: Attempt): Waypoint | undefined {
  if (role === 'load-balancer') return findCardWaypoint(chart, name.replace('node-', 'kube-proxy-'));
  return findPodWaypoint(chart, `${service.split('/')[0]}/${name}`);
}

const middleOf = ({ x, y, width, height }: Box): Point => ({ x: x + width / 2, y: y + height / 2 });
const railXOf = (machine: Machine) => machine.x + railWidth / 2 + 1;
const laneAbovePod = (pod: Box) => pod.y - spaceAbove(pod) + laneHeight / 2;
const laneAboveMachine = (machine: Machine) => machine.y - gap / 2;

/**
 * Reroutes each horizontal line that would cross one of the machines, so that it passes above the machine.
 */
function detourAround(machines: readonly Machine[], corners: readonly Point[]): Point[] {
  return corners.flatMap((to, index) => {
    const from = corners[index - 1] ?? to;
    const crossedMachines = machines.filter(
      ({ x, y, width, height }) =>
        y < to.y && to.y < y + height && Math.min(from.x, to.x) < x && x + width < Math.max(from.x, to.x),
    );
    const [firstCrossed] = crossedMachines;
    const lastCrossed = crossedMachines.at(-1);
    if (firstCrossed === undefined || lastCrossed === undefined) return [to];
    const left = firstCrossed.x - gap / 2;
    const right = lastCrossed.x + lastCrossed.width + gap / 2;
    const detour = [
      { x: left, y: to.y },
      { x: left, y: laneAboveMachine(firstCrossed) },
      { x: right, y: laneAboveMachine(firstCrossed) },
      { x: right, y: to.y },
    ];
    return [...(from.x < to.x ? detour : detour.reverse()), to];
  });
}

/** Returns the corners from one waypoint to the next. */
function cornersBetween(from: Waypoint | undefined, to: Waypoint, chart: Chart): Point[] {
  if (from === undefined || from === to) return [];
  const [start, end] = [middleOf(from.box), middleOf(to.box)];
  // The gutter is the column to the left of the machines.
  const isInGutter = ({ kind }: Waypoint) => kind === 'entrance' || kind === 'head';
  if (isInGutter(from) && isInGutter(to)) {
    const isStraightLine =
      to.kind === 'entrance' || (from.kind === 'entrance' && to.box === chart.headers[0]);
    if (isStraightLine) return [start, { x: end.x, y: to.kind === 'head' ? to.box.y : bottomOf([to.box]) }];
    const x = from.box.x - 7;
    return [start, { x, y: start.y }, { x, y: end.y }, { x: to.box.x, y: end.y }];
  }
  const gutterX = (chart.layout.bands[0]?.x ?? 0) + headerWidth + 7;
  const exitPath = exitCorners(from, gutterX);
  const { x, y } = exitPath.at(-1) ?? start;
  const entryPath = entryCorners(to, { x, y }, { from, gutterX });
  const [entry = end] = entryPath;
  return [...exitPath, { x, y: entry.y }, ...entryPath];
}

/** Returns the corners from a waypoint to the vertical line on which the connection continues. */
function exitCorners(waypoint: Waypoint, gutterX: number): Point[] {
  const middle = middleOf(waypoint.box);
  if (waypoint.kind === 'proxy') return [{ x: railXOf(waypoint.machine), y: middle.y }];
  if (waypoint.kind !== 'pod') return [middle, { x: gutterX, y: middle.y }];
  const { machine } = waypoint.box;
  const [x, y] = [
    waypoint.box.x + waypoint.box.width / 4,
    bottomOf([waypoint.box]) + spaceAbove(waypoint.box) / 4,
  ];
  return [
    { x, y: middle.y },
    { x, y },
    { x: machine.x - gap / 2, y },
  ];
}

/**
 * Returns the corners that lead to a waypoint. The first corner is reached horizontally from the vertical
 * line through `origin`.
 */
function entryCorners(
  waypoint: Waypoint,
  origin: Point,
  { from, gutterX }: { from: Waypoint; gutterX: number },
): Point[] {
  const { box } = waypoint;
  const middle = middleOf(box);
  const leftEdge = { x: box.x, y: middle.y };
  const verticalSegment = (x: number, fromY: number, toY: number) => [
    { x, y: fromY },
    { x, y: toY },
  ];
  const isAdjacent = (machine: Machine) => Math.abs(machine.x - origin.x) < railWidth;
  switch (waypoint.kind) {
    case 'entrance':
      return [middle];
    case 'proxy':
      if (isAdjacent(waypoint.machine)) return [leftEdge];
      return [
        ...verticalSegment(waypoint.machine.x - gap / 2, laneAboveMachine(waypoint.machine), middle.y),
        leftEdge,
      ];
    case 'head': {
      const y = from.kind === 'pod' ? middle.y + 8 : middle.y;
      return [
        ...verticalSegment(gutterX + 4, waypoint.box.band.y + laneHeight / 2, y),
        { x: box.x + box.width, y },
      ];
    }
    case 'pod': {
      const { band, machine } = waypoint.box;
      const laneY = band.y + laneHeight / 2;
      const isDirect = isAdjacent(machine) || laneY === laneAbovePod(box);
      return [
        ...(isDirect ? [] : verticalSegment(railXOf(machine) + 6, laneY, laneAbovePod(box))),
        ...verticalSegment(middle.x, laneAbovePod(box), box.y),
      ];
    }
  }
}
