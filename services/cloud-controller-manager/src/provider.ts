import type { LoadBalancerIngress, Node, NodeAddress, Service } from '@kubelab/api';
import type { ControllerClient } from '@kubelab/wire/csi';

/**
 * The environment-specific part of the controllers, like a provider of k8s.io/cloud-provider. Load balancers,
 * instances and disks are each optional, and a controller runs only if the provider has its feature.
 *
 * A provider has no persistent state except its disks. After a restart, it rebuilds its state from the
 * cluster's Services and Nodes.
 */
export interface CloudProvider {
  /** The scheme of the Nodes' provider IDs, as in `NAME://...`. */
  readonly name: string;
  readonly loadBalancers?: LoadBalancers;
  readonly instances?: Instances;
  readonly disks?: Disks;
}

/** Volumes that every node can attach. The CSI node ID is the Node's name. */
export interface Disks {
  /** The name of the CSI driver. */
  readonly driver: string;
  /** The name of the StorageClass that is offered. */
  readonly storageClassName: string;
  /** Returns the driver's controller service, which works until the signal aborts. */
  connect(options: {
    readonly hasNode: (name: string) => boolean;
    readonly signal: AbortSignal;
  }): Promise<ControllerClient>;
}

export interface LoadBalancers {
  /**
   * Returns whether the addresses in the Service's status belong to this provider. If not, another controller
   * or a user has written them. This method is called for every Service that has addresses before the first
   * `ensure`, so a provider learns here which addresses are taken.
   */
  ownsAddresses(service: Service): boolean;
  /**
   * Creates or updates the load balancer of a Service, and returns its addresses once clients
   * can connect to them. Idempotent: it is called again when the Service or the set of nodes
   * changes. Rejects with CloudError.
   */
  ensure(service: Service, nodes: readonly Node[]): Promise<readonly LoadBalancerIngress[]>;
  /**
   * Returns why this TCP port cannot be served, or undefined if the port is available. A load balancer with
   * several ports works as long as one of them is served.
   */
  portUnavailableReason?(port: number): Promise<string | undefined>;
  /**
   * Releases everything that belongs to the Service. The call is idempotent, and succeeds even if the Service
   * never had a load balancer.
   */
  ensureDeleted(service: Service): Promise<void>;
}

export interface Instances {
  /** Returns undefined if the provider does not know the machine of this node. */
  getMetadata(node: Node): Promise<InstanceMetadata | undefined>;
  /**
   * Returns false only if the machine was permanently removed; its Node is then deleted. Returns true for
   * machines that are powered off or never belonged to this provider.
   */
  exists(node: Node): Promise<boolean>;
  /** Calls the listener when machines are added or removed, until the returned function is called. */
  onChange?(listener: () => void): () => void;
}

export interface InstanceMetadata {
  /** `NAME://...`, unique among all machines. */
  readonly providerId: string;
  readonly instanceType?: string;
  readonly zone?: string;
  readonly region?: string;
  /** If absent, the Node keeps the addresses that the kubelet reported. */
  readonly addresses?: readonly NodeAddress[];
}

/** The provider cannot fulfil the request. The message appears in an Event; the controller tries again. */
export class CloudError extends Error {
  override readonly name = 'CloudError';
}
