import type { Plugin } from './contract.js';

export const extensionPoints = [
  'preEnqueue',
  'queueSort',
  'preFilter',
  'filter',
  'postFilter',
  'preScore',
  'score',
  'reserve',
  'permit',
  'preBind',
  'bind',
  'postBind',
] as const;
export type ExtensionPoint = (typeof extensionPoints)[number];

/** The plugins for one schedulerName, in the order in which they run at each extension point. */
export interface Profile {
  readonly schedulerName: string;
  /** If undefined, the percentage depends on the cluster size, as in kube-scheduler. */
  readonly percentageOfNodesToScore: number | undefined;
  readonly plugins: Readonly<Record<ExtensionPoint, readonly Plugin[]>>;
  /** The score multiplier of each plugin, by plugin name. */
  readonly weights: ReadonlyMap<string, number>;
}
