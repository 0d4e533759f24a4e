import { type Appearance, instanceNamed, machineOf } from '@kubelab/topology';

/**
 * Computes the positions of components, like in a typical drawing of Kubernetes: the store at the top, the
 * apiservers below it, their clients in two columns, and machines with their pods at the bottom. In a wide
 * plane the columns stand beside the store, in a narrow one below the apiservers.
 */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** `x` and `y` are the upper left corner. */
export interface Box extends Size {
  readonly x: number;
  readonly y: number;
}

export interface Placed extends Box {
  readonly name: string;
  readonly zone: 'store' | 'api' | 'side' | 'machine';
  /** The x of the vertical line by which links approach the card. */
  readonly railX: number;
}

export interface Machine extends Box {
  /** The name of its node, or `otherNodes`. */
  readonly name: string;
  /** The height of the part with the cards. Pods are below it. */
  readonly cardsHeight: number;
}

export interface Caption {
  readonly text: string;
  readonly x: number;
  readonly y: number;
}

export interface Layout extends Size {
  readonly places: ReadonlyMap<string, Placed>;
  readonly machines: readonly Machine[];
  readonly captions: readonly Caption[];
  /** The y of the horizontal line below the apiservers, from which links branch off. */
  readonly busY: number;
}

export interface Contents {
  readonly names: readonly string[];
  /** The least height of the room for pods in each machine. A recording has no pods. */
  readonly podsHeight: number;
  /** Some nodes have no component of their own, so they need the box `otherNodes`. */
  readonly hasOtherNodes: boolean;
  /** Nodes whose kubelet is not a component, and that get a box of their own. Default: none. */
  readonly foreignNodes?: readonly string[];
}

/** The name of the card for clients of the API that are not components. */
export const clientName = 'client';
export const otherNodes = 'other nodes';
export const cardHeight = 40;
/** The height of the space above each row of machines. Links run along its middle. */
export const channelHeight = 30;
/** The height of the lines with the node's name and its facts in a machine's box. */
export const machineTitleHeight = 52;

const margin = 12;
const gap = 14;
const pitch = cardHeight + 5;
const captionHeight = 20;
/** Wide enough for `cloud-controller-manager-0`. */
const sideWidth = 208;
/** The space beside a column, in the middle of which its links run. */
const railRoom = 44;
const memberWidth = { min: 116, max: 140 };
const apiWidth = 132;
/** The width of apiservers that are arranged in two rows. */
const apiWidthMin = 116;
const inOneRowMax = 4;
const machinePadding = 8;
const machineCardWidthMin = 106;
const machineWidthMin = 2 * (machineCardWidthMin + machinePadding) + gap;
const narrowWidthMin = 2 * (margin + machineWidthMin) + gap;
const scaleMax = 1.5;
/** The drawing does not shrink further to fit a short frame. It scrolls instead. */
const scaleMin = 0.6;
const scaleStep = 0.02;
/** A wide layout is preferred if it has this share of the narrow one's scale. */
const wideShareMin = 0.85;

const columns: readonly (readonly (readonly [Appearance['zone'], string])[])[] = [
  [
    ['clients', 'Ways in'],
    ['controllers', 'Controllers'],
  ],
  [
    ['others', 'Add-ons'],
    ['schedulers', 'Schedulers'],
  ],
];

/**
 * Returns the layout with the largest scale at which it fits into the frame. It is never too wide. A wide
 * layout may be a little smaller, so that the components keep their places when a panel opens beside them.
 */
export function fittedLayout(contents: Contents, frame: Size): { layout: Layout; scale: number } {
  const shrunk = (largest: number) => {
    for (let scale = largest; ; scale -= scaleStep) {
      const room = { width: frame.width / scale, height: frame.height / scale };
      const layout = layoutOf(contents, room);
      if (layout.height <= room.height + 0.5 || scale - scaleStep < scaleMin) return { layout, scale };
    }
  };
  const best = shrunk(Math.min(scaleMax, frame.width / widthMin(contents.names)));
  const wideScale = frame.width / (wideWidthMin(contents.names) + 1);
  const prefersWide = wideScale < best.scale && wideScale > Math.max(scaleMin, wideShareMin * best.scale);
  return prefersWide ? shrunk(wideScale) : best;
}

/** Fills the room. The result is higher than the room if the contents need that. */
function layoutOf(contents: Contents, room: Size): Layout {
  const { names } = contents;
  const { width } = room;
  const isWide = width >= wideWidthMin(names);
  const centreWidth = width - 2 * (isWide ? margin + sideWidth + railRoom : margin);
  const store = storeOf(inZone(names, 'store'), width / 2, centreWidth);
  const storeBottom = bottomOf(store);
  const beside = sidesOf(names, width, margin - 4, isWide);
  const lowestApiY = bottomOf(beside.places) - cardHeight - 44;
  const apiY = Math.max(storeBottom + 40, isWide ? Math.min(storeBottom + 96, lowestApiY) : 0);
  const apis = apiserversOf(inZone(names, 'api'), { middle: width / 2, y: apiY }, centreWidth);
  const busY = Math.max(apiY + cardHeight, bottomOf(apis)) + 22;
  const sides = isWide ? beside : sidesOf(names, width, busY + 8, isWide);
  const machines = machinesOf(contents, Math.max(busY, bottomOf(sides.places)) + 4, room);
  const places = [...store, ...apis, ...sides.places, ...machines.places];
  const storeCaption = { text: 'Store (etcd)', x: store[0]?.x ?? 0, y: margin - 4 };
  return {
    width,
    height: Math.max(room.height, bottomOf([...places, ...machines.boxes]) + margin),
    places: new Map(places.map((place) => [place.name, place])),
    machines: machines.boxes,
    captions: [...(store.length > 0 ? [storeCaption] : []), ...sides.captions],
    busY,
  };
}

function bottomOf(boxes: readonly Box[]): number {
  return Math.max(0, ...boxes.map(({ y, height }) => y + height));
}

/** Only clusters in containers have a load balancer, or a second cloud-controller-manager. */
export function runsInContainers(names: readonly string[]): boolean {
  return names.includes('load-balancer-0') || names.includes('cloud-controller-manager-1');
}

/** Returns the name of the box in which a component is drawn, or undefined if it is not in one. */
function machineNameOf(name: string, names: readonly string[]): string | undefined {
  const instance = instanceNamed(name);
  if (instance === undefined) return undefined;
  const { perNode, page } = instance.description;
  const number = perNode || runsInContainers(names) ? machineOf(instance) : undefined;
  if (number !== undefined) return `node-${number}`;
  return page.zone === 'machine' ? otherNodes : undefined;
}

function inZone(names: readonly string[], zone: Appearance['zone']): string[] {
  const zoneOf = (name: string) =>
    name === clientName ? 'clients' : (instanceNamed(name)?.description.page.zone ?? 'others');
  return [clientName, ...names].filter(
    (name) => zoneOf(name) === zone && machineNameOf(name, names) === undefined,
  );
}

/** Many members or apiservers alternate between two rows, so each takes half of a step. */
function stepsOf(cards: number): number {
  return cards > inOneRowMax ? (cards + 1) / 2 : cards;
}

function centreWidthMin(names: readonly string[]): number {
  const store = stepsOf(inZone(names, 'store').length) * (memberWidth.min + gap);
  const apis = inZone(names, 'api').length;
  return Math.max(store, stepsOf(apis) * ((apis > inOneRowMax ? apiWidthMin : apiWidth) + gap)) - gap;
}

function wideWidthMin(names: readonly string[]): number {
  return centreWidthMin(names) + 2 * (margin + sideWidth + railRoom);
}

function widthMin(names: readonly string[]): number {
  return Math.max(narrowWidthMin, centreWidthMin(names) + 2 * margin);
}

function rowOf(
  names: readonly string[],
  zone: Placed['zone'],
  row: { readonly middle: number; readonly y: number; readonly width: number; readonly step: number },
): Placed[] {
  const { middle, y, width, step } = row;
  return names.map((name, at) => {
    const railX = middle + (at - (names.length - 1) / 2) * step;
    return { name, zone, railX, x: railX - width / 2, y, width, height: cardHeight };
  });
}

function storeOf(members: readonly string[], middle: number, room: number): Placed[] {
  const step = Math.min(220, (room + gap) / Math.max(1, stepsOf(members.length)));
  const y = margin + captionHeight + 12;
  if (members.length <= inOneRowMax) {
    const width = Math.max(memberWidth.min, Math.min(memberWidth.max, step - 40));
    return rowOf(members, 'store', { middle, y, width, step });
  }
  const row = rowOf(members, 'store', { middle, y: y - 14, width: memberWidth.min, step: step / 2 });
  return inTwoRows(row, 24);
}

function apiserversOf(names: readonly string[], at: { middle: number; y: number }, room: number): Placed[] {
  const step = Math.min(apiWidth + 64, (room + gap) / Math.max(1, stepsOf(names.length)));
  if (names.length <= inOneRowMax) return rowOf(names, 'api', { ...at, width: apiWidth, step });
  return inTwoRows(rowOf(names, 'api', { ...at, width: apiWidthMin, step: step / 2 }), 8);
}

function inTwoRows(row: readonly Placed[], distance: number): Placed[] {
  return row.map((place, at) => (at % 2 === 0 ? place : { ...place, y: place.y + cardHeight + distance }));
}

function sidesOf(names: readonly string[], width: number, top: number, isWide: boolean) {
  const places: Placed[] = [];
  const captions: Caption[] = [];
  const cardWidth = isWide ? sideWidth : Math.min(sideWidth + 40, (width - railRoom) / 2 - margin);
  const inset = isWide ? margin : (width - railRoom) / 2 - cardWidth;
  columns.forEach((groups, column) => {
    const x = column === 0 ? inset : width - inset - cardWidth;
    const railX = column === 0 ? x + cardWidth + railRoom / 2 : x - railRoom / 2;
    let y = top;
    for (const [zone, text] of groups) {
      const cards = inZone(names, zone);
      if (cards.length === 0) continue;
      captions.push({ text, x, y });
      y += captionHeight;
      for (const name of cards) {
        places.push({ name, zone: 'side', railX, x, y, width: cardWidth, height: cardHeight });
        y += pitch;
      }
    }
  });
  return { places, captions };
}

/** Returns a box for each machine, in rows of equal length. They share the height that is left. */
function machinesOf(contents: Contents, top: number, room: Size) {
  const { names, podsHeight, hasOtherNodes, foreignNodes = [] } = contents;
  const cardsOf = new Map<string, string[]>();
  // Guests come last, so that the boxes have the order of the nodes.
  for (const name of names.toSorted((a, b) => Number(isGuest(a)) - Number(isGuest(b)))) {
    const machine = machineNameOf(name, names);
    if (machine !== undefined) cardsOf.set(machine, [...(cardsOf.get(machine) ?? []), name]);
  }
  for (const node of foreignNodes) if (!cardsOf.has(node)) cardsOf.set(node, []);
  if (hasOtherNodes && !cardsOf.has(otherNodes)) cardsOf.set(otherNodes, []);
  const perRowAt = (left: number) => Math.floor((room.width - left - margin + gap) / (machineWidthMin + gap));
  // Links reach the lower rows along the left edge.
  const left = cardsOf.size <= perRowAt(margin) ? margin : margin + gap;
  const rows = Math.ceil(cardsOf.size / Math.max(1, perRowAt(left)));
  const perRow = Math.ceil(cardsOf.size / rows);
  const width = (room.width - left - margin + gap) / perRow - gap;
  const inside = [...cardsOf].map(([name, cards]) => ({ name, cards: cardsInMachine(cards, width) }));
  const cardsHeight = bottomOf(inside.flatMap(({ cards }) => cards));
  const spare = podsHeight === 0 ? 0 : (room.height - margin - top) / rows - channelHeight;
  const height = Math.max(cardsHeight + machineTitleHeight + podsHeight, spare);
  const places: Placed[] = [];
  const boxes = inside.map(({ name, cards }, at): Machine => {
    const x = left + (at % perRow) * (width + gap);
    const y = top + channelHeight + Math.floor(at / perRow) * (height + channelHeight);
    for (const card of cards) places.push({ ...card, x: x + card.x, y: y + card.y, railX: x + card.railX });
    return { name, x, y, width, height, cardsHeight: bottomOf(cards) };
  });
  return { places, boxes };
}

/** A guest runs on a machine, but does not belong to its node. */
function isGuest(name: string): boolean {
  return instanceNamed(name)?.description.page.zone !== 'machine';
}

/**
 * Places cards relative to their box. A guest that does not fit beside the others goes below them, where
 * links reach it through the gap between the two.
 */
function cardsInMachine(names: readonly string[], boxWidth: number): Placed[] {
  const inner = boxWidth - 2 * machinePadding;
  const [own, guests] = [names.filter((name) => !isGuest(name)), names.filter(isGuest)];
  const besideWidth = guests.length * (sideWidth + gap);
  const fitsBeside = inner - besideWidth + gap >= own.length * (machineCardWidthMin + gap);
  const ownWidth = (inner - (fitsBeside ? besideWidth : 0) + gap) / Math.max(1, own.length) - gap;
  let x = machinePadding;
  return [...own, ...guests].map((name): Placed => {
    const card = { name, zone: 'machine', height: cardHeight } as const;
    if (isGuest(name) && !fitsBeside)
      return { ...card, x: machinePadding, y: machinePadding + pitch, width: inner, railX: boxWidth / 2 };
    const width = isGuest(name) ? sideWidth : ownWidth;
    const placed = { ...card, x, y: machinePadding, width, railX: x + width / 2 };
    x += width + gap;
    return placed;
  });
}
