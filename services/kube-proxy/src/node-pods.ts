import { hostPortsOf, type Pod, podKind } from '@kubelab/api';
import { type Client, Informer } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { indexByAddress } from './client-names.js';
import { type HostPortsInput, hostPortListeners } from './rules/host-ports.js';
import type { DesiredListener } from './rules/rules.js';

export interface NodePodsOptions extends Omit<HostPortsInput, 'pods'> {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly nodeName: string;
  /** Called when the hostPort listeners have changed. */
  readonly onChange: () => void;
}

/** Watches the pods of this node, to serve their hostPorts and to look up pod names by IP address. */
export class NodePods {
  readonly #options: NodePodsOptions;
  readonly #pods: Informer<Pod>;
  /** Returns `NAMESPACE/NAME` of the pod with this address. */
  readonly podAt: (address: string) => string | undefined;

  constructor(options: NodePodsOptions) {
    this.#options = options;
    const { world, log, client, nodeName, onChange } = options;
    const fieldSelector = `spec.nodeName=${nodeName}`;
    this.#pods = new Informer<Pod>(client, podKind, { world, log, fieldSelector });
    this.podAt = indexByAddress(this.#pods);
    const relevantFields = (pod: Pod | undefined) =>
      JSON.stringify([pod?.status?.podIP, pod?.status?.podIPs, pod?.status?.phase]);
    this.#pods.addHandlers({
      changed: (pod, oldPod) => {
        if (relevantFields(pod) !== relevantFields(oldPod) && hostPortsOf(pod).length > 0) onChange();
      },
      deleted: (pod) => {
        if (hostPortsOf(pod).length > 0) onChange();
      },
    });
    this.#pods.start();
    void this.#pods.whenSynced().then(onChange);
  }

  get synced(): boolean {
    return this.#pods.synced;
  }

  listeners(): DesiredListener[] {
    return hostPortListeners({ ...this.#options, pods: this.#pods.list() });
  }

  stop(): void {
    this.#pods.stop();
  }
}
