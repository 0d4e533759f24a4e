import { type Appearance, hostNodeOf, parseInstanceName } from '@kubelab/topology';
import { bottomOf, cardHeight, gap, margin, type PlacedCard, type Size, sideCardWidth } from './boxes.js';
import {
  channelHeight,
  isColocated,
  layOutMachines,
  type MachineContents,
  type MachineLayout,
  machinesWidth,
  noMachine,
  type RowSize,
} from './machine-layout.js';
import { partsOfComponent, type Scene, showsAny } from './scene.js';

/**
 * Computes the positions of components, like in a typical diagram of Kubernetes: etcd at the top, the
 * apiservers below it, their clients in two columns, and machines with their pods at the bottom. In a wide
 * frame the columns are next to etcd. In a narrow frame they are below the apiservers.
 */
export interface Caption {
  readonly text: string;
  readonly x: number;
  readonly y: number;
}

export interface Layout extends Size, Omit<MachineLayout, 'cardsByName'> {
  readonly cardsByName: ReadonlyMap<string, PlacedCard>;
  readonly captions: readonly Caption[];
  /** The strip below the apiservers, in which each of their clients has a horizontal lane. */
  readonly bus: { readonly y: number; readonly height: number };
  /** True if the client columns are next to etcd rather than below the apiservers. */
  readonly isWide: boolean;
}

export interface DiagramContents {
  readonly componentNames: readonly string[];
  /** The diagram parts to draw, such as `pods` or `apiserver`. Undefined means all parts. */
  readonly show?: Scene['show'];
  /** Undefined in a recording, which is replayed without pod data. */
  readonly rows: readonly RowSize[] | undefined;
  /** Whether to draw the card for external clients, which is needed if a Service or Ingress is shown. */
  readonly hasExternalClients?: boolean;
  /** Whether some nodes have no separate box and are grouped in the box `otherNodesBoxName`. */
  readonly hasOtherNodes: boolean;
  /** Nodes whose kubelet is not a component, and that get a box of their own. Default: none. */
  readonly foreignNodes?: readonly string[];
}

/** The name of the card for clients of the API that are not components. */
export const clientName = 'client';
export const otherNodesBoxName = 'other nodes';
/** The space between the two columns of a narrow layout. */
export const columnGap = 82;

export const loadBalancerName = 'load-balancer-0';
const cardSpacing = cardHeight + 5;
const captionHeight = 20;
/** The space next to a column, in the middle of which its links run. */
export const linkChannelWidth = 44;
const etcdMemberWidth = { min: 116, max: 140 };
const apiserverWidth = 132;
/** The width of apiservers that are arranged in two rows. */
const apiserverWidthMin = 116;
const cardsPerRowMax = 4;
const busLaneHeight = 4;
const busHeightMax = 52;
const scaleMax = { withComponents: 1.5, onlyPods: 2 };
/** To fit more than `count` rows, the diagram shrinks only to this scale, and then scrolls. */
const firstRows = { count: 3, scaleMin: 0.8 };
/** Pods are drawn large if the diagram retains at least this fraction of its scale. */
const largeScaleRatioMin = 0.9;
/** The diagram does not shrink further to fit a short frame. It scrolls instead. */
const scaleMin = 0.62;
/**
 * In a frame narrower than `widthMax`, a diagram with few parts shrinks as far as `scaleMin` instead of
 * scrolling.
 */
const compactLimits = { widthMax: 600, scaleMin: 0.35 };
const phoneWidthMax = 440;
const scaleStep = 0.02;
/** The wide layout is preferred if its scale is at least this fraction of the narrow layout's scale. */
const wideScaleRatioMin = 0.85;

/** The groups of cards in the left and the right column, each as [zone, caption]. */
const sideColumns: readonly (readonly (readonly [Appearance['zone'], string])[])[] = [
  [
    ['clients', 'Entry points'],
    ['controllers', 'Controllers'],
  ],
  [
    ['others', 'Add-ons'],
    ['schedulers', 'Schedulers'],
  ],
];

/** The visible components, grouped by their zone in the diagram. */
interface VisibleParts extends MachineContents {
  readonly namesInZone: (zone: Appearance['zone']) => readonly string[];
  readonly sideCardCount: number;
  readonly hasControlPlane: boolean;
}

/**
 * Returns the layout with the largest scale at which it fits into the frame. The layout may overflow
 * vertically, but never horizontally.
 */
export function fitLayout(contents: DiagramContents, frame: Size): { layout: Layout; scale: number } {
  const isCompact =
    frame.width < compactLimits.widthMax &&
    contents.show !== undefined &&
    (contents.rows?.length ?? 0) <= firstRows.count;
  const parts = { ...groupParts(contents), isCompact };
  const firstRowsFit = fitToFrame(
    { ...parts, rows: parts.rows?.slice(0, firstRows.count) },
    frame,
    // On a phone, the width already makes the text small, so a tall diagram scrolls.
    isCompact ? compactLimits.scaleMin : frame.width < phoneWidthMax ? 1 : scaleMin,
  );
  const minScale = Math.min(firstRowsFit.scale, firstRows.scaleMin);
  const normalFit = fitToFrame(parts, frame, minScale);
  // If the rows have to be scrolled anyway, shrinking gains nothing.
  if (!normalFit.fits) return fitToFrame(parts, frame, Math.min(firstRowsFit.scale, 1));
  const largePodsFit = fitToFrame({ ...parts, hasLargePods: true }, frame, minScale);
  return largePodsFit.fits && largePodsFit.scale >= Math.min(1, largeScaleRatioMin * normalFit.scale)
    ? largePodsFit
    : normalFit;
}

/**
 * Finds the largest scale that fits. Prefers the wide layout even at a slightly smaller scale, so that
 * components keep their positions when a panel opens.
 */
function fitToFrame(parts: VisibleParts, frame: Size, minScale: number) {
  const shrinkToFit = (startScale: number) => {
    for (let scale = startScale; ; scale = Math.max(minScale, scale - scaleStep)) {
      const availableSpace = { width: frame.width / scale, height: frame.height / scale };
      const layout = computeLayout(parts, availableSpace);
      const fits = layout.height <= availableSpace.height + 0.5;
      if (fits || scale <= minScale) return { layout, scale, fits };
    }
  };
  const maxScale =
    parts.hasControlPlane || !parts.cardsByMachine.has(noMachine)
      ? scaleMax.withComponents
      : scaleMax.onlyPods;
  // On a phone the machines are stacked, because side by side their text would be too small to read.
  const machinesPerTier = frame.width < phoneWidthMax && !parts.isCompact ? 1 : 2;
  const singleTierScale = frame.width / machinesWidth(parts, 3);
  const bestFit = shrinkToFit(
    Math.min(
      maxScale,
      frame.width / widthMin(parts, machinesPerTier),
      parts.isCompact || (machinesPerTier > 1 && singleTierScale >= scaleMin) ? singleTierScale : maxScale,
    ),
  );
  const wideScale = frame.width / (wideWidthMin(parts) + 1);
  const prefersWide =
    wideScale < bestFit.scale && wideScale > Math.max(scaleMin, wideScaleRatioMin * bestFit.scale);
  return prefersWide ? shrinkToFit(wideScale) : bestFit;
}

/**
 * Machines fill the available space. The layout is taller than `availableSpace` if the contents do not fit.
 */
function computeLayout(parts: VisibleParts, availableSpace: Size): Layout {
  const { width } = availableSpace;
  const isWide = parts.sideCardCount === 0 || width >= wideWidthMin(parts);
  const centreWidth =
    width - 2 * (isWide && parts.sideCardCount > 0 ? margin + sideCardWidth + linkChannelWidth : margin);
  const etcdCards = placeEtcdMembers(parts.namesInZone('store'), width / 2, centreWidth);
  const etcdBottom = etcdCards.length === 0 ? -margin : bottomOf(etcdCards);
  const sideLayout = placeSideColumns(parts, width, margin - 4, isWide);
  const laneCount = parts.sideCardCount + (isWide ? 0 : [...parts.cardsByMachine.values()].flat().length);
  const busHeight = Math.min(busHeightMax, laneCount * busLaneHeight);
  const lowestApiY = bottomOf(sideLayout.places) - cardHeight - margin - busHeight;
  const apiY = Math.max(etcdBottom + 40, isWide ? Math.min(etcdBottom + 96, lowestApiY) : 0);
  const apiserverCards = placeApiservers(
    parts.namesInZone('api'),
    { middle: width / 2, y: apiY },
    centreWidth,
  );
  const bus = { y: bottomOf([...etcdCards, ...apiserverCards]) + margin, height: busHeight };
  const sides = isWide ? sideLayout : placeSideColumns(parts, width, bus.y + bus.height, isWide);
  const top = parts.hasControlPlane
    ? Math.max(bus.y + bus.height, bottomOf(sides.places))
    : margin - channelHeight;
  const machinesLayout = layOutMachines(parts, top, availableSpace);
  const places = [...etcdCards, ...apiserverCards, ...sides.places, ...machinesLayout.cardsByName];
  const etcdCaption = { text: 'etcd', x: etcdCards[0]?.x ?? 0, y: margin - 4 };
  return {
    ...machinesLayout,
    width,
    height: Math.max(top, bottomOf(machinesLayout.machines)) + margin,
    cardsByName: new Map(places.map((card) => [card.name, card])),
    captions: [...(etcdCards.length > 0 ? [etcdCaption] : []), ...sides.captions],
    bus,
    isWide,
  };
}

export function showsNodes(show: Scene['show']): boolean {
  return show?.some((part) => /^(node|kubelet|kube-proxy)/.test(part)) ?? true;
}

function groupParts({
  componentNames,
  show,
  rows,
  hasExternalClients = false,
  hasOtherNodes,
  foreignNodes = [],
}: DiagramContents): Omit<VisibleParts, 'isCompact'> {
  const visibleNames = [clientName, ...componentNames].filter((name) =>
    showsAny(show, partsOfComponent(name)),
  );
  const cardsByMachine = new Map<string, string[]>();
  if (showsNodes(show)) {
    // Sort kubelets and kube-proxies first, so that the boxes appear in node order.
    const sortedNames = componentNames.toSorted((a, b) => Number(isColocated(a)) - Number(isColocated(b)));
    const machineByComponent = new Map(
      sortedNames.map((name) => [name, machineNameOf(name, componentNames)]),
    );
    for (const machine of new Set([
      ...machineByComponent.values(),
      ...foreignNodes,
      hasOtherNodes ? otherNodesBoxName : undefined,
    ]))
      if (machine !== undefined)
        cardsByMachine.set(
          machine,
          visibleNames.filter((name) => machineByComponent.get(name) === machine),
        );
  }
  if (cardsByMachine.size === 0 && rows?.length) cardsByMachine.set(noMachine, []);
  const balancer =
    hasExternalClients && visibleNames.includes(loadBalancerName) ? loadBalancerName : undefined;
  const lowerNames = new Set([balancer, ...[...cardsByMachine.values()].flat()]);
  // Without the apiservers, an idle load balancer would be alone in the upper part.
  const upperNames = visibleNames.filter(
    (name) => !lowerNames.has(name) && (name !== loadBalancerName || showsAny(show, ['apiserver'])),
  );
  const zones = upperNames.map((name) =>
    name === clientName ? 'clients' : (parseInstanceName(name)?.description.appearance.zone ?? 'others'),
  );
  return {
    cardsByMachine,
    rows,
    hasExternalClients,
    loadBalancerName: balancer,
    hasLargePods: false,
    namesInZone: (zone) => upperNames.filter((_name, index) => zones[index] === zone),
    sideCardCount: zones.filter((zone) => zone !== 'store' && zone !== 'api').length,
    hasControlPlane: upperNames.length > 0,
  };
}

/** Only clusters in containers have a load balancer, or a second cloud-controller-manager. */
export function runsInContainers(names: readonly string[]): boolean {
  return names.includes(loadBalancerName) || names.includes('cloud-controller-manager-1');
}

/** Returns the name of the box in which a component is drawn, or undefined if it is not in one. */
function machineNameOf(name: string, names: readonly string[]): string | undefined {
  const instance = parseInstanceName(name);
  if (instance === undefined) return undefined;
  const { perNode, appearance } = instance.description;
  const machineNumber = perNode || runsInContainers(names) ? hostNodeOf(instance) : undefined;
  if (machineNumber !== undefined) return `node-${machineNumber}`;
  return appearance.zone === 'machine' ? otherNodesBoxName : undefined;
}

/**
 * Returns the width of a row in card slots. More than `cardsPerRowMax` cards are staggered in two rows, so
 * each takes half a slot.
 */
function slotCount(cards: number): number {
  return cards > cardsPerRowMax ? (cards + 1) / 2 : cards;
}

function centreWidthMin({ namesInZone }: VisibleParts): number {
  const etcdWidth = slotCount(namesInZone('store').length) * (etcdMemberWidth.min + gap);
  const apiserverCount = namesInZone('api').length;
  return (
    Math.max(
      etcdWidth,
      slotCount(apiserverCount) *
        ((apiserverCount > cardsPerRowMax ? apiserverWidthMin : apiserverWidth) + gap),
    ) - gap
  );
}

function wideWidthMin(parts: VisibleParts): number {
  return parts.sideCardCount === 0
    ? 0
    : centreWidthMin(parts) + 2 * (margin + sideCardWidth + linkChannelWidth);
}

function widthMin(parts: VisibleParts, machines: number): number {
  const columnsWidth = parts.sideCardCount === 0 ? 0 : 2 * sideCardWidth + columnGap;
  return Math.max(machinesWidth(parts, machines), Math.max(columnsWidth, centreWidthMin(parts)) + 2 * margin);
}

function placeRow(
  names: readonly string[],
  zone: PlacedCard['zone'],
  row: { readonly middle: number; readonly y: number; readonly width: number; readonly step: number },
): PlacedCard[] {
  const { middle, y, width, step } = row;
  return names.map((name, index) => {
    const railX = middle + (index - (names.length - 1) / 2) * step;
    return { name, zone, railX, x: railX - width / 2, y, width, height: cardHeight };
  });
}

function placeEtcdMembers(members: readonly string[], middle: number, availableSpace: number): PlacedCard[] {
  const step = Math.min(220, (availableSpace + gap) / Math.max(1, slotCount(members.length)));
  const y = margin + captionHeight + 12;
  if (members.length <= cardsPerRowMax) {
    const width = Math.max(etcdMemberWidth.min, Math.min(etcdMemberWidth.max, step - 40));
    return placeRow(members, 'store', { middle, y, width, step });
  }
  const row = placeRow(members, 'store', { middle, y: y - 14, width: etcdMemberWidth.min, step: step / 2 });
  return staggerInTwoRows(row, 24);
}

function placeApiservers(
  names: readonly string[],
  position: { middle: number; y: number },
  availableSpace: number,
): PlacedCard[] {
  const step = Math.min(apiserverWidth + 64, (availableSpace + gap) / Math.max(1, slotCount(names.length)));
  if (names.length <= cardsPerRowMax)
    return placeRow(names, 'api', { ...position, width: apiserverWidth, step });
  return staggerInTwoRows(
    placeRow(names, 'api', { ...position, width: apiserverWidthMin, step: step / 2 }),
    8,
  );
}

function staggerInTwoRows(row: readonly PlacedCard[], distance: number): PlacedCard[] {
  return row.map((card, index) => (index % 2 === 0 ? card : { ...card, y: card.y + cardHeight + distance }));
}

function placeSideColumns({ namesInZone }: VisibleParts, width: number, top: number, isWide: boolean) {
  const places: PlacedCard[] = [];
  const captions: Caption[] = [];
  const cardWidth = isWide ? sideCardWidth : Math.min(sideCardWidth + 40, (width - columnGap) / 2 - margin);
  const inset = isWide ? margin : (width - columnGap) / 2 - cardWidth;
  sideColumns.forEach((groups, column) => {
    const x = column === 0 ? inset : width - inset - cardWidth;
    const railX = column === 0 ? x + cardWidth + linkChannelWidth / 2 : x - linkChannelWidth / 2;
    let y = top;
    for (const [zone, text] of groups) {
      const cards = namesInZone(zone);
      if (cards.length === 0) continue;
      captions.push({ text, x, y });
      y += captionHeight;
      for (const name of cards) {
        places.push({ name, zone: 'side', railX, x, y, width: cardWidth, height: cardHeight });
        y += cardSpacing;
      }
    }
  });
  return { places, captions };
}
