import { hasForeignKubelet, type Node } from '@kubelab/api';
import type { ProcessWatch } from '@kubelab/client';
import { ObservedTime } from '@kubelab/world';
import type { ControllerContext, ControllerOptions } from '../../controller.js';

export const nodeMonitorGraceMsDefault = 40_000;
const nodeRestartGraceMsDefault = 5_000;
/**
 * Kubelets renew their lease every 10 s (KEP-589), so with a shorter timeout healthy nodes could appear lost.
 */
const twoRenewalsMs = 20_000;
/**
 * The maximum number of kubelets whose process is watched. Beyond the limit, a failure is detected only by
 * missing heartbeats. Hollow (simulated) nodes share one kubelet.
 */
const watchedKubeletsMax = 256;

export interface NodeTimeouts {
  /** The longest time without a heartbeat. */
  readonly heartbeatTimeoutMs: number;
  /** The time for a kubelet that has exited to start again. */
  readonly restartGraceMs: number;
}

/**
 * If the user sets only the heartbeat timeout, it also applies to a kubelet's restart, so no node counts as
 * lost before that timeout.
 */
export function resolveNodeTimeouts({
  nodeMonitorGraceMs,
  nodeRestartGraceMs,
}: ControllerOptions): NodeTimeouts {
  const isDefault = nodeMonitorGraceMs === nodeMonitorGraceMsDefault;
  const restartGraceMs = nodeRestartGraceMs ?? (isDefault ? nodeRestartGraceMsDefault : nodeMonitorGraceMs);
  return { heartbeatTimeoutMs: Math.max(twoRenewalsMs, nodeMonitorGraceMs), restartGraceMs };
}

interface Heartbeat {
  /** When the heartbeat arrived, by this controller's monotonic clock. */
  readonly atMs: number;
  /** The same moment in ObservedTime, which leaves out periods in which this process did not run. */
  readonly observedAtMs: number;
}

interface WatchedKubelet {
  readonly watch: ProcessWatch;
  readonly nodes: Set<string>;
}

/**
 * Determines which nodes are lost, based only on what this controller could observe (docs/architecture.md,
 * "Failure detection"). The age of a node's heartbeat is measured up to the last event of any lease,
 * including the controller's own leader lease. So no node appears unresponsive while the watch is interrupted
 * or this process does not run.
 */
export class NodeHeartbeats {
  readonly #context: Pick<ControllerContext, 'world' | 'watchProcess'>;
  readonly #timeouts: NodeTimeouts;
  readonly #onExit: ((node: string) => void) | undefined;
  readonly #observedTime: ObservedTime;
  readonly #heartbeats = new Map<string, Heartbeat>();
  /** By address, because hollow nodes share a kubelet. */
  readonly #kubeletsByAddress = new Map<string, WatchedKubelet>();
  readonly #addressesByNode = new Map<string, string>();
  #lastLeaseEventAtMs = 0;
  #isStopped = false;

  /** `checkIntervalMs` is the interval at which lossReasonOf() is called for each node. */
  constructor(
    context: Pick<ControllerContext, 'world' | 'watchProcess'>,
    options: {
      readonly timeouts: NodeTimeouts;
      readonly checkIntervalMs: number;
      /** Called immediately for each node whose kubelet exits. */
      readonly onKubeletExit?: (node: string) => void;
    },
  ) {
    this.#context = context;
    this.#timeouts = options.timeouts;
    this.#onExit = options.onKubeletExit;
    this.#observedTime = new ObservedTime(context.world.clock, options.checkIntervalMs);
  }

  /** Called for every event of the watch on leases. */
  recordLeaseEvent(): void {
    this.#lastLeaseEventAtMs = this.#observedTime.sample();
  }

  /** Called whenever the node renews its Lease or posts its status. */
  recordHeartbeat(name: string): void {
    const heartbeat = {
      atMs: this.#context.world.clock.monotonicMs(),
      observedAtMs: this.#observedTime.sample(),
    };
    this.#heartbeats.set(name, heartbeat);
    void this.#backdateIfLate(name, heartbeat);
  }

  /**
   * A kubelet's last heartbeat passes through the store, so it can arrive after its exit was detected. If the
   * kubelet's port is still closed, the heartbeat is backdated to the exit, so that it is not mistaken for a
   * restart.
   */
  async #backdateIfLate(name: string, heartbeat: Heartbeat): Promise<void> {
    const watch = this.#kubeletsByAddress.get(this.#addressesByNode.get(name) ?? '')?.watch;
    if (watch?.exitedAtMs === undefined || !watch.hasResponded) return;
    const { exitedAtMs } = watch;
    if (heartbeat.atMs - exitedAtMs > this.#timeouts.restartGraceMs) return;
    if ((await watch.confirmExited()) && this.#heartbeats.get(name) === heartbeat)
      this.#heartbeats.set(name, { ...heartbeat, atMs: exitedAtMs });
  }

  /**
   * Returns why the node is lost: its kubelet has exited ('ended') or sends no heartbeats ('silent'). Returns
   * undefined for a healthy node.
   */
  lossReasonOf(node: Node): 'ended' | 'silent' | undefined {
    const { name } = node.metadata;
    this.#observedTime.sample();
    const heartbeat = this.#heartbeats.get(name);
    const watch = this.#watchKubelet(node);
    if (heartbeat === undefined) {
      this.recordHeartbeat(name);
      return undefined;
    }
    const sinceHeartbeatMs = this.#lastLeaseEventAtMs - heartbeat.observedAtMs;
    if (this.#hasExited(heartbeat, watch)) return 'ended';
    return sinceHeartbeatMs > this.#timeouts.heartbeatTimeoutMs ? 'silent' : undefined;
  }

  /**
   * Some agents register nodes but do not listen on any port. If an agent never responded, it counts as
   * exited only if its lease is not renewed either.
   */
  #hasExited(heartbeat: Heartbeat, watch: ProcessWatch | undefined): boolean {
    const exitedAtMs = watch?.exitedAtMs;
    if (exitedAtMs === undefined || heartbeat.atMs > exitedAtMs) return false;
    const { restartGraceMs } = this.#timeouts;
    const timeoutMs = watch?.hasResponded === true ? restartGraceMs : Math.max(twoRenewalsMs, restartGraceMs);
    return this.#context.world.clock.monotonicMs() - exitedAtMs > timeoutMs;
  }

  forget(name: string): void {
    this.#heartbeats.delete(name);
    this.#unwatchKubelet(name);
  }

  stop(): void {
    this.#isStopped = true;
    for (const { watch } of this.#kubeletsByAddress.values()) watch.close();
    this.#kubeletsByAddress.clear();
    this.#addressesByNode.clear();
  }

  #watchKubelet(node: Node): ProcessWatch | undefined {
    if (this.#isStopped) return undefined;
    const { name } = node.metadata;
    // Kubernetes' kubelet does not serve kubelab's wire protocol, so only its Lease counts.
    if (hasForeignKubelet(node)) {
      this.#unwatchKubelet(name);
      return undefined;
    }
    const host = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
    const port = node.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
    const kubeletAddress = `${host}:${port}`;
    if (this.#addressesByNode.get(name) !== kubeletAddress) this.#unwatchKubelet(name);
    const watchedKubelet = this.#kubeletsByAddress.get(kubeletAddress);
    const canWatch =
      host !== '' && port > 0 && port <= 65_535 && this.#kubeletsByAddress.size < watchedKubeletsMax;
    if (watchedKubelet === undefined && !canWatch) return undefined;
    const onExit = () => {
      const kubelet = this.#kubeletsByAddress.get(kubeletAddress);
      for (const nodeName of kubelet?.watch.hasResponded === true ? kubelet.nodes : [])
        this.#onExit?.(nodeName);
    };
    const watch =
      watchedKubelet?.watch ?? this.#context.watchProcess?.({ address: { host, port }, to: name, onExit });
    if (watch === undefined) return undefined;
    const kubelet = watchedKubelet ?? { watch, nodes: new Set() };
    kubelet.nodes.add(name);
    this.#kubeletsByAddress.set(kubeletAddress, kubelet);
    this.#addressesByNode.set(name, kubeletAddress);
    return watch;
  }

  #unwatchKubelet(name: string): void {
    const kubeletAddress = this.#addressesByNode.get(name) ?? '';
    const kubelet = this.#kubeletsByAddress.get(kubeletAddress);
    this.#addressesByNode.delete(name);
    kubelet?.nodes.delete(name);
    if (kubelet === undefined || kubelet.nodes.size > 0) return;
    kubelet.watch.close();
    this.#kubeletsByAddress.delete(kubeletAddress);
  }
}
