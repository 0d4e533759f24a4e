import type { ComponentKind } from '@kubelab/topology';
import { membersMax, nodesMax } from '../cluster/cluster-options.js';

/** A component kind whose instances are added and removed one by one. */
export interface ScalableKind {
  readonly kind: ComponentKind;
  /** The kind's name in `kubelab add` and in messages. */
  readonly displayName: string;
  /** The kind's field in the file of `up --config`. */
  readonly configField: string;
  readonly min: number;
  /**
   * The maximum number of instances, which is limited by the ports and addresses reserved for the kind
   * (packages/topology).
   */
  readonly max: number;
  /** Which settings an instance accepts: node settings, such as labels, or a custom program. */
  readonly settingsType?: 'node' | 'program';
}

export const scalableKinds: readonly ScalableKind[] = [
  { kind: 'kubelet', displayName: 'node', configField: 'nodes', min: 1, max: nodesMax, settingsType: 'node' },
  { kind: 'etcd-raft', displayName: 'member', configField: 'members', min: 1, max: membersMax },
  { kind: 'apiserver', displayName: 'apiserver', configField: 'apiservers', min: 1, max: 10 },
  {
    kind: 'scheduler',
    displayName: 'scheduler',
    configField: 'schedulers',
    min: 0,
    max: 10,
    settingsType: 'program',
  },
  {
    kind: 'controller-manager',
    displayName: 'controller-manager',
    configField: 'controllerManagers',
    min: 0,
    max: 10,
    settingsType: 'program',
  },
];

/** The kinds that `kubelab up --without` can omit. */
export const optionalKinds: readonly ComponentKind[] = [
  'scheduler',
  'controller-manager',
  'cloud-controller-manager',
  'kube-proxy',
  'dns',
  'chaos',
  'history',
  'dashboard',
];

/**
 * The names that `kubelab add` accepts. It also accepts the underlying kind, such as `kubelet` for `node`.
 */
export const addableNames: readonly string[] = [
  ...new Set([...scalableKinds.map(({ displayName }) => displayName), ...optionalKinds]),
];

export function findScalableKind(kindOrName: string): ScalableKind | undefined {
  return scalableKinds.find(({ kind, displayName }) => kindOrName === kind || kindOrName === displayName);
}
