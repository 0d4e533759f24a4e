import type { Simulation } from '@kubelab/world';
import type { SimulationRecorder } from '../recording.js';
import { type ClusterFault, describeClusterFault } from './faults.js';
import type { SimulatedCluster } from './hosts.js';

type Faults = Parameters<Simulation['network']['setFaults']>[2];

/** Carries out a schedule of faults, and repairs everything at the end. */
export class ClusterFaultRunner {
  readonly #simulation: Simulation;
  readonly #cluster: SimulatedCluster;
  readonly #others: readonly string[];
  readonly #note: (what: string) => void;
  readonly #recorder: SimulationRecorder | undefined;
  #healed = false;

  /** `others`: hosts that do not belong to the cluster. */
  constructor(
    simulation: Simulation,
    cluster: SimulatedCluster,
    others: readonly string[],
    note: (what: string) => void,
    recorder: SimulationRecorder | undefined,
  ) {
    this.#simulation = simulation;
    this.#cluster = cluster;
    this.#others = others;
    this.#note = note;
    this.#recorder = recorder;
  }

  start(faults: readonly ClusterFault[]): void {
    for (const fault of faults) this.#simulation.schedule(fault.atMs, () => this.#begin(fault));
  }

  heal(): void {
    this.#healed = true;
    this.#note('everything is mended');
    this.#recorder?.healed();
    this.#simulation.network.heal();
    for (const host of this.#hosts()) this.#simulation.resume(host);
    for (const host of this.#cluster.hosts()) if (!this.#cluster.isUp(host)) this.#cluster.restart(host);
  }

  #hosts(): string[] {
    return [...this.#cluster.hosts(), ...this.#others];
  }

  /** Returns the groups of hosts between which a fault blocks messages. */
  #separated({ host, kind }: ClusterFault): string[][] | undefined {
    if (kind.kind === 'link') return [[host], [kind.other]];
    return kind.kind === 'cutOff' ? [[host], this.#hosts().filter((other) => other !== host)] : undefined;
  }

  #begin(fault: ClusterFault): void {
    if (this.#healed) return;
    const description = describeClusterFault(fault);
    this.#note(`[${fault.id}] ${description}`);
    this.#recorder?.fault(fault.id, { groups: this.#separated(fault), ...fault }, description, fault.forMs);
    const { host, kind, forMs } = fault;
    const after = (run: () => void) => this.#simulation.schedule(forMs, () => this.#healed || run());
    switch (kind.kind) {
      case 'crash':
      case 'reboot':
        this.#cluster.crash(host);
        if (kind.kind === 'reboot') this.#cluster.machines.get(host)?.powerOff();
        after(() => this.#cluster.isUp(host) || this.#cluster.restart(host));
        break;
      case 'pause':
        this.#simulation.pause(host);
        after(() => this.#simulation.resume(host));
        break;
      case 'cutOff':
        this.#links(host, this.#hosts(), kind.direction, { blocked: true }, after);
        break;
      case 'link':
        this.#links(host, [kind.other], kind.direction, { blocked: true }, after);
        break;
      case 'slow':
        this.#links(host, this.#hosts(), 'both', { delayMs: kind.delayMs, jitterMs: kind.jitterMs }, after);
        break;
      default:
        kind satisfies never;
    }
  }

  #links(
    host: string,
    others: readonly string[],
    direction: 'both' | 'in' | 'out',
    faults: Faults,
    after: (run: () => void) => void,
  ): void {
    const { network } = this.#simulation;
    const set = (value: Faults) => {
      for (const other of others) {
        if (other === host) continue;
        if (direction !== 'in') network.setFaults(host, other, value);
        if (direction !== 'out') network.setFaults(other, host, value);
      }
    };
    set(faults);
    after(() => set(undefined));
  }
}
