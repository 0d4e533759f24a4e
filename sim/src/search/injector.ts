import type { ApiFaultControl, ApiFaultHandle, ObservedRequest } from '@kubelab/apiserver';
import type { ApiFault } from '@kubelab/chaos';
import { resourceOf } from '@kubelab/checker/objects';
import type { Links } from '@kubelab/wire';
import type { Simulation } from '@kubelab/world';
import type { SimulatedCluster } from '../kubernetes/simulated-cluster.js';
import { canaries } from './canaries.js';
import type { Plan } from './contract.js';
import type { OperationUser } from './user.js';

/** The duration of a lasting fault. It exceeds the 40 s after which a silent node is lost. */
const faultMs = 50_000;
const restartDelayMs = 1_000;
const storeWatchDelayMs = 5_000;
/** A held write continues after this time, because the deletion of its object may depend on it. */
const heldWriteMsMax = 10_000;
const untilHealedMs = 600_000;
export const etcdHost = 'etcd-raft-0';
export const controllerHost = 'controller-manager-0';

export function userOf(host: string): string {
  return host.startsWith('node-') ? `system:node:${host}` : `system:kube-${host.replace(/-0$/, '')}`;
}

export interface InjectorDependencies {
  readonly simulation: Simulation;
  readonly cluster: SimulatedCluster;
  readonly user: OperationUser;
  readonly apiFaults: readonly ApiFaultControl[];
  readonly etcdLinks: Links;
  onDiskLost(): void;
  note(text: string): void;
  fail(property: string, message: string): void;
}

/** Injects the fault of one plan. The run calls its methods only in the plan's stage. */
export class Injector {
  readonly plan: Plan;
  hasFired = false;
  /** The number of faults and user actions that have not ended yet. */
  activeCount = 0;
  readonly #dependencies: InjectorDependencies;
  #triggerRequest: ObservedRequest | undefined;
  /** The uid of the object that has replaced the target of a held write. */
  #successorUid: string | undefined;

  constructor(plan: Plan, dependencies: InjectorDependencies) {
    this.plan = plan;
    this.#dependencies = dependencies;
  }

  /** Whether a correct cluster may declare the node lost under this fault. */
  mayLoseNode(name: string): boolean {
    const { plan } = this;
    if (!('host' in plan) || plan.kind.endsWith('-server')) return false;
    const hidesHeartbeats = 'resource' in plan && /^(leases|nodes)\b/.test(plan.resource);
    return plan.host === name ? plan.kind === 'down' || hidesHeartbeats : hidesHeartbeats;
  }

  /** Starts the faults that last while the user acts. */
  beforeStage(): void {
    const { plan } = this;
    const { etcdLinks, simulation } = this.#dependencies;
    if (plan.kind === 'down') this.#stopFor(plan.host, faultMs);
    else if (plan.kind === 'lag' || plan.kind === 'miss') this.#disturbWatch(plan.host, plan.resource);
    else if (plan.kind === 'unlistable') this.#failLists(plan.host, plan.resource);
    else if (plan.kind === 'stale-server') {
      etcdLinks.set(plan.host, { kinds: ['store.watch'], delayMs: storeWatchDelayMs });
      this.#endAfter(faultMs, `${plan.host} lags`, () => etcdLinks.clear());
    } else if (plan.kind === 'cut-server') {
      simulation.network.setFaults(plan.host, etcdHost, { blocked: true });
      simulation.network.setFaults(etcdHost, plan.host, { blocked: true });
      this.#endAfter(faultMs, `${plan.host} loses etcd`, () => simulation.network.heal());
    }
  }

  /** Starts the faults that hit a cluster at rest, and returns whether there was one. */
  afterStage(): boolean {
    const { plan } = this;
    if (plan.kind === 'restart' || plan.kind === 'lose-disk' || plan.kind === 'reboot')
      this.#stopFor(plan.host, restartDelayMs);
    else if (plan.kind === 'recreate' || plan.kind === 'recreate-lag' || plan.kind === 'recreate-miss') {
      if (plan.kind !== 'recreate') this.#disturbWatch(plan.host, plan.object.split('/')[0] ?? '');
      void this.#recreate(plan.object);
    } else return false;
    return true;
  }

  beforeWrite(host: string, ordinal: number, request: ObservedRequest): void {
    const { plan } = this;
    if (!('write' in plan) || plan.write.host !== host || plan.write.ordinal !== ordinal) return;
    this.#triggerRequest = request;
    const resource = [resourceOf(request), request.subresource].filter((part) => part !== '').join('/');
    if (plan.kind === 'restart-before') {
      const heal = this.#addApiFault(host, { effect: 'fail', code: 500, resource, count: 1 });
      this.#dependencies.simulation.schedule(1, heal);
      this.#stopFor(host, restartDelayMs);
    } else if (plan.kind === 'recreate-before') {
      const release = this.#addApiFault(host, {
        effect: 'delay',
        delayMs: heldWriteMsMax,
        resource,
        count: 1,
      });
      void this.#recreate(plan.object).then((uid) => {
        this.#successorUid = uid;
        release();
      });
    }
  }

  /** Called between a write and its response. `changedUid` is set if the write changed an object. */
  afterWrite(host: string, request: ObservedRequest, changedUid: string | undefined): 'lose' | undefined {
    const { kind } = this.plan;
    if (request !== this.#triggerRequest || kind === 'restart-before') return undefined;
    if (kind === 'recreate-before') {
      if (request.subresource === 'status' && changedUid !== undefined && changedUid === this.#successorUid)
        this.#dependencies.fail('status', `${host} writes the status of ${request.name} to its successor`);
      return undefined;
    }
    if (kind === 'lose-response') this.#begin(`the response to ${host} is lost`);
    else this.#stopFor(host, restartDelayMs);
    return 'lose';
  }

  #begin(text: string): void {
    this.hasFired = true;
    this.#dependencies.note(`! ${text}`);
  }

  #endAfter(ms: number, text: string, end: () => void): void {
    this.#begin(text);
    this.activeCount += 1;
    this.#dependencies.simulation.schedule(ms, () => {
      this.#dependencies.note(`! ended: ${text}`);
      this.activeCount -= 1;
      end();
    });
  }

  #stopFor(host: string, ms: number): void {
    const { cluster, simulation, user, onDiskLost } = this.#dependencies;
    const { kind } = this.plan;
    const exists = cluster.hosts().includes(host);
    if (exists) cluster.crash(host);
    if (kind === 'reboot') void cluster.machines.get(host)?.killContainers();
    if (kind.startsWith('lose-disk')) void cluster.machines.get(host)?.loseDisk().then(onDiskLost);
    this.#endAfter(ms, `${host} is down`, () => {
      if (exists && !simulation.isUp(host) && !user.stoppedNodes.has(host)) cluster.restart(host);
    });
  }

  #disturbWatch(host: string, resource: string): void {
    const lags = this.plan.kind.endsWith('lag');
    const fault = lags
      ? ({ effect: 'lagWatch', delayMs: untilHealedMs } as const)
      : ({ effect: 'holdWatch' } as const);
    const text = `the watch of ${resource} by ${host} ${lags ? 'lags' : 'misses its events'}`;
    this.#endAfter(faultMs, text, this.#addApiFault(host, { resource, ...fault }));
  }

  /** Restarts the host, so that it has to list. It must report that, and its other controllers must work. */
  #failLists(host: string, resource: string): void {
    const { cluster, user, fail } = this.#dependencies;
    const heal = this.#addApiFault(host, { effect: 'fail', code: 500, verbs: ['list', 'watch'], resource });
    this.#stopFor(host, restartDelayMs);
    const unaffected = canaries.filter(({ needs }) => host === controllerHost && !needs.includes(resource));
    void user.create(...unaffected.map(({ manifest }) => manifest));
    this.#endAfter(faultMs, `${host} cannot list ${resource}`, () => {
      for (const { controller, isServed } of unaffected)
        if (!isServed(user.objects)) fail('isolation', `the ${controller} controller waits for ${resource}`);
      const isRemoved =
        resource.endsWith('.example.com') && !user.objects.find('CustomResourceDefinition', resource);
      // Simulated kubelets report no conditions.
      if (
        !host.startsWith('node-') &&
        !isRemoved &&
        !JSON.stringify(cluster.conditionsOf(host)).includes(resource)
      )
        fail('visibility', `${host} does not report that it cannot list ${resource}`);
      heal();
    });
  }

  /** Returns the uid of the new object. */
  async #recreate(key: string): Promise<string | undefined> {
    this.#begin(`${key} is deleted and recreated`);
    this.activeCount += 1;
    const successor = await this.#dependencies.user.recreate(key);
    this.activeCount -= 1;
    return successor?.metadata.uid;
  }

  /** Adds the fault to every apiserver, and returns the function that heals it. */
  #addApiFault(host: string, fault: Omit<ApiFault, 'kind'>): () => void {
    const handles: ApiFaultHandle[] = this.#dependencies.apiFaults.map((faults) =>
      faults.add(`search-${fault.effect}`, { kind: 'api', user: userOf(host), ...fault }),
    );
    return () => {
      for (const handle of handles) handle.heal();
    };
  }
}
