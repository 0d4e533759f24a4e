import { parseInstanceName } from '@kubelab/topology';
import type { PlacedCard } from './boxes.js';
import { clientName, columnGap, type Layout, linkChannelWidth } from './layout.js';
import { channelHeight } from './machine-layout.js';
import { linkKey } from './rates.js';

/**
 * Routes the links between component cards in the topology diagram, so that no link passes behind another
 * card. Links to the apiservers run through the bus, a horizontal strip below them. Each client has a
 * separate lane in the bus and a separate attachment point on each apiserver, so that a message can be traced
 * to its sender. A card's rail is the vertical line along which its links run. The `store` zone contains the
 * etcd members.
 */
export interface Point {
  readonly x: number;
  readonly y: number;
}

export type Route = readonly Point[];

const curveSegments = 20;
const cornerSegments = 5;
const cornerRadius = 10;
/** The width for lanes in the gap between two cards, and along the left edge. */
const gapLanesWidth = 12;
/** The x of the line along the left edge, to the lower rows of machines. */
const edgeX = 13;
const zoneOrder: Readonly<Record<PlacedCard['zone'], number>> = { store: 0, api: 1, side: 2, machine: 3 };

/**
 * Returns the keys of the links that the components declare in `calledKinds`, whether or not they carry
 * traffic.
 */
export function declaredLinkKeys(names: readonly string[]): Set<string> {
  const keys = new Set<string>();
  for (const name of [clientName, ...names]) {
    const declaredKinds = parseInstanceName(name)?.description.calledKinds ?? [];
    // A component that declares no calls still uses the API, so it gets links to the apiservers.
    const calledKinds =
      declaredKinds.length > 0 ? declaredKinds : ['apiserver', ...(name === clientName ? ['endpoint'] : [])];
    for (const other of names)
      if (other !== name && calledKinds.includes(parseInstanceName(other)?.description.kind ?? ''))
        keys.add(linkKey(name, other));
  }
  return keys;
}

/** Returns the route from `a` to `b`. */
export function routeOf(a: PlacedCard, b: PlacedCard, layout: Layout): Route {
  if (zoneOrder[a.zone] > zoneOrder[b.zone]) return routeOf(b, a, layout).toReversed();
  if (b.zone === 'store') return routeBetweenMembers(a, b, layout);
  if (a.zone === 'store' && b.zone === 'api') return routeToApiserver(a, b, layout);
  const lane = laneOf(b, layout);
  if (a.zone === 'api' && b.zone !== 'api') {
    // An apiserver in the upper of two rows is reached through the gap below it.
    const isUpper = cardsInZone(layout, 'api').some(({ y }) => y > a.y);
    const x = a.railX + lane.offset * (isUpper ? gapLanesWidth : a.width - 16);
    const corners = routeToBus(b, layout.isWide && b.zone === 'machine' ? { ...lane, x } : lane, layout);
    return roundCorners([{ x, y: a.y + a.height }, { x, y: lane.y }, ...corners.reverse()]);
  }
  const isOnOneRail = a.zone === b.zone && (a.zone === 'machine' || a.x === b.x);
  const routeFromA = routeToBus(a, isOnOneRail ? lane : { ...laneOf(a, layout), y: lane.y }, layout);
  const routeFromB = routeToBus(b, lane, layout);
  // Drop the segments that both routes share, so that the link does not detour to the bus and back.
  while (
    routeFromA.length > 2 &&
    routeFromB.length > 2 &&
    isSamePoint(routeFromA.at(-1), routeFromB.at(-1))
  ) {
    routeFromA.pop();
    routeFromB.pop();
  }
  return roundCorners([...routeFromA, ...routeFromB.reverse()]);
}

function cardsInZone({ cardsByName }: Layout, zone: PlacedCard['zone']): PlacedCard[] {
  return [...cardsByName.values()].filter((card) => card.zone === zone);
}

function isSamePoint(a: Point | undefined, b: Point | undefined): boolean {
  return a?.x === b?.x && a?.y === b?.y;
}

/** A card's vertical line to the bus, and its horizontal line in the bus. */
interface Lane extends Point {
  /** The card's place among all clients, from -0.5 at the left to 0.5 at the right. */
  readonly offset: number;
  /** The card's position among the cards in machines, from 0 for the outermost to 1. */
  readonly depth: number;
}

/** Lanes are nested, so that the links of one column to one apiserver do not cross. */
function laneOf(card: PlacedCard, layout: Layout): Lane {
  const { bus, width, isWide } = layout;
  const sideCards = cardsInZone(layout, 'side');
  const [leftCards, rightCards] = [
    sideCards.filter(({ x, railX }) => railX > x),
    sideCards.filter(({ x, railX }) => railX < x),
  ];
  const machineCards = cardsInZone(layout, 'machine').sort((a, b) => a.railX - b.railX);
  const allClients = [...leftCards, ...machineCards, ...rightCards.toReversed()];
  const positionIn = (cards: readonly PlacedCard[]) =>
    Math.max(0, cards.indexOf(card) + 0.5) / Math.max(1, cards.length);
  const depthIn = (cards: readonly PlacedCard[]) => {
    const index = cards.indexOf(card);
    return index < 0 ? 0 : Math.min(2 * index, 2 * (cards.length - index) - 1) / cards.length;
  };
  const offset = positionIn(allClients) - 0.5;
  const y = bus.y + bus.height * depthIn(isWide ? [...leftCards, ...rightCards.toReversed()] : allClients);
  const inwardOffset = leftCards.includes(card) ? 0.5 - positionIn(leftCards) : positionIn(rightCards) - 0.5;
  const x =
    isWide && card.zone === 'side'
      ? card.railX + inwardOffset * (linkChannelWidth - 8)
      : width / 2 + offset * (columnGap - 12);
  return { x, y, offset, depth: depthIn(machineCards) };
}

/** Returns the corners of the route from a card to the bus. */
function routeToBus(card: PlacedCard, lane: Lane, layout: Layout): Point[] {
  const { x: railX, y: busY } = lane;
  switch (card.zone) {
    case 'store': {
      const [apiserver] = cardsInZone(layout, 'api');
      const corridor = { x: (apiserver?.x ?? card.x) - 7, y: apiserver?.y ?? busY };
      return [...routeFromMember(card, corridor, layout, card.railX), { x: corridor.x, y: busY }];
    }
    case 'api':
      return [
        { x: card.railX, y: card.y + card.height },
        { x: card.railX, y: busY },
      ];
    case 'side': {
      const y = card.y + card.height / 2;
      return [
        { x: card.railX > card.x ? card.x + card.width : card.x, y },
        { x: railX, y },
        { x: railX, y: busY },
      ];
    }
    case 'machine':
      return routeFromMachine(card, lane, layout);
  }
}

function routeFromMachine(card: PlacedCard, lane: Lane, { machines }: Layout): Point[] {
  const channelY = (top: number) => top - channelHeight + 4 + lane.depth * (channelHeight - 6);
  const tops = machines.map(({ y }) => y);
  const cardChannelY = channelY(Math.max(...tops.filter((y) => y < card.y)));
  const topChannelY = channelY(Math.min(...tops));
  const alongEdge = [
    { x: edgeX + lane.offset * gapLanesWidth, y: cardChannelY },
    { x: edgeX + lane.offset * gapLanesWidth, y: topChannelY },
  ];
  return [
    { x: card.railX, y: card.y },
    { x: card.railX, y: cardChannelY },
    ...(cardChannelY === topChannelY ? [] : alongEdge),
    { x: lane.x, y: topChannelY },
    { x: lane.x, y: lane.y },
  ];
}

/** Returns the x on a card's upper or lower edge where a line starts, slightly towards the other card. */
function anchorX(from: PlacedCard, to: PlacedCard): number {
  return from.railX + Math.max(-0.36, Math.min(0.36, (to.railX - from.railX) / 900)) * from.width;
}

/** An apiserver in the lower of two rows is reached through the gap above it. */
function routeToApiserver(member: PlacedCard, apiserver: PlacedCard, layout: Layout): Route {
  const top = Math.min(...cardsInZone(layout, 'api').map(({ y }) => y));
  const startX = anchorX(member, apiserver);
  if (apiserver.y === top)
    return routeFromMember(member, { x: anchorX(apiserver, member), y: top }, layout, startX);
  return [
    ...routeFromMember(member, { x: apiserver.railX, y: top }, layout, startX),
    { x: apiserver.railX, y: apiserver.y },
  ];
}

/** The link from an etcd member in the upper of two rows first goes down through the gap below it. */
function routeFromMember(member: PlacedCard, end: Point, layout: Layout, startX: number): Route {
  const bottom = member.y + member.height;
  const lowestY = Math.max(...cardsInZone(layout, 'store').map(({ y, height }) => y + height));
  const start = { x: bottom === lowestY ? startX : member.railX, y: lowestY };
  const middle = (start.y + end.y) / 2;
  const descent = sampleBezier(start, { x: start.x, y: middle }, { x: end.x, y: middle }, end);
  return bottom === lowestY ? descent : [{ x: start.x, y: bottom }, ...descent];
}

function routeBetweenMembers(a: PlacedCard, b: PlacedCard, layout: Layout): Route {
  const members = cardsInZone(layout, 'store');
  const [upperY, lowerY] = [Math.min(...members.map(({ y }) => y)), Math.max(...members.map(({ y }) => y))];
  if (upperY !== lowerY) {
    // The many links of two rows share a line between the rows.
    const y = (upperY + a.height + lowerY) / 2;
    const attachmentPoint = (card: PlacedCard) => ({
      x: card.railX,
      y: card.y === upperY ? card.y + card.height : card.y,
    });
    return roundCorners([attachmentPoint(a), { x: a.railX, y }, { x: b.railX, y }, attachmentPoint(b)]);
  }
  const distance = Math.abs(members.indexOf(a) - members.indexOf(b));
  if (distance === 1) {
    const facingEdgeX = (card: PlacedCard, other: PlacedCard) =>
      other.x > card.x ? card.x + card.width : card.x;
    return [
      { x: facingEdgeX(a, b), y: a.y + a.height / 2 },
      { x: facingEdgeX(b, a), y: b.y + b.height / 2 },
    ];
  }
  const y = a.y - 8 * distance;
  const [from, to] = [anchorX(a, b), anchorX(b, a)];
  return roundCorners([
    { x: from, y: a.y },
    { x: from, y },
    { x: to, y },
    { x: to, y: b.y },
  ]);
}

/** Replaces each corner with an arc. */
export function roundCorners(corners: Route): Route {
  const points = corners.filter((point, index) => !isSamePoint(point, corners[index - 1]));
  return points.flatMap((corner, index) => {
    const [before, after] = [points[index - 1], points[index + 1]];
    if (before === undefined || after === undefined) return [corner];
    const pointTowards = ({ x, y }: Point) => {
      const share = Math.min(0.5, cornerRadius / Math.hypot(x - corner.x, y - corner.y));
      return { x: corner.x + (x - corner.x) * share, y: corner.y + (y - corner.y) * share };
    };
    return sampleBezier(pointTowards(before), corner, corner, pointTowards(after), cornerSegments);
  });
}

/** Returns the points of a cubic Bézier curve. */
function sampleBezier(
  start: Point,
  firstControl: Point,
  secondControl: Point,
  end: Point,
  steps = curveSegments,
): Route {
  return Array.from({ length: steps + 1 }, (_, index) => {
    const t = index / steps;
    const [a, b, c, d] = [(1 - t) ** 3, 3 * (1 - t) ** 2 * t, 3 * (1 - t) * t ** 2, t ** 3];
    return {
      x: a * start.x + b * firstControl.x + c * secondControl.x + d * end.x,
      y: a * start.y + b * firstControl.y + c * secondControl.y + d * end.y,
    };
  });
}
