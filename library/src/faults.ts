import type { ApiFaultControl } from '@kubelab/apiserver';
import {
  type ApiFault,
  desiredFaultsMax,
  type FaultActivity,
  FaultError,
  type PodNetworkFault,
  parseFault,
} from '@kubelab/chaos';
import type { World } from '@kubelab/world';
import type { Cluster } from './contract.js';
import { ClusterOptionError } from './errors.js';
import type { ClusterFaults, Fault, InjectedFault } from './faults-contract.js';
import { internalsOf } from './internals.js';

/** A fault in one component. */
interface ComponentFault extends FaultActivity {
  heal(): Promise<void> | void;
}

/** The components of a cluster that apply faults. */
export interface FaultTargets {
  readonly api: ApiFaultControl;
  /** The kube-proxy of each node that runs real pods. */
  readonly proxies: readonly { add(id: string, fault: PodNetworkFault): Promise<ComponentFault> }[];
}

/**
 * Returns the apiserver's fault injection interface, for kubelab's CLI commands. This function is not part of
 * the public API.
 */
export function apiFaultsOf(cluster: Cluster): ApiFaultControl {
  return internalsOf(cluster).apiFaults;
}

/** Implements inject() and heal() of a cluster in this process. */
export class FaultInjector implements ClusterFaults {
  readonly #world: World;
  readonly #activeFaults = new Map<string, Promise<InjectedFault>>();
  readonly #targets: FaultTargets;
  #injectionCount = 0;

  constructor(world: World, targets: FaultTargets) {
    this.#world = world;
    this.#targets = targets;
  }

  async inject(faultSpec: Fault | ApiFault): Promise<InjectedFault> {
    if (this.#activeFaults.size >= desiredFaultsMax)
      throw new ClusterOptionError(`a cluster can have at most ${desiredFaultsMax} faults; heal some first`);
    this.#injectionCount += 1;
    const id = `injected-${this.#injectionCount}`;
    try {
      const injection = this.#activate(id, checkFault(faultSpec));
      this.#activeFaults.set(id, injection);
      return await injection;
    } catch (error) {
      this.#activeFaults.delete(id);
      throw error instanceof FaultError ? new ClusterOptionError(error.message) : error;
    }
  }

  async heal(): Promise<void> {
    // Failed injections are skipped here, because inject() reports them.
    for (const result of await Promise.allSettled(this.#activeFaults.values()))
      if (result.status === 'fulfilled') await result.value.heal();
  }

  async #activate(id: string, fault: ApiFault | PodNetworkFault): Promise<InjectedFault> {
    const { api, proxies } = this.#targets;
    if (fault.kind !== 'api' && proxies.length === 0)
      throw new FaultError(
        'fault.kind',
        `${fault.kind} needs the nodes option, because simulated pods have no connections`,
      );
    const componentFaults: readonly ComponentFault[] =
      fault.kind === 'api'
        ? [api.add(id, fault)]
        : await Promise.all(proxies.map((proxy) => proxy.add(id, fault)));
    const heal = async () => {
      timer?.cancel();
      this.#activeFaults.delete(id);
      await Promise.all(componentFaults.map((componentFault) => componentFault.heal()));
    };
    const { durationMs } = fault;
    const timer =
      durationMs === undefined ? undefined : this.#world.timers.setTimeout(() => void heal(), durationMs);
    return {
      id,
      get hits() {
        return componentFaults.reduce((sum, { hits }) => sum + hits, 0);
      },
      get warnings() {
        return [...new Set(componentFaults.flatMap(({ warnings }) => warnings))];
      },
      heal,
      [Symbol.asyncDispose]: heal,
    };
  }
}

function checkFault(faultSpec: unknown): ApiFault | PodNetworkFault {
  const fault = parseFault(faultSpec);
  if (fault.kind === 'api' || fault.kind === 'podPartition' || fault.kind === 'podDelay') return fault;
  throw new FaultError(
    'fault.kind',
    `must be api, podPartition or podDelay; ${fault.kind} needs a cluster started with 'kubelab up'`,
  );
}
