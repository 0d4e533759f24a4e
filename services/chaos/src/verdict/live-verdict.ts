import {
  type FailoverReport,
  type FaultRecord,
  kindOf,
  type TargetKind,
  type VerdictReport,
  type VerdictState,
} from '@kubelab/chaos';
import { type ApiTransport, Client, connectApiserver } from '@kubelab/client';
import { debugMethods } from '@kubelab/component/methods';
import { connectStore } from '@kubelab/store';
import { currentValueOf, type MaybeLive, mapLiveValue, type WireContext } from '@kubelab/wire';
import type { Address, Timer, TlsMaterial } from '@kubelab/world';
import { type Addresses, ComponentCalls, ignoreWireError } from '../component-calls.js';
import { buildFailoverReport, type Measurements } from '../report/failover-report.js';
import { FailureLog } from '../report/failure-log.js';
import { fetchFaultIncidents } from '../report/fault-incident.js';
import { GapLog } from '../report/gap-log.js';
import { LeaderHistory } from '../report/leader-history.js';
import { OperationLog } from '../report/operation-log.js';
import { RaftPoller } from '../report/raft-poller.js';
import { ReadinessLog } from '../report/readiness-log.js';
import { ControllersVerdict } from './controllers-verdict.js';
import { probeHttp } from './http.adapter.js';
import { ServiceVerdict } from './service-verdict.js';
import { StoreVerdict } from './store-verdict.js';
import { WatchVerdict } from './watch-verdict.js';

export const verdictNamespace = 'kubelab-verdict';
const clientsDefault = 3;
export const clientsMax = 16;
/** How often the etcd members are polled for their Raft state. */
const raftPollMs = { duringFault: 50, normal: 250, onlyMember: 1_000 };
/** A fault has reached its target after this time. */
const faultOnsetMs = 2_000;
/** After a fault has changed, the members are polled at the faster rate for this long. */
const fastPollingWindowMs = 10_000;
const followEveryMs = 500;
/**
 * After a fault is healed, its report waits at most this long for the cluster to recover and the etcd
 * operations to be checked.
 */
const recoveryMaxMs = 30_000;
const pollIntervalMs = 100;
const kubeletTimeoutMs = 1_000;
/** If controllers have not converged this long after the last fault, the verdict becomes undecided. */
const convergenceMaxMs = 120_000;

/** The test Service needs all of these components to get pods and a working address. */
const kindsForServices = ['controller-manager', 'scheduler', 'kubelet', 'kube-proxy'] as const;

export interface LiveVerdictDependencies {
  readonly operationsPerSecond?: number | undefined;
  /**
   * Replaces the HTTP probe of the test Service. It resolves with an error message, or with undefined on
   * success.
   */
  readonly httpFailure?: typeof probeHttp | undefined;
  readonly context: WireContext;
  readonly tls: TlsMaterial;
  /** All components of the cluster. */
  readonly components: Addresses;
  /** The apiservers in service. An apiserver that is joining or leaving is listed only in `components`. */
  readonly apiservers: MaybeLive<readonly Address[]>;
}

type FinishedFault = Pick<FaultRecord, 'id' | 'text' | 'injectedAtMs' | 'healedAtMs'> &
  Partial<Pick<FaultRecord, 'fault' | 'hits'>>;

interface RunningCheckers {
  readonly store: StoreVerdict;
  readonly watch: WatchVerdict;
  readonly controllers: ControllersVerdict;
  readonly services: ServiceVerdict;
  readonly transport: ApiTransport;
  readonly startedAtMs: number;
  readonly startup: Promise<unknown>;
}

/**
 * The live verdict: checks continuously that etcd is linearizable, watches are correct, controllers converge
 * and a test Service responds. Also measures the impact of each fault.
 */
export class LiveVerdict {
  readonly #dependencies: LiveVerdictDependencies;
  readonly #members: Addresses;
  readonly #memberAddresses: MaybeLive<readonly Address[]>;
  readonly #apiservers: Addresses;
  readonly #poller: RaftPoller;
  readonly #calls: ComponentCalls;
  #measurements: Measurements = emptyMeasurements();
  #checkers: RunningCheckers | undefined;
  #lastReport: VerdictReport = offReport;
  #pollTimer: Timer | undefined;
  readonly #activeFaultIds = new Set<string>();
  /** Monotonic time of the last injection or healing. */
  #faultChangedAtMs = Number.NEGATIVE_INFINITY;
  /** Number of reports that are being made. */
  #pendingReports = 0;
  #closed = false;

  constructor(dependencies: LiveVerdictDependencies) {
    this.#dependencies = dependencies;
    this.#members = mapLiveValue(dependencies.components, etcdMembersOf);
    this.#memberAddresses = mapLiveValue(this.#members, Object.values<Address>);
    this.#apiservers = mapLiveValue(dependencies.apiservers, (list) =>
      indexByComponent(list, currentValueOf(dependencies.components)),
    );
    this.#poller = new RaftPoller(dependencies.context, dependencies.tls, this.#members);
    this.#calls = new ComponentCalls(dependencies.context, dependencies.tls, dependencies.components);
  }

  get raft(): LeaderHistory {
    return this.#measurements.leaderHistory;
  }

  /** Returns whether a write that started after the monotonic time `ms` has been acknowledged. */
  wroteAfter(ms: number): boolean {
    this.#checkers?.store.flushToLog();
    return this.#measurements.operations.wroteAfter(ms);
  }

  start(clients: number = clientsDefault): VerdictReport {
    if (this.#checkers !== undefined) return this.status();
    const { context, tls, components } = this.#dependencies;
    const { world, telemetry } = context;
    this.#measurements = { ...emptyMeasurements(), leaderHistory: this.#measurements.leaderHistory };
    const { operations, watchGaps, readiness, failures } = this.#measurements;
    const store = new StoreVerdict({
      world,
      clients: Math.min(clients, clientsMax),
      operationsPerSecond: this.#dependencies.operationsPerSecond,
      operationLog: operations,
      members: this.#members,
      connect: (member) =>
        connectStore(context, { addresses: member ? [member] : this.#memberAddresses, tls }),
    });
    const transport = connectApiserver(context, { addresses: this.#dependencies.apiservers, tls });
    const client = new Client(transport);
    const controllers = new ControllersVerdict({ world, log: telemetry.log, client, readiness });
    const services = new ServiceVerdict({
      world,
      client,
      failures,
      namespace: verdictNamespace,
      request: this.#dependencies.httpFailure ?? probeHttp,
      // Only kubelab's own nodes: others, such as one that joined by kubeadm, may have no kube-proxy.
      nodeAddresses: () => controllers.readyNodeAddresses(Object.keys(currentValueOf(components))),
      getService: (key) => controllers.getService(key),
      // While no watch works, the known endpoints may be stale.
      readyEndpointNodes: (key) => (watchGaps.hasOpenGap() ? [] : controllers.readyEndpointNodes(key)),
      isKubeletSilent: (node) => this.#isSilent(node),
      missingKinds: () => this.#missingKinds(kindsForServices),
    });
    const watch = new WatchVerdict({
      world,
      transport,
      gaps: watchGaps,
      namespace: verdictNamespace,
      apiservers: this.#apiservers,
      connect: (address) => connectApiserver(context, { addresses: [address], tls }),
    });
    controllers.start();
    // The requests and the watches use the same namespace, which services.start() creates.
    const startup = Promise.all([store.start(), services.start().then(() => watch.start())]);
    const startedAtMs = Math.round(world.clock.nowMs());
    this.#checkers = { store, watch, controllers, services, transport, startedAtMs, startup };
    this.#schedulePoll();
    return this.status();
  }

  /** Stops the verdict and returns the final report, with its resulting state. */
  async stop(): Promise<VerdictReport> {
    const checkers = this.#checkers;
    if (checkers === undefined) return this.#lastReport;
    const { store, watch, controllers, services, transport, startup } = checkers;
    const reportBeforeStop = this.status();
    this.#checkers = undefined;
    const servicesStopped = services.stop();
    await Promise.all([store.stop(), watch.stop(), servicesStopped, startup]);
    // Keep the controllers' earlier state: the deletion of the verdict's own objects would show them as not
    // converged.
    const report = { ...this.#buildReport(checkers), controllers: reportBeforeStop.controllers };
    controllers.stop();
    await transport.close();
    const state = isViolated(report) ? 'violated' : reportBeforeStop.state;
    this.#lastReport = { ...report, state: 'off' };
    return { ...report, state };
  }

  status(): VerdictReport {
    return this.#checkers === undefined ? this.#lastReport : this.#buildReport(this.#checkers);
  }

  /** Reports the current state and every change, at most twice a second, until the signal aborts. */
  async follow(onReport: (report: VerdictReport) => void, signal: AbortSignal): Promise<void> {
    let lastJson = '';
    while (!signal.aborted) {
      const report = this.status();
      const reportJson = JSON.stringify(report);
      if (reportJson !== lastJson) onReport(report);
      lastJson = reportJson;
      await this.#dependencies.context.world.timers.sleep(followEveryMs);
    }
  }

  /**
   * Records the current etcd leader. Call this before each fault, because the fault's report names the
   * previous leader.
   */
  async beforeFault(): Promise<void> {
    if (this.#pollTimer === undefined) await this.#sampleRaftState();
  }

  /** Must be called whenever a fault changes. */
  faultChanged({ id, state }: Pick<FaultRecord, 'id' | 'state'>): void {
    const isActive = state === 'injecting' || state === 'active';
    if (isActive === this.#activeFaultIds.has(id)) return;
    if (isActive) this.#activeFaultIds.add(id);
    else this.#activeFaultIds.delete(id);
    this.#faultChangedAtMs = this.#dependencies.context.world.clock.monotonicMs();
    this.#schedulePoll();
  }

  /**
   * Reports the effects of a fault that has ended. First waits until the cluster has recovered and all
   * operations have been checked, for at most `recoveryMaxMs`.
   */
  async report(record: FinishedFault): Promise<FailoverReport> {
    this.#pendingReports += 1;
    this.#schedulePoll();
    try {
      return await this.#measureEffects(record);
    } finally {
      this.#pendingReports -= 1;
    }
  }

  async #measureEffects(record: FinishedFault): Promise<FailoverReport> {
    const { clock, timers } = this.#dependencies.context.world;
    const toMonotonicMs = (epochMs: number) => clock.monotonicMs() - (clock.nowMs() - epochMs);
    const fromMs = toMonotonicMs(record.injectedAtMs);
    const healedAtMs = toMonotonicMs(record.healedAtMs ?? clock.nowMs());
    const checkers = this.#checkers;
    const measurements = this.#measurements;
    const getDesiredPods = () => checkers?.controllers.desiredPodCounts() ?? new Map<string, number>();
    const waitUntil = async (condition: () => boolean) => {
      while (!condition() && clock.monotonicMs() < healedAtMs + recoveryMaxMs && !this.#closed)
        await timers.sleep(pollIntervalMs);
      return clock.monotonicMs();
    };
    // Wait at least half a second after the healing, because the effects of a fault may appear late.
    const hasSettled = () => clock.monotonicMs() > healedAtMs + pollIntervalMs * 5;
    const toMs = await waitUntil(
      () => hasSettled() && this.#hasRecovered(fromMs, healedAtMs, getDesiredPods()),
    );
    const span = { fromMs, toMs, healedAtMs, desiredReplicas: getDesiredPods() };
    // A stopped verdict does not check any more operations.
    if (checkers !== undefined)
      await waitUntil(() => checkers !== this.#checkers || checkers.store.checkedToMonotonicMs >= toMs);
    checkers?.store.flushToLog();
    const { context, tls, components } = this.#dependencies;
    const address = currentValueOf(components)['history-0'];
    const [incident, ...others] =
      address && !this.#closed ? await fetchFaultIncidents(context, { address, tls }, record.id) : [];
    return buildFailoverReport(
      record,
      measurements,
      { ...span, verifiedUntilMs: checkers?.store.checkedToMonotonicMs },
      incident,
      others.flatMap(({ steps }) => steps),
    );
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#pollTimer?.cancel();
    await this.stop();
    await Promise.all([this.#poller.close(), this.#calls.close()]);
  }

  /** False for a node whose kubelet is not a component, because it cannot be asked. */
  async #isSilent(node: string): Promise<boolean> {
    if (this.#calls.addressOf(node) === undefined) return false;
    const status = await this.#calls
      .call(node, debugMethods.status, null, kubeletTimeoutMs)
      .catch(ignoreWireError);
    return status === undefined;
  }

  #hasRecovered(fromMs: number, healedAtMs: number, desiredPods: ReadonlyMap<string, number>): boolean {
    const { leaderHistory, watchGaps, readiness } = this.#measurements;
    if (leaderHistory.leader === undefined) return false;
    if (this.#checkers === undefined) return true;
    const arePodsRecovered = readiness
      .findLosses(fromMs, desiredPods)
      .every(({ recoveredAtMs }) => recoveredAtMs < Number.POSITIVE_INFINITY);
    return this.wroteAfter(healedAtMs) && !watchGaps.hasOpenGap() && arePodsRecovered;
  }

  #buildReport({ store, watch, controllers, services, startedAtMs }: RunningCheckers): VerdictReport {
    const storeStatus = store.status();
    // A finding is a consistency violation. Its `story` describes the operations that show the violation.
    const { finding } = storeStatus;
    const counterexample =
      finding === undefined
        ? {}
        : {
            counterexample: {
              property: finding.property,
              message: finding.message,
              story: finding.story,
              ...(finding.renderHtml === undefined
                ? {}
                : { html: finding.renderHtml(['Found by the live verdict']) }),
            },
          };
    const { watches, events, gaps, duplicates, backwards, example } = watch.status();
    const { kinds, converged, waitingFor } = controllers.status();
    const missingKinds = converged ? [] : this.#missingKinds(['controller-manager', 'scheduler']);
    const missingKindMessages = missingKinds.map((kind) => `a ${kind}: this cluster has none`);
    const { isHealthy, ...serviceStats } = services.status();
    const report: VerdictReport = {
      state: 'watching',
      sinceMs: startedAtMs,
      store: {
        operations: storeStatus.operations,
        unknown: storeStatus.unknown,
        checkedTo: storeStatus.checkedTo,
        linearizable: storeStatus.linearizable,
        ...counterexample,
      },
      watch: { watches, events, gaps, duplicates, backwards, ...(example === undefined ? {} : { example }) },
      controllers: { kinds, converged, waitingFor: [...missingKindMessages, ...waitingFor] },
      services: serviceStats,
    };
    return { ...report, state: this.#computeState(report, storeStatus.undecided.length > 0, isHealthy) };
  }

  #missingKinds(kinds: readonly TargetKind[]): TargetKind[] {
    const presentKinds = Object.keys(currentValueOf(this.#dependencies.components)).map(kindOf);
    return kinds.filter((kind) => !presentKinds.includes(kind));
  }

  #computeState(report: VerdictReport, isUndecided: boolean, isServiceHealthy: boolean): VerdictState {
    const { clock } = this.#dependencies.context.world;
    if (isViolated(report)) return 'violated';
    if (isUndecided) return 'undecided';
    const sinceFaultMs = clock.monotonicMs() - this.#faultChangedAtMs;
    // All operations that started during a fault have been checked.
    const isChecked =
      report.store.linearizable === true && clock.nowMs() - report.store.checkedTo < sinceFaultMs;
    const hasNoFaults = this.#activeFaultIds.size === 0;
    const { converged } = report.controllers;
    if (hasNoFaults && isChecked && converged && isServiceHealthy && report.watch.events > 0) return 'clean';
    const runningForMs = clock.nowMs() - report.sinceMs;
    const undisturbedMs = Math.min(sinceFaultMs, runningForMs);
    return hasNoFaults && !converged && undisturbedMs > convergenceMaxMs ? 'undecided' : 'watching';
  }

  /**
   * Polls the Raft state of the etcd members while the verdict runs. Also polls during and shortly after
   * faults, because fault reports name the leaders.
   */
  #schedulePoll(): void {
    if (this.#pollTimer !== undefined || this.#closed) return;
    const { clock, timers } = this.#dependencies.context.world;
    const hasRecentFault =
      this.#activeFaultIds.size > 0 || clock.monotonicMs() - this.#faultChangedAtMs < fastPollingWindowMs;
    if (!hasRecentFault && this.#checkers === undefined && this.#pendingReports === 0) return;
    const sample = async () => {
      try {
        await this.#sampleRaftState();
      } finally {
        this.#pollTimer = undefined;
        this.#schedulePoll();
      }
    };
    // The only member of a cluster keeps its leadership, unless a fault takes it down.
    const isSettled =
      this.#poller.memberCount === 1 &&
      this.#checkers === undefined &&
      this.#pendingReports === 0 &&
      this.#measurements.leaderHistory.leader !== undefined &&
      clock.monotonicMs() - this.#faultChangedAtMs > faultOnsetMs;
    const pace = hasRecentFault ? 'duringFault' : 'normal';
    this.#pollTimer = timers.setTimeout(() => void sample(), raftPollMs[isSettled ? 'onlyMember' : pace]);
  }

  async #sampleRaftState(): Promise<void> {
    const { clock } = this.#dependencies.context.world;
    const atMs = clock.monotonicMs();
    const members = await this.#poller.poll();
    this.#measurements.leaderHistory.add(atMs, members, this.#poller.memberCount);
  }
}

type AddressesByName = Readonly<Record<string, Address>>;

function etcdMembersOf(components: AddressesByName): AddressesByName {
  return Object.fromEntries(Object.entries(components).filter(([name]) => kindOf(name) === 'etcd-raft'));
}

/** Names each address after its component, or else `HOST:PORT`. */
function indexByComponent(addresses: readonly Address[], components: AddressesByName): AddressesByName {
  const formatAddress = ({ host, port }: Address) => `${host}:${port}`;
  const namesByAddress = new Map(
    Object.entries(components).map(([name, address]) => [formatAddress(address), name]),
  );
  return Object.fromEntries(
    addresses.map((address) => [
      namesByAddress.get(formatAddress(address)) ?? formatAddress(address),
      address,
    ]),
  );
}

function emptyMeasurements(): Measurements {
  return {
    operations: new OperationLog(),
    leaderHistory: new LeaderHistory(),
    watchGaps: new GapLog(),
    readiness: new ReadinessLog(),
    failures: new FailureLog(),
  };
}

function isViolated({ store, watch, services }: VerdictReport): boolean {
  const isWatchWrong = watch.gaps + watch.duplicates + watch.backwards > 0;
  return store.linearizable === false || isWatchWrong || services.outageMs !== undefined;
}

const offReport: VerdictReport = {
  state: 'off',
  sinceMs: 0,
  store: { operations: 0, unknown: 0, checkedTo: 0, linearizable: null },
  watch: { watches: 0, events: 0, gaps: 0, duplicates: 0, backwards: 0 },
  controllers: { kinds: 0, converged: false, waitingFor: [] },
  services: { requests: 0, failed: 0 },
};
