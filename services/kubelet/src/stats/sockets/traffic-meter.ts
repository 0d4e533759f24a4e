import { type PodTraffic, type TrafficFlow, trafficSeconds } from '@kubelab/history/sockets';
import {
  type KernelSocket,
  SocketTable,
  tcpSocketsRequest,
  watchClosedSockets,
} from '@kubelab/launcher/sockets';
import type { Timers } from '@kubelab/world';
import type { ContainerRuntime } from '../../runtime/cri.js';

/** A pod with more connections or flows in one measurement is left out. */
const connectionsMax = 100_000;
const flowsMax = 1_000;
/** A measurement runs one small process for each pod. Pods beyond this number are left out. */
const concurrentPodsMax = 250;

/**
 * Measures the outgoing TCP traffic of pods on request. Unlike SocketSampler, it sees every connection,
 * which is too expensive to do all the time.
 */
export class TrafficMeter {
  readonly #timers: Timers;
  readonly #runtime: Pick<ContainerRuntime, 'ListSocketSources'>;
  #podCount = 0;

  constructor(timers: Timers, runtime: Pick<ContainerRuntime, 'ListSocketSources'>) {
    this.#timers = timers;
    this.#runtime = runtime;
  }

  /** Takes `trafficSeconds`. Omits the pods that share the node's network, or could not be observed. */
  async measure(): Promise<PodTraffic[]> {
    const sources = ((await this.#runtime.ListSocketSources?.()) ?? [])
      .filter((source) => 'namespacePath' in source)
      .slice(0, concurrentPodsMax - this.#podCount);
    const table = new SocketTable();
    this.#podCount += sources.length;
    const results = await Promise.allSettled(
      sources.map(async ({ sandbox, namespacePath }) => ({
        uid: sandbox.uid,
        flows: await this.#measurePod(table, namespacePath),
      })),
    );
    this.#podCount -= sources.length;
    table.close();
    return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  }

  async #measurePod(table: SocketTable, namespacePath: string): Promise<TrafficFlow[]> {
    const scan = (): Promise<KernelSocket[]> => table.list(tcpSocketsRequest('all'), namespacePath);
    const counter = new SegmentCounter(await scan());
    let second = 0;
    const watch = watchClosedSockets(namespacePath, (socket) => counter.add(socket, second));
    try {
      for (; second < trafficSeconds; second += 1) {
        await this.#timers.sleep(1_000);
        for (const socket of await scan()) counter.add(socket, second);
      }
      if (!watch.stop() || counter.isFull)
        throw new Error('the traffic measurement is incomplete: some connections may have been missed');
      return [...counter.flows.values()];
    } finally {
      watch.stop();
    }
  }
}

/** Turns the cumulative counters of one pod's sockets into segments per flow and second. */
class SegmentCounter {
  readonly flows = new Map<string, TrafficFlow & { segments: number[] }>();
  readonly #serverPorts: ReadonlySet<number>;
  readonly #totalsByCookie = new Map<number, number>();

  constructor(initialSockets: readonly KernelSocket[]) {
    this.#serverPorts = new Set(
      initialSockets.flatMap(({ state, local }) => (state === 'listening' ? local.port : [])),
    );
    for (const socket of initialSockets) this.#totalsByCookie.set(socket.cookie, totalOf(socket));
  }

  get isFull(): boolean {
    return this.#totalsByCookie.size > connectionsMax || this.flows.size > flowsMax;
  }

  add(socket: KernelSocket, second: number): void {
    const { local, remote, cookie, ackedBytes } = socket;
    // Closing with SO_LINGER 0, as HAProxy does, clears the counters and the port, but not the address.
    const hasConnected = remote.port === 0 ? !['0.0.0.0', '::'].includes(remote.address) : ackedBytes > 0;
    if (!hasConnected || this.#serverPorts.has(local.port) || this.isFull) return;
    const key = `${remote.address} ${remote.port}`;
    const flow = this.flows.get(key) ?? {
      peerAddress: remote.address,
      port: remote.port,
      segments: Array<number>(trafficSeconds).fill(0),
    };
    const previousTotal = this.#totalsByCookie.get(cookie) ?? 0;
    // The result of a scan can arrive after the socket's final counters.
    const total = Math.max(previousTotal, totalOf(socket));
    flow.segments[second] = (flow.segments[second] ?? 0) + total - previousTotal;
    this.#totalsByCookie.set(cookie, total);
    this.flows.set(key, flow);
  }
}

/** Includes the SYN. */
function totalOf({ sentDataSegments }: KernelSocket): number {
  return 1 + sentDataSegments;
}
