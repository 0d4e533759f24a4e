import type { ComponentType } from 'preact';

/**
 * An entry of the navigation. A view is loaded when it is first shown. It has no properties, and reads the
 * rest of the path and the query from router.ts.
 */
export interface View {
  /** The view is shown for this path and all paths below it. */
  readonly path: string;
  readonly title: string;
  readonly group: 'Learn' | 'Live' | 'History' | 'Cluster' | 'Offline';
  /** The path data of a 24x24 icon, drawn with lines. */
  readonly icon: string;
  /** The part of a full cluster that the view needs, if a test cluster lacks it. */
  readonly needs?: string;
  readonly isOnlyInTab?: boolean;
  readonly load: () => Promise<{ readonly default: ComponentType }>;
}
