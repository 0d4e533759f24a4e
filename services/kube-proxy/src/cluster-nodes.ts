import { type Node, nodeKind } from '@kubelab/api';
import { type Client, Informer } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

export interface ClusterNodesOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  /** Called when addresses or zones of nodes have changed. */
  readonly onChange: () => void;
}

/** A cache of all Node objects. The watch starts on first use, because few Services need them. */
export class ClusterNodes {
  readonly #nodes: Informer<Node>;
  readonly #onChange: () => void;
  #isStarted = false;

  constructor({ onChange, client, ...options }: ClusterNodesOptions) {
    this.#nodes = new Informer<Node>(client, nodeKind, options);
    this.#onChange = onChange;
  }

  /** Returns undefined until the informer has synced. `onChange` is called once the sync completes. */
  list(): readonly Node[] | undefined {
    this.#start();
    return this.#nodes.synced ? this.#nodes.list() : undefined;
  }

  /** Whether list() has been called, and has no result yet. */
  get isLoading(): boolean {
    return this.#isStarted && !this.#nodes.synced;
  }

  stop(): void {
    this.#nodes.stop();
  }

  #start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    const relevantFields = (node: Node | undefined) =>
      JSON.stringify([
        node?.status?.addresses,
        node?.spec?.podCIDR,
        node?.spec?.podCIDRs,
        node?.metadata.labels,
      ]);
    this.#nodes.addHandlers({
      changed: (node, oldNode) => {
        if (relevantFields(node) !== relevantFields(oldNode)) this.#onChange();
      },
      deleted: this.#onChange,
    });
    this.#nodes.start();
    void this.#nodes.whenSynced().then(this.#onChange);
  }
}
