import { ApiError, declaredFeaturesOf, gitVersionOf, type Node, nodeKind, timestamp } from '@kubelab/api';
import { type Client, Informer, renewNodeLease } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { nodeLabels } from '../node/labels.js';
import { hollowDomain } from '../runtime/hollow/lifecycle.js';
import type { TimingWheel } from '../runtime/hollow/timing-wheel.js';

/** Kubernetes' intervals: the lease is renewed every 10 s; an unchanged status is written every 5 min. */
const leaseRenewIntervalMs = 10_000;
const statusIntervalMs = 300_000;
const retryDelayMs = 1_000;
/** The maximum number of concurrent API calls across all nodes. Further calls are queued. */
const concurrentCallsMax = 32;
export const hollowNodesMax = 10_000;

export interface HollowNodeSpec {
  readonly name: string;
  readonly podCidr: string;
}

/**
 * Returns the nodes `hollow-0`, `hollow-1`, ... The pods of node n get addresses from 10.(128 + n / 256).(n %
 * 256).0/24, where nothing listens.
 */
export function hollowNodeSpecs(count: number): HollowNodeSpec[] {
  return Array.from({ length: count }, (_, index) => ({
    name: `hollow-${index}`,
    podCidr: `10.${128 + Math.floor(index / 256)}.${index % 256}.0/24`,
  }));
}

export interface HollowNodesOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  /** Schedules the heartbeats and retries of all nodes, so that they do not need a timer each. */
  readonly wheel: TimingWheel;
  readonly nodes: readonly HollowNodeSpec[];
  /** The address of the nodes' kubelet, which is this process. */
  readonly address: { readonly host: string; readonly port: number };
  readonly capacity: Readonly<Record<'cpu' | 'memory' | 'ephemeral-storage' | 'pods', string>>;
  /**
   * Adds the taint `hollow.kubelab.dev/node`, so that only pods that tolerate
   * it are scheduled on these nodes.
   */
  readonly tainted: boolean;
  /**
   * Set to the node's name if this kubelet serves just one node. That Node does not get the label
   * `type=hollow`.
   */
  readonly singleNodeName?: string;
}

/**
 * Registers the hollow (simulated) Nodes and renews their leases and statuses, spread evenly over the
 * interval. A Node with the annotation `hollow.kubelab.dev/heartbeat: stop` sends no heartbeats until the
 * annotation is removed. A deleted Node stays deleted until the next start, as with Kubernetes' kubelets. If
 * another client creates it again, its heartbeats continue.
 */
export class HollowNodes {
  readonly #options: HollowNodesOptions;
  readonly #informer: Informer<Node>;
  readonly #nodeNames: ReadonlySet<string>;
  readonly #deletedNodes = new Set<string>();
  readonly #queuedCalls: (() => Promise<void>)[] = [];
  #activeCalls = 0;
  #stopped = false;
  #registeredCount = 0;

  constructor(options: HollowNodesOptions) {
    this.#options = options;
    const { client, world, log, singleNodeName } = options;
    const selector =
      singleNodeName === undefined
        ? { labelSelector: 'type=hollow' }
        : { fieldSelector: `metadata.name=${singleNodeName}` };
    this.#nodeNames = new Set(options.nodes.map(({ name }) => name));
    this.#informer = new Informer<Node>(client, nodeKind, { world, log, ...selector });
    this.#informer.addHandlers({
      changed: (node) => {
        const isRecreated = this.#deletedNodes.delete(node.metadata.name);
        const needsStatus = isRecreated || !this.#isReadyOrNew(node);
        if (this.#nodeNames.has(node.metadata.name) && needsStatus && !isHeartbeatStopped(node))
          this.#enqueue(() => this.#reportStatus(node.metadata.name));
      },
      deleted: ({ metadata: { name } }) => {
        if (this.#nodeNames.has(name)) this.#deletedNodes.add(name);
      },
    });
  }

  /** True once every node has been registered. */
  get allRegistered(): boolean {
    return this.#registeredCount === this.#options.nodes.length;
  }

  start(): void {
    this.#informer.start();
    for (const node of this.#options.nodes) this.#enqueue(() => this.#register(node));
  }

  stop(): void {
    this.#stopped = true;
    this.#queuedCalls.length = 0;
    this.#informer.stop();
  }

  /**
   * Returns false if the Node is not Ready, for example because the node lifecycle controller has marked it
   * Unknown.
   */
  #isReadyOrNew(node: Node): boolean {
    const conditions = node.status?.conditions ?? [];
    // A Node without conditions is new, and its first status is about to be written.
    return (
      conditions.length === 0 || conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
    );
  }

  #enqueue(sendRequest: () => Promise<void>): void {
    if (this.#stopped) return;
    if (this.#activeCalls >= concurrentCallsMax) {
      // At most three calls wait per node: its lease, its status, and a reaction to a change.
      this.#queuedCalls.push(sendRequest);
      return;
    }
    this.#activeCalls += 1;
    void sendRequest().finally(() => {
      this.#activeCalls -= 1;
      const next = this.#queuedCalls.shift();
      if (next !== undefined) this.#enqueue(next);
    });
  }

  /** Returns whether the call succeeded. If not, the caller retries. */
  async #tryRequest(name: string, sendRequest: () => Promise<unknown>): Promise<boolean> {
    try {
      await sendRequest();
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#options.log.debug({ node: name, error: error.message }, 'a request for a hollow node is retried');
      return false;
    }
  }

  async #register(spec: HollowNodeSpec): Promise<void> {
    const { wheel, world } = this.#options;
    const succeeded = await this.#tryRequest(spec.name, async () => {
      await this.#createNode(spec);
      await this.#renewLease(await this.#writeStatus(spec.name));
    });
    if (!succeeded) {
      wheel.schedule(retryDelayMs, () => this.#enqueue(() => this.#register(spec)));
      return;
    }
    this.#registeredCount += 1;
    // Each node gets a random offset within the interval, which spreads the load on the apiserver.
    wheel.schedule(world.random.next() * leaseRenewIntervalMs, () => this.#runHeartbeat(spec.name));
    wheel.schedule(statusIntervalMs * (0.5 + world.random.next() / 2), () =>
      this.#reportStatusPeriodically(spec.name),
    );
  }

  #runHeartbeat(name: string): void {
    const { wheel } = this.#options;
    const node = this.#informer.get(name);
    if (node === undefined || isHeartbeatStopped(node)) {
      wheel.schedule(leaseRenewIntervalMs, () => this.#runHeartbeat(name));
      return;
    }
    this.#enqueue(async () => {
      const succeeded = await this.#tryRequest(name, () => this.#renewLease(node));
      wheel.schedule(succeeded ? leaseRenewIntervalMs : retryDelayMs, () => this.#runHeartbeat(name));
    });
  }

  #reportStatusPeriodically(name: string): void {
    if (!isHeartbeatStopped(this.#informer.get(name))) this.#enqueue(() => this.#reportStatus(name));
    this.#options.wheel.schedule(statusIntervalMs, () => this.#reportStatusPeriodically(name));
  }

  async #reportStatus(name: string): Promise<void> {
    const { wheel } = this.#options;
    const succeeded =
      this.#deletedNodes.has(name) || (await this.#tryRequest(name, () => this.#writeStatus(name)));
    if (!succeeded) wheel.schedule(retryDelayMs, () => this.#enqueue(() => this.#reportStatus(name)));
  }

  async #createNode({ name, podCidr }: HollowNodeSpec): Promise<void> {
    const { client, tainted, singleNodeName } = this.#options;
    const type: Record<string, string> = singleNodeName === undefined ? { type: 'hollow' } : {};
    const labels = { ...type, ...nodeLabels(name, { os: 'linux', architecture: 'amd64' }) };
    const taints = [{ key: `${hollowDomain}/node`, value: 'hollow', effect: 'NoSchedule' }];
    try {
      await client.for<Node>(nodeKind).create({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name, labels },
        spec: { podCIDR: podCidr, podCIDRs: [podCidr], ...(tainted ? { taints } : {}) },
      });
    } catch (error) {
      const alreadyExists = error instanceof ApiError && error.reason === 'AlreadyExists';
      if (!alreadyExists) throw error;
    }
  }

  async #writeStatus(name: string): Promise<Node> {
    const { client, world, address, capacity } = this.#options;
    const status = {
      ...declaredFeaturesOf(world),
      ...buildNodeStatus(this.#informer.get(name), {
        name,
        ...address,
        capacity,
        now: timestamp(world.clock.nowMs()),
        kubeletVersion: gitVersionOf(world),
      }),
    };
    return client.for<Node>(nodeKind).patch({ name, subresource: 'status' }, 'strategic', { status });
  }

  #renewLease(node: Node): Promise<void> {
    return renewNodeLease(this.#options.client, node, this.#options.world.clock.nowMs());
  }
}

function isHeartbeatStopped(node: Node | undefined): boolean {
  return node?.metadata.annotations?.[`${hollowDomain}/heartbeat`] === 'stop';
}

function buildNodeStatus(
  node: Node | undefined,
  nodeDetails: {
    readonly name: string;
    readonly host: string;
    readonly port: number;
    readonly capacity: HollowNodesOptions['capacity'];
    readonly now: string;
    readonly kubeletVersion: string;
  },
): NonNullable<Node['status']> {
  const { name, host, port, capacity, now } = nodeDetails;
  const buildCondition = (type: string, status: string, reason: string, message: string) => {
    const previousCondition = node?.status?.conditions?.find((existing) => existing.type === type);
    const transitionTime =
      previousCondition?.status === status ? (previousCondition.lastTransitionTime ?? now) : now;
    return { type, status, reason, message, lastHeartbeatTime: now, lastTransitionTime: transitionTime };
  };
  const noPressureCondition = (type: string, reason: string, message: string) =>
    buildCondition(type, 'False', reason, message);
  return {
    addresses: [
      { type: 'InternalIP', address: host },
      { type: 'Hostname', address: name },
    ],
    capacity: { ...capacity },
    allocatable: { ...capacity },
    daemonEndpoints: { kubeletEndpoint: { Port: port } },
    nodeInfo: {
      kubeletVersion: nodeDetails.kubeletVersion,
      kubeProxyVersion: '',
      osImage: 'hollow',
      kernelVersion: '',
      containerRuntimeVersion: 'hollow://0.1.0',
      machineID: name,
      systemUUID: name,
      bootID: name,
      architecture: 'amd64',
      operatingSystem: 'linux',
    },
    conditions: [
      noPressureCondition(
        'MemoryPressure',
        'KubeletHasSufficientMemory',
        'kubelet has sufficient memory available',
      ),
      noPressureCondition('DiskPressure', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'),
      noPressureCondition('PIDPressure', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'),
      buildCondition('Ready', 'True', 'KubeletReady', 'kubelet is posting ready status'),
    ],
  };
}
