import type { FaultActivity, FaultableNode, NodeFacts, NodeFault, VolumeLoss } from '@kubelab/component';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { createSerialQueue } from '@kubelab/world/helpers';
import type { PowerLossVolumes } from '../power-loss/contract.js';
import { type ProbeClient, socketProbeClient } from '../probes/client.js';
import { type ContainerRuntime, type PodSandbox, RuntimeError } from '../runtime/cri.js';
import { writeRecord } from '../runtime/process/files.js';
import { withOverrides } from '../runtime/with-overrides.js';
import { runSilenceScript, startResets } from './dead-node.js';
import { type FaultFile, faultFileOf, readFaultFile } from './fault-file.js';
import { Freezer } from './freezer.js';
import { type Partition, type PartitionNode, probeAddress } from './partition-rules.js';
import { PartitionTable, runTool } from './partition-table.js';

export interface NodeFaultsOptions extends PartitionNode {
  readonly world: World;
  readonly log: Logger;
  readonly dataDirectory: string;
  readonly runtime: ContainerRuntime;
  readonly powerLoss: PowerLossVolumes;
  readonly runtimeKind: 'namespace' | 'process' | 'remote';
}

/** The reason shown to the user when a node with a remote CRI runtime does not support a fault. */
const remoteRuntimeReason = 'its containers belong to containerd or CRI-O';

const dropsUnsynced = ({ fault }: NodeFault): boolean =>
  fault.action === 'powerOff' && fault.dropUnsynced === true;

/**
 * Applies the faults that chaos-0 injects (network partitions, freezes and power-offs) to this node and its
 * pods. The faults stay in effect while the kubelet is down. In fault records, a network partition is called
 * a "cut".
 */
export class NodeFaults implements FaultableNode {
  readonly freezer: Freezer;
  readonly powerLoss: PowerLossVolumes;
  /** The node's runtime. Like runc, it refuses to run a command in a frozen container. */
  readonly runtime: ContainerRuntime;
  readonly #options: NodeFaultsOptions;
  readonly #partitions: PartitionTable;
  readonly #serialize = createSerialQueue();
  /** The ids of the containers that each fault has frozen. */
  readonly #frozenContainers = new Map<string, readonly string[]>();
  /** Set while a power-off that drops unsynced writes is active. */
  #volumeLosses: readonly VolumeLoss[] | undefined;
  #faultFile: FaultFile | undefined;
  /**
   * The pod IPs of an isolated node that shares the host's network. Probes to them come from `probeAddress`,
   * so that the partition rules can tell the kubelet from the other clients on the host.
   */
  #isolatedPodIps: ReadonlySet<string> = new Set();

  constructor(options: NodeFaultsOptions) {
    const { world, dataDirectory, runtime } = options;
    this.#options = options;
    this.powerLoss = options.powerLoss;
    this.freezer = new Freezer(world, dataDirectory);
    this.#partitions = new PartitionTable(world, dataDirectory, options);
    this.runtime = withOverrides(runtime, {
      ExecSync: async (id, ...rest) => runtime.ExecSync(this.#requireNotFrozen(id), ...rest),
      Exec: async (id, ...rest) => runtime.Exec(this.#requireNotFrozen(id), ...rest),
    });
  }

  readonly probeClient: ProbeClient = {
    http: (target, timeoutMs) => socketProbeClient.http(this.#withProbeSource(target), timeoutMs),
    tcp: (target, timeoutMs) => socketProbeClient.tcp(this.#withProbeSource(target), timeoutMs),
    grpc: (target, timeoutMs) => socketProbeClient.grpc(this.#withProbeSource(target), timeoutMs),
  };

  /**
   * Restores the faults that were active before the kubelet restarted. A power-off or a node pause ends when
   * the kubelet starts.
   */
  async resume(): Promise<void> {
    const { world, log, dataDirectory } = this.#options;
    this.#faultFile = await readFaultFile(world, dataDirectory);
    const savedFaults = this.#faultFile?.faults ?? [];
    const faults = savedFaults.filter(({ fault }) => fault.action !== 'powerOff');
    await this.freezer.thaw((holder) => !faults.some(({ id }) => id === holder));
    if (faults.length < savedFaults.length) {
      await this.#resetOldConnections().catch((error: unknown) =>
        log.warn({ error }, 'some connections from before the power-off will not be reset'),
      );
    }
    // Remove the routes that made the pods' addresses stop responding while the node was down.
    if (this.#faultFile?.hasCuts === true) await runSilenceScript(world, dataDirectory, 'unroute');
    await this.set(faults).catch((error: unknown) =>
      log.error(
        { error },
        'could not reapply the injected faults after a restart; waiting for chaos-0 to resend them',
      ),
    );
  }

  /** Replaces the active faults. Faults that are missing from the list are healed. */
  set(faults: readonly NodeFault[]): Promise<void> {
    return this.#serialize(() => this.#applyFaults(faults));
  }

  async list(): Promise<FaultActivity[]> {
    await this.#serialize(() => this.#partitions.refreshCounters());
    const activityOf = async (fault: NodeFault) => ({
      id: fault.id,
      hits: this.#partitions.droppedPacketCount(fault.id),
      warnings: await this.#warningsOf(fault),
      ...(dropsUnsynced(fault) && this.#volumeLosses && { volumes: this.#volumeLosses }),
    });
    return Promise.all((this.#faultFile?.faults ?? []).map(activityOf));
  }

  async inspect(): Promise<NodeFacts> {
    const { ranges, sharesNetwork, runtime } = this.#options;
    const pods = (await runtime.ListPodSandbox()).map(async (sandbox) => ({
      uid: sandbox.uid,
      key: `${sandbox.namespace}/${sandbox.name}`,
      hasOwnNetwork: this.#hasOwnNetwork(sandbox),
      isRunning: (await this.#runningContainers([sandbox.uid])).length > 0,
    }));
    return {
      ranges,
      sharesNetwork,
      pods: await Promise.all(pods),
      cutProblem: await this.#partitionUnsupportedReason(),
      freezeProblem: await this.#freezeUnsupportedReason(),
    };
  }

  async crash(podUids: readonly string[]): Promise<void> {
    const containers = await this.#runningContainers(podUids);
    await Promise.all(containers.map(({ id }) => this.#options.runtime.StopContainer(id, 0)));
  }

  async #applyFaults(faults: readonly NodeFault[]): Promise<void> {
    const { world, dataDirectory } = this.#options;
    const previousFile = this.#faultFile;
    if (previousFile === undefined && faults.length === 0) return;
    const healedIds = (previousFile?.faults ?? [])
      .map(({ id }) => id)
      .filter((previousId) => !faults.some(({ id }) => id === previousId));
    if (this.#volumeLosses !== undefined && !faults.some(dropsUnsynced)) {
      // The power-off was healed before the node was killed.
      this.#volumeLosses = undefined;
      await this.crash(this.powerLoss.restorePower());
    }
    if (healedIds.length > 0) await this.freezer.thaw((holder) => healedIds.includes(holder));
    for (const id of healedIds) this.#frozenContainers.delete(id);
    // Partitions and power-offs need nftables rules. The flag stays set until all faults are healed, so that
    // the rules of a healed partition are removed too.
    const hasCuts = previousFile?.hasCuts === true || faults.some(({ fault }) => fault.action !== 'freeze');
    if (faults.length > 0 && JSON.stringify(faults) !== JSON.stringify(previousFile?.faults)) {
      await writeRecord(world, faultFileOf(dataDirectory), { faults, hasCuts });
      this.#faultFile = { faults, hasCuts };
    }
    if (hasCuts) await this.#applyPartitions(faults);
    for (const { id, fault } of faults) {
      if (fault.action === 'cut' || this.#frozenContainers.has(id)) continue;
      this.#frozenContainers.set(
        id,
        await this.freezer.freeze(id, fault.action === 'freeze' ? fault.pods : undefined),
      );
    }
    if (faults.some(dropsUnsynced)) this.#volumeLosses ??= await this.powerLoss.cutPower();
    if (faults.length > 0) return;
    await world.disk.remove(faultFileOf(dataDirectory));
    this.#faultFile = undefined;
  }

  /**
   * Writes the nftables rules for the partitions. Pod IPs are looked up on every call, so that a later pod
   * with the same address is not affected.
   */
  async #applyPartitions(faults: readonly NodeFault[]): Promise<void> {
    const { runtime, sharesNetwork } = this.#options;
    const sandboxes = await runtime.ListPodSandbox();
    const networkedSandboxes = sandboxes.filter((sandbox) => this.#hasOwnNetwork(sandbox));
    const addressesOf = (pods: readonly string[]) =>
      networkedSandboxes
        .filter(({ uid }) => pods.includes(uid))
        .flatMap(({ ip, additionalIps = [] }) => [ip, ...additionalIps]);
    const partitions = faults.flatMap(({ id, fault }): Partition[] => {
      if (fault.action === 'freeze') return [];
      if (fault.action === 'powerOff')
        return [{ id, addresses: undefined, peers: undefined, direction: 'both' }];
      return [
        {
          id,
          addresses: fault.pods && addressesOf(fault.pods),
          peers: fault.peers,
          direction: fault.direction,
        },
      ];
    });
    const isIsolated = partitions.some(
      ({ addresses, peers }) => addresses === undefined && peers === undefined,
    );
    const podIps = new Set(sharesNetwork && isIsolated ? sandboxes.map(({ ip }) => ip) : []);
    // Switch the probes' source address before the isolation begins, and back only after it has ended.
    if (isIsolated) this.#isolatedPodIps = podIps;
    await this.#partitions.write(partitions);
    this.#isolatedPodIps = podIps;
  }

  async #resetOldConnections(): Promise<void> {
    const { world, dataDirectory, sharesNetwork } = this.#options;
    await startResets(world, dataDirectory);
    if (sharesNetwork) return;
    // The network namespace survives a simulated power-off. Destroy the sockets of the killed processes,
    // which would otherwise still send a FIN.
    const states = ['fin-wait-1', 'closing', 'last-ack'].flatMap((state) => ['state', state]);
    await runTool(world, ['ss', '--kill', '--tcp', '--numeric', ...states]);
  }

  async #warningsOf({ id, fault }: NodeFault): Promise<string[]> {
    if (dropsUnsynced({ id, fault })) {
      return (this.#volumeLosses ?? []).flatMap(({ name, reason }) =>
        reason === undefined ? [] : `volume ${name} keeps its unsynced writes: ${reason}`,
      );
    }
    if (fault.action === 'powerOff' || fault.pods === undefined) return [];
    const sandboxes = await this.#options.runtime.ListPodSandbox();
    const warnings: string[] = [];
    for (const uid of fault.pods) {
      const sandbox = sandboxes.find((candidate) => candidate.uid === uid);
      if (sandbox === undefined) {
        warnings.push('a selected pod was deleted, and the fault does not affect its replacement');
      } else if (fault.action === 'freeze') {
        const unfrozenContainers = (await this.#runningContainers([uid])).filter(
          (container) => this.#frozenContainers.get(id)?.includes(container.id) === false,
        );
        const pod = `${sandbox.namespace}/${sandbox.name}`;
        warnings.push(
          ...unfrozenContainers.map(
            ({ name }) => `container ${name} of pod ${pod} has restarted and is not frozen`,
          ),
        );
      }
    }
    return warnings;
  }

  async #runningContainers(podUids: readonly string[]) {
    const containers = await Promise.all(podUids.map((uid) => this.#options.runtime.ListContainers(uid)));
    return containers.flat().filter(({ state }) => state === 'CONTAINER_RUNNING');
  }

  async #partitionUnsupportedReason(): Promise<string | undefined> {
    const { runtimeKind, sharesNetwork } = this.#options;
    if (runtimeKind === 'remote') return remoteRuntimeReason;
    if (runtimeKind === 'process' && sharesNetwork) {
      return "its pods are processes on the loopback network; start the cluster with '--runtime namespace'";
    }
    return this.#partitions.unsupportedReason();
  }

  async #freezeUnsupportedReason(): Promise<string | undefined> {
    if (this.#options.runtimeKind === 'remote') return remoteRuntimeReason;
    return (await this.#options.world.disk.exists('/proc/self/stat'))
      ? undefined
      : 'freezing pods needs Linux';
  }

  #hasOwnNetwork({ hostNetwork }: PodSandbox): boolean {
    return !hostNetwork && this.#options.runtimeKind !== 'process';
  }

  #requireNotFrozen(containerId: string): string {
    if (![...this.#frozenContainers.values()].some((ids) => ids.includes(containerId))) return containerId;
    throw new RuntimeError('cannot exec in a paused container');
  }

  #withProbeSource<Target extends { readonly host: string }>(target: Target): Target {
    return this.#isolatedPodIps.has(target.host) ? { localAddress: probeAddress, ...target } : target;
  }
}
