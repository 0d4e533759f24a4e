import { parseInstanceName } from '@kubelab/topology';
import {
  type Box,
  bottomOf,
  cardHeight,
  gap,
  margin,
  type PlacedCard,
  type Size,
  sideCardWidth,
} from './boxes.js';

/**
 * Computes the lower part of the topology diagram, which is a table. Its columns are the machines, and its
 * rows are bands with the pods of a Service. A gutter at the left has the cards of the Services and of their
 * clients. Machines that do not fit side by side form further tiers, each with its own bands.
 */
export interface Machine extends Box {
  /** The name of its node, `otherNodes` or `noMachine`. */
  readonly name: string;
  /** The height of the part with the cards. */
  readonly cardsHeight: number;
}

/**
 * `containers`, `full` and `line` show a pod's name and state. `wide` shows the state as a symbol if its text
 * does not fit, `named` shows the name's suffix and that symbol, and `small` no text.
 */
export type PodVariant = 'containers' | 'full' | 'line' | 'wide' | 'named' | 'small';

export interface RowSize {
  readonly headerCount: number;
  /** The number of pods in each machine. */
  readonly podsPerMachine: Readonly<Record<string, number>>;
  /** The most containers in one pod, if they are drawn, or else 0. */
  readonly containersMax: number;
}

export interface Band extends Box {
  /** The index of its row. */
  readonly rowIndex: number;
  readonly machines: readonly Machine[];
  readonly podVariant: PodVariant;
  readonly podSize: Size;
}

export interface MachineContents {
  /** The components in each machine. */
  readonly cardsByMachine: ReadonlyMap<string, readonly string[]>;
  /** Undefined in a recording, which has no pods. */
  readonly rows: readonly RowSize[] | undefined;
  /** Whether the card for external clients is drawn. */
  readonly hasExternalClients: boolean;
  /** The load balancer, which stands between the external clients and the machines. */
  readonly loadBalancerName: string | undefined;
  readonly hasLargePods: boolean;
  /** True for a diagram with few parts on a narrow screen, which shrinks instead of scrolling. */
  readonly isCompact: boolean;
}

export interface MachineLayout {
  /** The positioned cards of the components in this part of the diagram. */
  readonly cardsByName: readonly PlacedCard[];
  readonly machines: readonly Machine[];
  readonly bands: readonly Band[];
  /** The card of the clients outside of the cluster. */
  readonly externalClientsBox: Box | undefined;
}

/** The invisible box that holds all pods when the nodes are hidden. */
export const noMachine = 'no machine';
/** The height of the space above each tier, in which links run. */
export const channelHeight = 34;
/**
 * The height of the gap below the cards, which is also the minimum gap above a line of pods. Connections run
 * along its middle.
 */
export const laneHeight = 10;
export const headerWidth = 164;
/** The space at a machine's left edge, where connections run from its kube-proxy to the bands. */
export const railWidth = 28;

const titleHeight = 48;
const padding = 8;
const cardWidthMin = 106;
const gutterWidth = headerWidth + 22;
const bandGap = 4;
const emptyHeight = 44;
/** A row that needs more lines than this draws its pods in the small style. */
const linesMax = 4;
const containerHeight = 40;
const podSizes: Readonly<Record<PodVariant, Size>> = {
  containers: { width: 204, height: 46 },
  full: { width: 190, height: 40 },
  line: { width: 240, height: 26 },
  wide: { width: 130, height: 26 },
  named: { width: 66, height: 26 },
  small: { width: 14, height: 14 },
};
/** Pods that fit in one line share its width, within these bounds. The first style that fits is used. */
const stretchedStyles = [
  { look: 'line', widthMin: podSizes.line.width, widthMax: 300 },
  { look: 'wide', widthMin: 112, widthMax: 200 },
] as const;
const podGap = 6;
const machineWidthMin = 2 * (cardWidthMin + padding) + gap;

const gutterWidthOf = ({ rows, hasExternalClients }: MachineContents) =>
  hasExternalClients || rows?.some(({ headerCount }) => headerCount > 0) ? gutterWidth : 0;

function machineWidthMinOf({ isCompact, hasLargePods, cardsByMachine, rows = [] }: MachineContents): number {
  const needsRoom =
    hasLargePods ||
    rows.some(({ containersMax }) => containersMax > 0) ||
    [...cardsByMachine.values()].some(({ length }) => length > 1);
  return isCompact && !needsRoom ? railWidth + podSizes.wide.width + gap : machineWidthMin;
}

/** Returns the width that the gutter and up to `machinesMax` machines need. */
export function machinesWidth(contents: MachineContents, machinesMax: number): number {
  const count = Math.max(1, Math.min(machinesMax, contents.cardsByMachine.size));
  return 2 * margin + gutterWidthOf(contents) + count * (machineWidthMinOf(contents) + gap);
}

/** Lays out the machines in the space below `top`. */
export function layOutMachines(contents: MachineContents, top: number, availableSize: Size): MachineLayout {
  const { cardsByMachine, rows, hasExternalClients, loadBalancerName } = contents;
  const { left, width, perTier } = layOutColumns(contents, availableSize.width);
  const allMachines = [...cardsByMachine].map(([name, cards]) => ({ name, cards: placeCards(cards, width) }));
  const tierCount = Math.ceil(allMachines.length / perTier);
  const areNodesHidden = cardsByMachine.has(noMachine);
  const spareHeight =
    rows === undefined || areNodesHidden
      ? 0
      : (availableSize.height - margin - top) / tierCount - channelHeight;
  const entranceBox = { x: left, y: top + channelHeight + padding, width: headerWidth, height: cardHeight };
  const externalClientsBox = hasExternalClients
    ? { ...entranceBox, y: entranceBox.y + (loadBalancerName ? cardHeight + gap : 0) }
    : undefined;
  const cardsByName: PlacedCard[] = loadBalancerName
    ? [{ name: loadBalancerName, zone: 'machine', railX: left + headerWidth / 2, ...entranceBox }]
    : [];
  const [machines, bands]: [Machine[], Band[]] = [[], []];
  for (let tier = 0; tier < tierCount; tier += 1) {
    const tierNodes = allMachines.slice(tier * perTier, (tier + 1) * perTier);
    const y = (tier === 0 ? top : bottomOf(machines)) + channelHeight;
    const cardsHeight = bottomOf(tierNodes.flatMap(({ cards }) => cards)) + 4;
    const belowClientsY =
      externalClientsBox === undefined ? 0 : bottomOf([externalClientsBox]) + (areNodesHidden ? 24 : 6);
    const bandsY = Math.max(areNodesHidden ? y : y + cardsHeight + titleHeight, belowClientsY);
    const bandLayouts = layOutBands(contents, {
      names: tierNodes.map(({ name }) => name),
      width,
      y: bandsY,
      tier,
    });
    const bandBottoms = bandLayouts.map(
      (bandLayout) => bandLayout.y + bandLayout.height + (areNodesHidden ? 0 : padding),
    );
    const height =
      Math.max(
        bandBottoms.at(-1) ?? bandsY + (rows ? emptyHeight : 0),
        y + (tierCount === 1 ? spareHeight : 0),
      ) - y;
    const boxes = tierNodes.map(({ name, cards }, index): Machine => {
      const x = left + gutterWidthOf(contents) + index * (width + gap);
      for (const card of cards)
        cardsByName.push({ ...card, x: x + card.x, y: y + card.y, railX: x + card.railX });
      return { name, x, y, width, height, cardsHeight };
    });
    const bandWidth = gutterWidthOf(contents) + tierNodes.length * (width + gap) - gap - 4;
    machines.push(...boxes);
    for (const bandLayout of bandLayouts)
      bands.push({ x: left, width: bandWidth, machines: boxes, ...bandLayout });
  }
  return { cardsByName, machines, bands, externalClientsBox };
}

function layOutColumns(contents: MachineContents, availableWidth: number) {
  const count = Math.max(1, contents.cardsByMachine.size);
  const widthFrom = (left: number) => availableWidth - left - gutterWidthOf(contents) - margin + gap;
  const machinesThatFit = (left: number) =>
    Math.max(1, Math.floor(widthFrom(left) / (machineWidthMinOf(contents) + gap) + 1e-6));
  // Links reach the lower tiers along the left edge.
  const left = count <= machinesThatFit(margin) ? margin : margin + gap;
  const perTier = Math.ceil(count / Math.ceil(count / machinesThatFit(left)));
  const width = widthFrom(left) / perTier - gap;
  if (!contents.cardsByMachine.has(noMachine)) return { left, width, perTier };
  const rowWidths = (contents.rows ?? []).map((row) => {
    const pods = row.podsPerMachine[noMachine] ?? 0;
    const { pod } = choosePodStyle(row, { pods, width, isLarge: contents.hasLargePods });
    return Math.min(pods, podsPerLine(pod, width)) * podSpacingOf(pod).width + 2 * railWidth - 6;
  });
  const usedWidth = Math.min(width, Math.max(machineWidthMin, ...rowWidths));
  return { left: left + (width - usedWidth) / 2, width: usedWidth, perTier };
}

/**
 * Lays out the bands of one tier. The first tier also shows rows without pods. Later tiers show only rows
 * that have pods in that tier.
 */
function layOutBands(
  { rows = [], hasLargePods }: MachineContents,
  { names, width, y, tier }: { names: readonly string[]; width: number; y: number; tier: number },
) {
  let nextY = y;
  return rows.flatMap((rowSize, rowIndex) => {
    const pods = Math.max(...names.map((name) => rowSize.podsPerMachine[name] ?? 0));
    if (pods === 0 && (tier > 0 || rowSize.headerCount === 0)) return [];
    const { look: podVariant, pod: podSize } = choosePodStyle(rowSize, {
      pods,
      width,
      isLarge: hasLargePods,
    });
    const lineCount = Math.ceil(pods / podsPerLine(podSize, width));
    const podsHeight =
      spaceAbove(podSize) +
      (lineCount - 1) * podSpacingOf(podSize).height +
      podSize.height +
      (hasLargePods ? 8 : 4);
    const band = {
      rowIndex,
      podVariant,
      podSize,
      y: nextY,
      height: Math.max(rowSize.headerCount * cardHeight, podsHeight),
    };
    nextY += band.height + bandGap;
    return band;
  });
}

function choosePodStyle(
  { headerCount, containersMax }: RowSize,
  cell: { pods: number; width: number; isLarge: boolean },
) {
  const largeVariants: PodVariant[] = containersMax > 0 ? ['containers'] : cell.isLarge ? ['full'] : [];
  const fits = (candidate: PodVariant) =>
    cell.pods <= linesMax * podsPerLine(podSizes[candidate], cell.width);
  const widthPerPod = Math.floor((cell.width - railWidth - 4) / Math.max(1, cell.pods)) - podGap;
  const stretchedStyle = stretchedStyles.find(({ widthMin }) => widthPerPod >= widthMin);
  if (stretchedStyle !== undefined && !largeVariants.some(fits)) {
    const { look, widthMax } = stretchedStyle;
    return { look, pod: { ...podSizes[look], width: Math.min(widthPerPod, widthMax) } };
  }
  const styles: PodVariant[] = [...largeVariants, headerCount === 0 ? 'wide' : 'named'];
  const look = styles.find(fits) ?? 'small';
  const { width, height } = podSizes[look];
  return {
    look,
    pod: { width, height: height + (look === 'containers' ? containersMax * containerHeight : 0) },
  };
}

/** Large pods are further below their lane, so that the line that branches off to each pod is visible. */
export function spaceAbove({ height }: Pick<Size, 'height'>): number {
  return height >= podSizes.full.height ? 2 * laneHeight : laneHeight;
}

function podSpacingOf({ width, height }: Size): Size {
  const isSmall = width === podSizes.small.width;
  return { width: width + (isSmall ? 3 : podGap), height: height + (isSmall ? 3 : spaceAbove({ height })) };
}

function podsPerLine(pod: Size, machineWidth: number): number {
  return Math.max(1, Math.floor((machineWidth - railWidth - 4) / podSpacingOf(pod).width));
}

/** Returns the box of the pod at `index` in the cell where a band crosses a machine. */
export function podBox({ podSize, y }: Band, machine: Machine, index: number): Box {
  const [count, step] = [podsPerLine(podSize, machine.width), podSpacingOf(podSize)];
  const x = machine.x + railWidth + (index % count) * step.width;
  return { x, y: y + spaceAbove(podSize) + Math.floor(index / count) * step.height, ...podSize };
}

/**
 * Returns true for a component, such as a cloud-controller-manager, that only shares a node's machine and is
 * not part of the node.
 */
export function isColocated(name: string): boolean {
  return parseInstanceName(name)?.description.appearance.zone !== 'machine';
}

/**
 * Places cards relative to their box, with kube-proxy above the rail. A colocated component that does not fit
 * next to the others goes below them, where links reach it through the gap between the kube-proxy and the
 * kubelet.
 */
function placeCards(names: readonly string[], boxWidth: number): PlacedCard[] {
  const innerWidth = boxWidth - 2 * padding;
  const [nodeComponents, colocatedComponents] = [
    names.filter((name) => !isColocated(name)).sort(),
    names.filter(isColocated),
  ];
  const colocatedWidth = colocatedComponents.length * (sideCardWidth + gap);
  const fitsInOneRow = innerWidth - colocatedWidth + gap >= nodeComponents.length * (cardWidthMin + gap);
  const componentWidth =
    (innerWidth - (fitsInOneRow ? colocatedWidth : 0) + gap) / Math.max(1, nodeComponents.length) - gap;
  // The name of a kube-proxy is longer than that of a kubelet.
  const extraProxyWidth = nodeComponents.length === 2 ? 8 : 0;
  let x = padding;
  return [...nodeComponents, ...colocatedComponents].map((name): PlacedCard => {
    const card = { name, zone: 'machine', height: cardHeight } as const;
    if (isColocated(name) && !fitsInOneRow) {
      const y = padding + cardHeight + laneHeight;
      return { ...card, x: padding + gap, y, width: innerWidth - gap, railX: boxWidth / 2 + extraProxyWidth };
    }
    const width = isColocated(name)
      ? sideCardWidth
      : componentWidth + (name === nodeComponents[0] ? extraProxyWidth : -extraProxyWidth);
    const placedCard = { ...card, x, y: padding, width, railX: x + width / 2 };
    x += width + gap;
    return placedCard;
  });
}
