import type { Node } from '@kubelab/api';
import { HealthChecks, type Informer, type OpenProbe } from '@kubelab/client';
import { currentValueOf, type MaybeLive } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { Backend } from './backends.js';

export interface CheckedNodes {
  /** The names of the nodes to check. The list can change at run time. */
  readonly names: MaybeLive<readonly string[]>;
  /** Opens the connection over which a kubelet is health-checked. */
  readonly openProbe: OpenProbe;
}

/**
 * Health-checks the kubelets, so that the Ingress controller avoids pods on an unresponsive node. The
 * endpoints alone are not enough: they stay ready for 40 seconds after a node is paused or disconnected.
 */
export class NodeChecks {
  readonly #healthChecks: HealthChecks;
  readonly #nodes: Pick<Informer<Node>, 'get'>;
  readonly #nodeNames: CheckedNodes['names'];

  constructor(world: World, nodes: Pick<Informer<Node>, 'get'>, { names, openProbe }: CheckedNodes) {
    this.#healthChecks = new HealthChecks(world, openProbe);
    this.#nodes = nodes;
    this.#nodeNames = names;
  }

  /** Updates the list of checked nodes, and calls the callback once their health is known. */
  whenHealthKnown(callback: () => void): void {
    this.#healthChecks.setTargets(
      currentValueOf(this.#nodeNames).flatMap((name) => {
        const { addresses, daemonEndpoints } = this.#nodes.get(name)?.status ?? {};
        const host = addresses?.find(({ type }) => type === 'InternalIP')?.address;
        const port = daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
        return host === undefined || port < 1 || port > 65_535 ? [] : [{ name, address: { host, port } }];
      }),
    );
    this.#healthChecks.whenFresh(callback);
  }

  /**
   * Returns the backends on responsive nodes. If there are none, returns all backends, because pods can
   * outlive their kubelet.
   */
  healthyBackends(backends: readonly Backend[]): readonly Backend[] {
    const healthy = backends.filter(({ nodeName = '' }) => this.#healthChecks.healthOf(nodeName) === 'well');
    return healthy.length > 0 ? healthy : backends;
  }

  stop(): void {
    this.#healthChecks.stop();
  }
}
