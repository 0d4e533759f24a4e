import { ApiError, matchesAll, type Pod, parseLabelSelector } from '@kubelab/api';
import { type DesiredFault, FaultError, type PodNetworkFault, type PodSet } from '@kubelab/chaos';
import { addressesOf, hasOwnNetwork } from '@kubelab/network-policy';

/** One side of a fault, with the pods that it selects at the moment. */
export class SelectedPods {
  readonly #set: PodSet;
  readonly #selects: (pod: Pod) => boolean;
  #pods: readonly Pod[] = [];
  addresses: ReadonlySet<string> = new Set();
  /** A selected pod has a node, but its address is not known yet. */
  hasStartingPod = false;

  /** Throws FaultError if the selector is invalid. `path` is its place in the fault. */
  constructor(set: PodSet, path: string) {
    this.#set = set;
    try {
      const requirements = parseLabelSelector(set.selector ?? '');
      this.#selects = ({ metadata: { namespace, name, labels } }) =>
        namespace === set.namespace && (set.name ?? name) === name && matchesAll(requirements, labels);
    } catch (error) {
      throw error instanceof ApiError ? new FaultError(`${path}.selector`, error.message) : error;
    }
  }

  /** `pods` are those of the cluster that have not ended. */
  update(pods: readonly Pod[]): void {
    this.#pods = pods.filter(this.#selects);
    const withOwnNetwork = this.#pods.filter(hasOwnNetwork);
    this.addresses = new Set(withOwnNetwork.flatMap(addressesOf));
    this.hasStartingPod = withOwnNetwork.some(
      (pod) => Boolean(pod.spec?.nodeName) && addressesOf(pod).length === 0,
    );
  }

  warnings(): string[] {
    const { namespace, name, selector } = this.#set;
    if (this.#pods.length === 0)
      return [`no pod matches ${namespace}/${name ?? selector ?? '*'} at the moment`];
    const warnings: string[] = [];
    if (!this.#pods.every(hasOwnNetwork))
      warnings.push('pods with hostNetwork are not affected, because they have the address of their node');
    if (this.#pods.some(({ spec }) => spec?.runtimeClassName === 'process'))
      warnings.push(
        'for pods of the RuntimeClass process, only connections that kube-proxy passes on are affected',
      );
    return warnings;
  }
}

/** A fault between pods, from its injection to its end. */
export class ActivePodFault {
  readonly id: string;
  readonly fault: PodNetworkFault;
  readonly from: SelectedPods;
  readonly to: SelectedPods;
  hits = 0;
  isHealed = false;

  constructor({ id, fault }: DesiredFault<PodNetworkFault>) {
    this.id = id;
    this.fault = fault;
    this.from = new SelectedPods(fault.from, 'fault.from');
    this.to = new SelectedPods(fault.to, 'fault.to');
  }

  /** A partition is an endless delay. */
  get delayMs(): number {
    return this.fault.kind === 'podDelay' ? this.fault.delayMs : Number.POSITIVE_INFINITY;
  }

  /** Whether the fault affects traffic between two addresses in this direction. */
  affects({ source, target }: { readonly source: string; readonly target: string }): boolean {
    if (source === target) return false;
    if (this.from.addresses.has(source) && this.to.addresses.has(target)) return true;
    return this.fault.oneWay !== true && this.to.addresses.has(source) && this.from.addresses.has(target);
  }
}
