import type { Node } from '@kubelab/api';
import { packetFilterCondition } from '@kubelab/network-policy';
import { externalAddressesOf } from '../node-hosts.js';
import {
  type KnownServices,
  NodeServices,
  type NodeServicesOptions,
  removeServiceTable,
} from './node-services.js';

/**
 * Complements the userspace proxy with nftables rules for external IPs and load balancer IPs that the machine
 * does not have. The proxy cannot listen there. Assigning such an address would take all of its ports from
 * its owner, and the user's machine would respond to ARP requests for it. A node with its own network does
 * assign these addresses, and needs no rules.
 */
export class ExternalServices {
  readonly #options: NodeServicesOptions;
  /** Resolves when the table of an earlier process, which may have used the nftables mode, is removed. */
  readonly #tableRemoval: Promise<void>;
  /** Undefined until a Service needs rules. */
  #rules: NodeServices | undefined;
  #isStopped = false;

  constructor(options: NodeServicesOptions) {
    this.#options = options;
    this.#tableRemoval = removeServiceTable(options);
  }

  async apply(serviceState: KnownServices, node: Node | undefined): Promise<void> {
    if (this.#rules === undefined && !this.#needsRules(serviceState, node)) return;
    await this.#tableRemoval;
    if (this.#isStopped) return;
    this.#rules ??= new NodeServices({ ...this.#options, isExternalOnly: true });
    await this.#rules.apply(serviceState, { node, hostPorts: [] });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#rules?.stop();
  }

  /** Without the packet filter, translated connections would bypass NetworkPolicies. */
  #needsRules({ services }: KnownServices, node: Node | undefined): boolean {
    const condition = node?.status?.conditions?.find(({ type }) => type === packetFilterCondition);
    const isFiltered = this.#options.network === 'loopback' && condition?.status === 'True';
    return isFiltered && externalAddressesOf(services).size > 0;
  }
}
