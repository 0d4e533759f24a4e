import { type PodSockets, type SocketSample, socketSampleMs } from '@kubelab/history/sockets';
import { SocketTable, tcpSocketsRequest, udpListenersRequest } from '@kubelab/launcher/sockets';
import type { Telemetry } from '@kubelab/telemetry';
import type { Timer, Timers } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import type { ContainerRuntime } from '../../runtime/cri.js';
import type { SocketSource } from '../../runtime/socket-sources.js';
import { FlowTracker, type SocketLists } from './flow-tracker.js';
import { SharedNetwork } from './shared-network.adapter.js';

const retryMs = 30_000;
/** UDP listeners rarely change, so only one in this many samples reads them. */
const udpSampleInterval = 5;

interface SocketSamplerParts {
  readonly timers: Timers;
  readonly telemetry: Pick<Telemetry, 'journal' | 'log' | 'tracer'>;
  readonly runtime: Pick<ContainerRuntime, 'ListSocketSources'>;
  readonly nodeName: string;
}

/** Adds the sockets of the node's pods to the kubelet's journal. */
export class SocketSampler {
  readonly #parts: SocketSamplerParts;
  readonly #table = new SocketTable();
  readonly #shared = new SharedNetwork();
  /** By the path of the network namespace. Undefined if the kernel has no sock_diag for UDP. */
  readonly #udp = new Map<string, SocketLists['udp'] | undefined>();
  #trackers = new Map<string, FlowTracker>();
  #previousMs: number | undefined;
  #count = 0;
  #timer: Timer | undefined;
  #isStopped = false;
  #warning = '';

  constructor(parts: SocketSamplerParts) {
    this.#parts = parts;
  }

  start(): void {
    const { telemetry, runtime } = this.#parts;
    if (telemetry.journal.isKept && runtime.ListSocketSources !== undefined) this.#schedule(socketSampleMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#table.close();
  }

  async sample(): Promise<SocketSample> {
    const { runtime, telemetry, nodeName } = this.#parts;
    const sources = (await runtime.ListSocketSources?.()) ?? [];
    const timeMs = Math.round(telemetry.tracer.nowMs());
    const moment = { timeMs, periodMs: Math.max(0, timeMs - (this.#previousMs ?? timeMs)) };
    const byPod = await this.#readPods(sources);
    const lacksUdp = [...this.#udp.values()].includes(undefined) || undefined;
    const earlier = this.#trackers;
    this.#trackers = new Map();
    this.#previousMs = timeMs;
    const pods = sources.flatMap(({ sandbox }): PodSockets | [] => {
      const { id, uid, namespace, name, ip, additionalIps = [], hostNetwork } = sandbox;
      const lists = byPod.get(id);
      if (lists === undefined) return [];
      const tracker = earlier.get(id) ?? new FlowTracker();
      this.#trackers.set(id, tracker);
      const addresses = hostNetwork ? [] : [ip, ...additionalIps];
      return { pod: `${namespace}/${name}`, uid, addresses, lacksUdp, ...tracker.next(lists, moment) };
    });
    return { node: nodeName, ...moment, pods };
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) this.#table.close();
    else this.#timer = this.#parts.timers.setTimeout(() => void this.#report(), delayMs);
  }

  async #report(): Promise<void> {
    const { journal, log } = this.#parts.telemetry;
    const hadPods = this.#trackers.size > 0;
    try {
      const sample = await this.sample();
      if (hadPods || sample.pods.length > 0) journal.add('sockets', JSON.stringify(sample));
      this.#warning = '';
      this.#schedule(socketSampleMs);
    } catch (error) {
      const isRepeated = String(error) === this.#warning;
      if (!isRepeated && !this.#isStopped)
        log.warn({ error }, 'pod sockets cannot be read, so traffic between pods is not observed');
      this.#warning = String(error);
      this.#previousMs = undefined;
      this.#schedule(isRepeated ? retryMs : socketSampleMs);
    }
  }

  /** Returns the sockets by sandbox ID. It omits unreadable pods, and rejects if all are unreadable. */
  async #readPods(sources: readonly SocketSource[]): Promise<Map<string, SocketLists>> {
    this.#count += 1;
    if (this.#count % udpSampleInterval === 0) this.#udp.clear();
    if (sources.length === 0) this.#table.close();
    const sharing = sources.filter((source) => 'leaders' in source);
    const byPod =
      sharing.length === 0
        ? new Map<string, SocketLists>()
        : await this.#shared.split(await this.#readNetwork(''), sharing);
    const reads = await Promise.allSettled(
      sources
        .filter((source) => 'namespacePath' in source)
        .map(async ({ sandbox, namespacePath }) =>
          byPod.set(sandbox.id, await this.#readNetwork(namespacePath)),
        ),
    );
    const failure = reads.find((read) => read.status === 'rejected');
    if (failure !== undefined && byPod.size === 0) throw failure.reason;
    return byPod;
  }

  async #readNetwork(path: string): Promise<SocketLists> {
    const [tcp, udp] = await Promise.all([
      this.#table.list(tcpSocketsRequest(), path),
      this.#udp.has(path) ? this.#udp.get(path) : this.#readUdp(path),
    ]);
    this.#udp.set(path, udp);
    return { tcp, udp: udp ?? [] };
  }

  async #readUdp(path: string): Promise<SocketLists['udp'] | undefined> {
    const requests = [udpListenersRequest('INET'), udpListenersRequest('INET6')];
    try {
      return (await Promise.all(requests.map((request) => this.#table.list(request, path)))).flat();
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw error;
    }
  }
}
