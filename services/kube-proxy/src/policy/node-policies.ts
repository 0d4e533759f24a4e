import type { EndpointSlice, Node } from '@kubelab/api';
import { type Client, Informer } from '@kubelab/client';
import type { NftablesWatch } from '@kubelab/component';
import { PolicyFeed, packetFilterCondition, verdictText } from '@kubelab/network-policy';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { type NodeAddresses, nodeHosts } from '../node-hosts.js';
import { PacketFilter } from './packet-filter.js';
import { evaluatePolicies, type PolicyCheck } from './policy-check.js';
import { SocketOwners } from './socket-owners.adapter.js';

export interface NodePoliciesOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  /**
   * kube-proxy's EndpointSlice informer, which provides the endpoints of the cluster's DNS and ingress
   * controller.
   */
  readonly slices: Informer<EndpointSlice>;
  /** An informer that contains this node's Node object. */
  readonly nodes: Informer<Node>;
  readonly watch: NftablesWatch;
  /** This node's name and addresses. */
  readonly localNode: NodeAddresses & { readonly nodeName: string };
}

/**
 * Enforces the NetworkPolicies on a node: for the proxy's connections, and for packets of the node's pods.
 */
export class NodePolicies {
  readonly #policyFeed: PolicyFeed;
  readonly #packetFilter: PacketFilter;
  /** Checks a proxied connection against the policies. */
  readonly permits: PolicyCheck;
  /** False until the initial list of policies has loaded. Until then, no connection should be accepted. */
  isSynced = false;

  constructor(options: NodePoliciesOptions) {
    const { world, log, client, slices, nodes, localNode } = options;
    const { nodeName, proxyMode } = localNode;
    const hasOwnMachine = localNode.network === 'interface';
    this.#policyFeed = new PolicyFeed({
      createCache: (kind) => new Informer(client, kind, { world, log }),
      slices,
      watchesNodes: true,
    });
    this.#packetFilter = new PacketFilter({
      ...options,
      nodeName,
      policies: this.#policyFeed,
      checksOtherNodes: proxyMode === 'nftables' && hasOwnMachine,
    });
    const localIps = hasOwnMachine ? nodeHosts(localNode).internalIps : undefined;
    const socketOwners = new SocketOwners(world.clock);
    const nodeIps = () => (hasPodNetworks(nodes.get(nodeName)) ? localIps : undefined);
    this.permits = (getConnection, trace) => {
      const index = this.#policyFeed.currentIndex();
      const verdict = index && evaluatePolicies(index, getConnection(), { socketOwners, nodeIps: nodeIps() });
      if (trace !== undefined) trace.policy = verdictText(verdict);
      return verdict?.allowed ?? true;
    };
  }

  get hasPolicies(): boolean {
    return this.#policyFeed.hasPolicies;
  }

  /** Starts the informers. Calls `onChange` once they have synced, and whenever `hasPolicies` changes. */
  start(onChange: () => void): void {
    let hadPolicies = false;
    this.#policyFeed.onChange(() => {
      if (hadPolicies === this.hasPolicies) return;
      hadPolicies = this.hasPolicies;
      onChange();
    });
    this.#policyFeed.start();
    void this.#policyFeed.whenSynced().then(() => {
      this.isSynced = true;
      this.#packetFilter.scheduleSync();
      onChange();
    });
  }

  stop(): void {
    this.#policyFeed.stop();
    this.#packetFilter.stop();
  }
}

/**
 * Whether the kubelet reports that the node's pods have network namespaces whose packets nftables can filter.
 */
export function hasPodNetworks(node: Node | undefined): boolean {
  const conditions = node?.status?.conditions ?? [];
  return conditions.some(({ type, status }) => type === packetFilterCondition && status === 'True');
}
