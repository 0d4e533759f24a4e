/** Geometry types and pixel sizes shared by the layout code of the topology diagram. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** `x` and `y` are the upper left corner. */
export interface Box extends Size {
  readonly x: number;
  readonly y: number;
}

/** The position of a component's card. */
export interface PlacedCard extends Box {
  readonly name: string;
  /**
   * The area of the diagram: the etcd row (`store`), the apiserver row, a side column, or the machines at the
   * bottom.
   */
  readonly zone: 'store' | 'api' | 'side' | 'machine';
  /** The x coordinate of the vertical line (rail) along which links run to the card. */
  readonly railX: number;
}

export const cardHeight = 40;
export const margin = 12;
export const gap = 14;
/** The width of a card in the side columns, enough for `cloud-controller-manager-0`. */
export const sideCardWidth = 208;

export function bottomOf(boxes: readonly Box[]): number {
  return Math.max(0, ...boxes.map(({ y, height }) => y + height));
}
