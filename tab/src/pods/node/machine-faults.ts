import { containsIp, parseCidr, parseIp } from '@kubelab/api';
import type { FaultActivity, FaultableNode, NodeFacts, NodeFault } from '@kubelab/component';
import type { Target } from '../network/contract.js';
import { type Container, killedExitCode } from './container.js';
import type { Machine } from './machine.js';

interface ActiveFault extends NodeFault {
  readonly frozenContainers: readonly Container[];
  /** The number of connections that the fault has dropped. */
  hits: number;
}

/**
 * Applies node faults and pod faults to a simulated machine. Like firewall rules, they outlive the kubelet.
 */
export class MachineFaults implements FaultableNode {
  readonly #machine: Machine;
  #faults: readonly ActiveFault[] = [];

  constructor(machine: Machine) {
    this.#machine = machine;
    machine.network.addFilter((source, target) => this.#shouldDrop(source, target));
  }

  powerOn(): void {
    this.set(this.#faults.filter(({ fault }) => fault.action !== 'powerOff'));
  }

  set(faults: readonly NodeFault[]): void {
    const activate = ({ id, fault }: NodeFault): ActiveFault => ({
      id,
      fault,
      hits: 0,
      frozenContainers: fault.action === 'freeze' ? this.#runningContainers(fault.pods) : [],
    });
    this.#faults = faults.map(
      (requestedFault) => this.#faults.find(({ id }) => id === requestedFault.id) ?? activate(requestedFault),
    );
    for (const container of this.#machine.containersOf()) {
      container.freezer.setFrozen(
        container.isRunning &&
          this.#faults.some(({ frozenContainers }) => frozenContainers.includes(container)),
      );
    }
  }

  list(): FaultActivity[] {
    return this.#faults.map(({ id, fault, hits, frozenContainers }) => ({
      id,
      hits,
      warnings: [
        ...(frozenContainers.every(({ isRunning }) => isRunning)
          ? []
          : ['a frozen container was killed, and its replacement is not frozen']),
        ...(fault.action === 'powerOff' && fault.dropUnsynced
          ? ['volumes in a browser tab keep their unsynced writes']
          : []),
      ],
    }));
  }

  async inspect(): Promise<NodeFacts> {
    const pods = [...this.#machine.sandboxes.values()].map(({ uid, namespace, name, hostNetwork }) => ({
      uid,
      key: `${namespace}/${name}`,
      hasOwnNetwork: !hostNetwork,
      isRunning: this.#runningContainers([uid]).length > 0,
    }));
    return { ranges: this.#addressRanges, sharesNetwork: false, pods };
  }

  async crash(podUids: readonly string[]): Promise<void> {
    for (const container of this.#runningContainers(podUids)) container.exit(killedExitCode);
  }

  get #addressRanges(): string[] {
    return [this.#machine.podCidr, `${this.#machine.ip}/32`];
  }

  #runningContainers(podUids: readonly string[]): Container[] {
    return podUids.flatMap((uid) => this.#machine.containersOf(uid)).filter(({ isRunning }) => isRunning);
  }

  /**
   * Whether a fault drops this connection. Every simulated request needs a response, so a one-way partition
   * blocks connections in both directions.
   */
  #shouldDrop(source: string, target: Target): boolean {
    const matchingFault = this.#faults.find(({ fault }) => {
      if (fault.action === 'freeze') return false;
      // A 'cut' is a network partition. Without `pods` it isolates the whole node, and without `peers` it
      // blocks all other addresses.
      const { pods, peers } = fault.action === 'cut' ? fault : {};
      const isPeer = (host: string, peerPort?: number) =>
        peers?.some(({ range, port = peerPort }) => port === peerPort && rangeContains(range, host)) ?? true;
      const crossesBoundary = (ranges: readonly string[]) => {
        const [isSourceInside, isTargetInside] = [source, target.host].map((host) =>
          ranges.some((range) => rangeContains(range, host)),
        );
        return (
          isSourceInside !== isTargetInside &&
          (isSourceInside ? isPeer(target.host, target.port) : isPeer(source))
        );
      };
      return (
        pods?.some((uid) => crossesBoundary([this.#machine.sandboxes.get(uid)?.ip ?? ''])) ??
        crossesBoundary(this.#addressRanges)
      );
    });
    if (matchingFault !== undefined) matchingFault.hits += 1;
    return matchingFault !== undefined;
  }
}

function rangeContains(range: string, host: string): boolean {
  const cidr = parseCidr(range);
  const address = parseIp(host);
  return range === host || (cidr !== undefined && address !== undefined && containsIp(cidr, address));
}
