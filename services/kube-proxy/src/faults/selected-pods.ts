import {
  ApiError,
  type Cidr,
  containsIp,
  matchesAll,
  type Pod,
  parseCidr,
  parseIp,
  parseLabelSelector,
} from '@kubelab/api';
import {
  type DesiredFault,
  FaultError,
  type LinkSegment,
  linkSegmentOf,
  type PodNetworkFault,
  type PodSet,
  type ResolvedSide,
} from '@kubelab/chaos';
import { addressesOf, hasOwnNetwork } from '@kubelab/network-policy';
import { type Path, Shaper } from './shaper.js';

/** The pods that one side (`from` or `to`) of an injected network fault currently selects. */
export class SelectedPods {
  readonly #podSet: PodSet;
  readonly #selects: (pod: Pod) => boolean;
  readonly #isPinned: boolean;
  /** Set if this side consists of address ranges instead of pods. */
  readonly ranges: readonly Cidr[] | undefined;
  #pods: readonly Pod[] = [];
  addresses: ReadonlySet<string> = new Set();
  /** A selected pod has a node, but its address is not known yet. */
  hasStartingPod = false;

  /**
   * Throws FaultError if the selector is invalid. `path` is the field path for that error. `pinnedTargets`
   * replaces the selector with fixed pod UIDs or address ranges.
   */
  constructor(podSet: PodSet, path: string, pinnedTargets?: ResolvedSide) {
    this.#podSet = podSet;
    this.#isPinned = pinnedTargets !== undefined;
    if (pinnedTargets !== undefined) {
      const uids = new Set('uids' in pinnedTargets ? pinnedTargets.uids : []);
      this.ranges =
        'ranges' in pinnedTargets
          ? pinnedTargets.ranges.flatMap((range) => parseCidr(range) ?? [])
          : undefined;
      this.#selects = ({ metadata }) => uids.has(metadata.uid ?? '');
      return;
    }
    try {
      const requirements = parseLabelSelector(podSet.selector ?? '');
      this.#selects = ({ metadata: { namespace, name, labels } }) =>
        namespace === podSet.namespace && (podSet.name ?? name) === name && matchesAll(requirements, labels);
    } catch (error) {
      throw error instanceof ApiError ? new FaultError(`${path}.selector`, error.message) : error;
    }
  }

  /** Recomputes the selection from all non-terminated pods of the cluster. */
  update(pods: readonly Pod[]): void {
    this.#pods = pods.filter(this.#selects);
    const nonHostNetworkPods = this.#pods.filter(hasOwnNetwork);
    this.addresses = new Set(nonHostNetworkPods.flatMap(addressesOf));
    this.hasStartingPod = nonHostNetworkPods.some(
      (pod) => Boolean(pod.spec?.nodeName) && addressesOf(pod).length === 0,
    );
  }

  has(address: string): boolean {
    if (this.ranges === undefined) return this.addresses.has(address);
    const ip = parseIp(address);
    return ip !== undefined && this.ranges.some((range) => containsIp(range, ip));
  }

  warnings(): string[] {
    const { namespace, name, selector } = this.#podSet;
    if (this.#isPinned && this.#pods.length === 0)
      return ['the selected pods were deleted, and the fault does not affect their replacements'];
    if (this.#pods.length === 0)
      return [`no pod matches ${namespace}/${name ?? selector ?? '*'} at the moment`];
    return [];
  }

  hasHostNetworkPods(): boolean {
    return !this.#pods.every(hasOwnNetwork);
  }
}

/** A fault between pods, from its injection to its end. */
export class ActivePodFault {
  readonly id: string;
  /** The fault's effect on traffic: blocking, delay, jitter, loss, bandwidth limit and resets. */
  readonly effects: LinkSegment;
  readonly from: SelectedPods;
  readonly to: SelectedPods;
  /** True if the kubelets drop this fault's packets, so only proxied connections are left to kube-proxy. */
  readonly isProxyOnly: boolean;
  readonly shaper: Shaper;
  /** The number of connections and packets that the fault has affected. */
  hits = 0;
  isHealed = false;

  constructor({ id, fault, ends }: DesiredFault<PodNetworkFault>) {
    this.id = id;
    this.effects = linkSegmentOf(fault);
    // `ends`, if set, fixes each side to specific pod UIDs or address ranges.
    this.from = new SelectedPods(fault.from, 'fault.from', ends?.from);
    this.to = new SelectedPods(fault.to, 'fault.to', ends?.to);
    this.isProxyOnly = this.to.ranges !== undefined;
    this.shaper = new Shaper(this.effects);
  }

  get isBlocking(): boolean {
    return this.effects.blocks !== 'nothing';
  }

  /** Whether the kernel has to drop or reject packets. */
  get filtersPackets(): boolean {
    return this.isBlocking || this.effects.lossRate > 0 || this.effects.reset;
  }

  /** Whether packets have to be delayed by kube-proxy's packet relay. */
  get delaysPackets(): boolean {
    const { delayMs, jitterMs, bandwidthBytesPerSecond } = this.effects;
    return !this.isBlocking && (delayMs + jitterMs > 0 || Number.isFinite(bandwidthBytesPerSecond));
  }

  /** Whether the fault affects traffic between two addresses in this direction. */
  affects({ source, target }: Path): boolean {
    if (source === target) return false;
    // Traffic within an isolated node does not cross the partition.
    if (this.from.ranges !== undefined && this.from.has(source) && this.from.has(target)) return false;
    if (this.from.has(source) && this.to.has(target)) return true;
    return !this.effects.oneWay && this.to.has(source) && this.from.has(target);
  }
}
