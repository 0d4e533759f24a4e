// Names, labels and options shared by the `kubelab addons` commands.

export const addonNames = ['prometheus', 'grafana', 'logs', 'traefik'] as const;
export type AddonName = (typeof addonNames)[number];

/** This label's value is an add-on's name. The commands change or delete only objects with this label. */
export const addonLabel = 'kubelab.dev/addon';
export const addonNamespace = 'kube-system';

export interface EnableOptions {
  /** The path of a file with the Gateway API CRDs, or `-` for standard input. */
  readonly definitions?: string;
  readonly wait: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}

export interface DisableOptions {
  readonly deleteRoutes: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}
