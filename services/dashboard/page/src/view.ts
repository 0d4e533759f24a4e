import type { ComponentType } from 'preact';

/** An entry in the dashboard's navigation menu. A row of tabs switches between its views. */
export interface MenuEntry {
  readonly title: string;
  readonly tooltip: string;
  /** The path data of a 24x24 icon, drawn with lines. */
  readonly icon: string;
  readonly views: readonly View[];
}

/**
 * A lazily loaded screen of the dashboard. Its component takes no props, and reads the rest of the path and
 * the query from router.ts.
 */
export interface View {
  /** The view is shown for this path and all paths below it. */
  readonly path: string;
  readonly title: string;
  /**
   * Set if the view is unavailable in a test cluster. Names what is missing, such as "the history service".
   */
  readonly requiredService?: string;
  /**
   * Whether only operators may open the view. Operators are users who may read component messages and inject
   * faults.
   */
  readonly isForOperators?: boolean;
  readonly needsBrowserCluster?: boolean;
  readonly load: () => Promise<{ readonly default: ComponentType }>;
}
