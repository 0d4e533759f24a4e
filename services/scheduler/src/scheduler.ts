import { hasFeature, type Pod } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import type { DecisionRecord } from '@kubelab/component/scheduler-methods';
import type { Journal, Logger, Metrics, Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { ApiActions } from './actions.js';
import {
  awaitPermits,
  bindPod,
  runPermitPlugins,
  runReservePlugins,
  runUnreservePlugins,
} from './binding-cycle.js';
import { BindingSlots } from './binding-slots.js';
import { SchedulerCache } from './cache/cache.js';
import { Snapshot } from './cache/snapshot.js';
import { type Configuration, createProfile } from './config/configuration.js';
import { addEventHandlers } from './event-handlers.js';
import { EventWriter } from './event-writer.js';
import type { Handle, PermitWait, QueuedPod } from './framework/contract.js';
import { truncateMessage } from './framework/fit-error.js';
import type { NodeInfo } from './framework/node-info.js';
import { createPodInfo, type PodInfo } from './framework/pod-info.js';
import type { Profile } from './framework/profile.js';
import { type Decision, schedulePod } from './framework/schedule-pod.js';
import type { Status } from './framework/status.js';
import { Informers } from './informers.js';
import { isStillPending } from './pending-pod.js';
import { PodTraces } from './pod-traces.js';
import { HintTable } from './queue/hint-table.js';
import { Nominator } from './queue/nominator.js';
import { SchedulingQueue } from './queue/scheduling-queue.js';
import { DecisionLog, describeDecision, describeGatedPod } from './record/decision-record.js';
import { journalDecision } from './record/retained-decision.js';
import { ResizePreemption } from './resize-preemption.js';
import { SchedulerMetrics } from './scheduler-metrics.js';
import { type SchedulingFailure, StatusWriter } from './status-writer.js';
import { subjectAndCauses } from './step-causes.js';

/** The maximum number of bindings that call the apiserver concurrently. */
const concurrentBindingsMax = 64;
/** How long the scheduling loop runs before it yields, so that watch events are processed. */
const timeSliceMs = 5;

export interface SchedulerDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer | undefined;
  /** Receives successful scheduling decisions, which the history service stores. */
  readonly journal?: Journal;
  /** The name of this instance. */
  readonly name?: string;
  readonly client: Client;
  readonly configuration: Configuration;
  readonly metrics?: Metrics | undefined;
}

/**
 * Assigns pending pods to nodes. Scheduling cycles run one pod at a time, while earlier bindings run
 * concurrently.
 */
export class Scheduler {
  readonly #dependencies: SchedulerDependencies;
  readonly #informers: Informers;
  readonly #eventWriter: EventWriter;
  readonly #statusWriter: StatusWriter;
  readonly #profiles: ReadonlyMap<string, Profile>;
  readonly #cache = new SchedulerCache();
  readonly #snapshot = new Snapshot();
  readonly #nominator = new Nominator();
  readonly #decisionLog = new DecisionLog();
  readonly #searchStart = { index: 0 };
  readonly #bindingSlots = new BindingSlots(concurrentBindingsMax);
  readonly #traces: PodTraces;
  readonly #hintTables: ReadonlyMap<string, HintTable>;
  readonly #resizePreemption: ResizePreemption;
  readonly #metrics: SchedulerMetrics | undefined;
  /** Called with the record of every cycle. */
  onDecision: ((record: DecisionRecord) => void) | undefined;
  #queue: SchedulingQueue | undefined;
  /** The signal of the latest term as the leader. */
  #leadership = AbortSignal.abort();

  constructor(dependencies: SchedulerDependencies) {
    const { world, log, client, configuration } = dependencies;
    this.#dependencies = dependencies;
    this.#traces = new PodTraces(dependencies.tracer);
    this.#informers = new Informers(client, { world, log });
    this.#eventWriter = new EventWriter({ world, log, client, instance: dependencies.name ?? 'scheduler-0' });
    const traceOf = (pod: string) => this.#traces.get(pod);
    this.#statusWriter = new StatusWriter({ world, log, client, traceOf });
    const sizes = () => ({
      queue: this.#queue?.sizes,
      cache: { nodes: this.#cache.nodeCount, pods: this.#cache.podCount },
    });
    this.#metrics = dependencies.metrics && new SchedulerMetrics(world, dependencies.metrics, sizes);
    const handle: Handle = {
      onPreemption: (victims) => this.#metrics?.recordPreemption(victims),
      kubernetesVersion: world.kubernetesVersion,
      listers: this.#informers,
      nominations: this.#nominator,
      actions: new ApiActions({
        client,
        events: this.#eventWriter,
        world,
        traceOf,
        isLeader: () => !this.#leadership.aborted,
      }),
      random: world.random,
      sleep: (delayMs) => this.#bindingSlots.releaseDuring(() => world.timers.sleep(delayMs)),
      activate: ({ key }) => this.#queue?.activate(key),
      retry: ({ key }) => this.#queue?.retry(key),
      now: () => world.clock.monotonicMs(),
    };
    const profiles = configuration.profiles.map((profile) => createProfile(profile, handle));
    this.#profiles = new Map(profiles.map((profile) => [profile.schedulerName, profile]));
    this.#hintTables = new Map(profiles.map((profile) => [profile.schedulerName, new HintTable(profile)]));
    addEventHandlers({
      informers: this.#informers,
      cache: this.#cache,
      nominator: this.#nominator,
      statusWriter: this.#statusWriter,
      traces: this.#traces,
      isResponsibleFor: (pod) => this.#profiles.has(pod.spec?.schedulerName ?? ''),
      queue: () => this.#queue,
    });
    this.#resizePreemption = new ResizePreemption({
      world,
      log,
      informers: this.#informers,
      actions: handle.actions,
      events: this.#eventWriter,
      cache: this.#cache,
      profiles: this.#profiles,
    });
  }

  get synced(): boolean {
    return this.#informers.synced;
  }

  get isLeader(): boolean {
    return this.#queue !== undefined;
  }

  start(): void {
    this.#informers.start();
    this.#eventWriter.start();
  }

  stop(): void {
    this.#informers.stop();
    this.#eventWriter.stop();
  }

  /**
   * Returns the decisions about a pod, latest first. Decisions made by other scheduler instances are
   * available from the history service.
   */
  decisions(pod: string): DecisionRecord[] {
    return this.#decisionLog.forPod(pod);
  }

  /** Returns undefined if there is no such pod. */
  findPod(pod: string): Pod | undefined {
    return this.#informers.pods.get(pod);
  }

  /**
   * Returns the decision that would be made for the pod now. Checks every node,
   * without binding or preemption.
   */
  whatIf(pod: Pod): DecisionRecord {
    const schedulerName = pod.spec?.schedulerName ?? '';
    const profile = this.#profiles.get(schedulerName);
    const startedAtMs = this.#dependencies.world.clock.monotonicMs();
    const info = createPodInfo(pod);
    // The other preEnqueue plugins only postpone an attempt, or their preFilter repeats the check.
    const gate = profile?.plugins.preEnqueue
      .find(({ name }) => name === 'SchedulingGates')
      ?.preEnqueue?.(info);
    if (gate !== undefined)
      return describeGatedPod(this.#decisionMetadata({ info, attempts: 0 }, startedAtMs), gate);
    this.#snapshot.update(this.#cache);
    const decision: Decision =
      profile === undefined
        ? { kind: 'error', plugin: '', message: `no profile is called "${schedulerName}"` }
        : schedulePod(
            {
              profile: { ...profile, percentageOfNodesToScore: 100 },
              snapshot: this.#snapshot,
              nominations: this.#nominator,
              // A dry run must not consume random numbers, because that would change the course of a
              // simulation.
              random: { int: () => 0 },
              searchCursor: { index: 0 },
              dryRun: true,
            },
            info,
          );
    return describeDecision(this.#decisionMetadata({ info, attempts: 0 }, startedAtMs), decision);
  }

  /** Schedules pods until the signal aborts. */
  async lead(signal: AbortSignal): Promise<void> {
    const termEnd = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    if (!signal.aborted) await Promise.race([this.#informers.whenSynced(), termEnd]);
    const { world, configuration } = this.#dependencies;
    const [firstProfile] = this.#profiles.values();
    const compare = firstProfile?.plugins.queueSort[0]?.compare;
    if (compare === undefined || signal.aborted) return;
    const queue = new SchedulingQueue({
      world,
      compare,
      profileOf: (info) => this.#queueProfile(info),
      backoffInitialMs: configuration.backoffInitialMs,
      backoffMaxMs: configuration.backoffMaxMs,
      onGated: (info, status) => this.#recordGated(info, status),
    });
    this.#queue = queue;
    this.#leadership = signal;
    queue.start();
    signal.addEventListener('abort', () => queue.close(), { once: true });
    for (const pod of this.#informers.pods.list()) {
      const info = createPodInfo(pod);
      const needsScheduling =
        this.#profiles.has(pod.spec?.schedulerName ?? '') && (pod.spec?.nodeName ?? '') === '';
      const isFinished = pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed';
      if (!needsScheduling || isFinished || info.terminating) continue;
      this.#nominator.set(info, pod.status?.nominatedNodeName ?? '');
      queue.add(info);
    }
    void this.#resizePreemption.lead(signal);
    await this.#runSchedulingLoop(queue);
    this.#queue = undefined;
    this.#cache.forgetUnbound();
  }

  /** Records that preEnqueue rejected a pod. */
  #recordGated(info: PodInfo, status: Status): void {
    const metadata = this.#decisionMetadata(
      { info, attempts: 0 },
      this.#dependencies.world.clock.monotonicMs(),
    );
    this.#decisionLog.add(describeGatedPod(metadata, status));
  }

  #queueProfile(info: PodInfo) {
    const name = info.pod.spec?.schedulerName ?? '';
    const profile = this.#profiles.get(name);
    const hints = this.#hintTables.get(name);
    return profile === undefined || hints === undefined
      ? undefined
      : { preEnqueue: profile.plugins.preEnqueue, hints };
  }

  /** Takes pods from the queue and schedules them, one after the other. */
  async #runSchedulingLoop(queue: SchedulingQueue): Promise<void> {
    const { clock, timers } = this.#dependencies.world;
    let sliceStartMs = clock.monotonicMs();
    for (;;) {
      const queuedPod = queue.tryTake() ?? (await queue.take());
      if (queuedPod === undefined) return;
      if (!this.#bindingSlots.tryAcquire()) await this.#bindingSlots.acquire();
      if (this.#leadership.aborted) return this.#bindingSlots.release();
      const binding = this.#scheduleOne(queue, queuedPod);
      if (binding === undefined) this.#bindingSlots.release();
      else void binding.finally(() => this.#bindingSlots.release());
      if (clock.monotonicMs() - sliceStartMs < timeSliceMs) continue;
      await new Promise<void>((resolve) => {
        timers.setImmediate(resolve);
      });
      sliceStartMs = clock.monotonicMs();
    }
  }

  #decisionMetadata({ info, attempts }: Pick<QueuedPod, 'info' | 'attempts'>, startedAtMs: number) {
    const { clock } = this.#dependencies.world;
    return {
      pod: info.key,
      timeMs: clock.nowMs(),
      tookMs: clock.monotonicMs() - startedAtMs,
      attempt: attempts,
      profile: info.pod.spec?.schedulerName ?? '',
      nodes: this.#snapshot.nodes.length,
    };
  }

  /**
   * Runs the scheduling cycle, which is synchronous. Returns the promise of the binding, if a node was found.
   */
  #scheduleOne(queue: SchedulingQueue, queuedPod: QueuedPod): Promise<void> | undefined {
    const { info } = queuedPod;
    const profile = this.#profiles.get(info.pod.spec?.schedulerName ?? '');
    const currentPod = this.#informers.pods.get(info.key);
    const isObsolete =
      currentPod === undefined ||
      !isStillPending(currentPod, info.pod.metadata.uid) ||
      this.#cache.isAssumed(info.key);
    if (profile === undefined || isObsolete) {
      queue.done(info);
      return undefined;
    }
    const { clock, random } = this.#dependencies.world;
    const startedAtMs = clock.monotonicMs();
    this.#snapshot.update(this.#cache);
    const cycleContext = {
      snapshot: this.#snapshot,
      nominations: this.#nominator,
      random,
      searchCursor: this.#searchStart,
    };
    const now = () => clock.monotonicMs();
    const decision = this.#traces.traceCycle(info.key, profile, now, (tracedProfile) =>
      schedulePod({ ...cycleContext, profile: tracedProfile }, info),
    );
    this.#metrics?.recordAlgorithmDuration(startedAtMs);
    const record = describeDecision(this.#decisionMetadata(queuedPod, startedAtMs), decision);
    this.#decisionLog.add(record);
    this.onDecision?.(record);
    if (decision.kind !== 'fits') {
      const result = decision.kind === 'error' ? 'error' : 'unschedulable';
      this.#metrics?.recordAttempt(result, profile.schedulerName, startedAtMs);
      this.#handleFailedCycle(queue, queuedPod, decision);
      return undefined;
    }
    return this.#reserveAndBind(
      { queue, queuedPod, profile, startedAtMs, record, nodeName: decision.node.name },
      decision.node,
    );
  }

  /** Runs assume, reserve and permit. The rest of the binding runs concurrently. */
  #reserveAndBind(binding: Omit<PendingBinding, 'waits'>, node: NodeInfo): Promise<void> | undefined {
    const { queue, queuedPod, profile, startedAtMs } = binding;
    const { info } = queuedPod;
    this.#cache.assume(info, node.name);
    const rejectionOrWaits =
      runReservePlugins(profile, info, node) ?? runPermitPlugins(profile, info, node.name);
    if ('code' in rejectionOrWaits) {
      this.#rollBack(queue, profile, info, node.name);
      this.#metrics?.recordAttempt(resultOf(rejectionOrWaits), profile.schedulerName, startedAtMs);
      this.#handleRejection(queue, queuedPod, rejectionOrWaits);
      return undefined;
    }
    return this.#bind({ ...binding, waits: rejectionOrWaits });
  }

  /** Waits for the permits, then runs the bind plugin, which sends the Binding to an apiserver. */
  async #bind(binding: PendingBinding): Promise<void> {
    const { queue, queuedPod, profile, nodeName, waits, startedAtMs } = binding;
    const { info } = queuedPod;
    const { world, log, tracer, journal } = this.#dependencies;
    const leadership = this.#leadership;
    const span = this.#traces.startSpan('bind', info.key);
    const sleep = (delayMs: number, signal: AbortSignal) => world.timers.sleep(delayMs, signal);
    const permitRejection =
      waits.length === 0
        ? undefined
        : await this.#bindingSlots.releaseDuring(() => awaitPermits(waits, sleep));
    await this.#statusWriter.dropAndWait(info.key);
    const shouldNominate =
      hasFeature(world, 'NominatedNodeNameForExpectation') &&
      profile.plugins.preBind.some((plugin) => plugin.needsPreBind?.(info));
    if (shouldNominate) await this.#statusWriter.nominate(info.pod, nodeName);
    const timeMs = tracer?.nowMs();
    const status = permitRejection ?? (await bindPod(profile, info, nodeName, leadership));
    if (status !== undefined) {
      this.#metrics?.recordAttempt(resultOf(status), profile.schedulerName, startedAtMs);
      span?.end(status.reasons.join(', '));
      log.warn({ pod: info.key, node: nodeName, error: status.reasons.join(', ') }, 'binding failed');
      // The pod now belongs to the next leader, which may be this instance again.
      if (leadership.aborted) return runUnreservePlugins(profile, info, nodeName);
      this.#rollBack(queue, profile, info, nodeName);
      this.#handleRejection(queue, queuedPod, status, shouldNominate ? '' : undefined);
      return;
    }
    this.#cache.finishBinding(info);
    queue.done(info);
    if (this.#informers.pods.get(info.key)?.metadata.uid === info.uid) this.#nominator.remove(info.key);
    log.info({ pod: info.key, node: nodeName }, 'bound');
    if (journal?.isEnabled) journalDecision(journal, info.uid, binding.record);
    const note = `Successfully assigned ${info.key} to ${nodeName}`;
    const trace = span?.traceparent;
    this.#eventWriter.record(info.pod, { reason: 'Scheduled', note, trace });
    // A step is an entry in the cluster's timeline. Its text follows the name of this component.
    const text = `chooses ${nodeName} for pod ${info.key}, and binds it`;
    // A former leader may only have found that its successor chose the same node.
    if (!leadership.aborted)
      tracer?.recordStep({
        kind: 'pod.bound',
        ...subjectAndCauses(info.pod, queuedPod.attempts > 1),
        text,
        timeMs,
        trace,
      });
    this.#traces.forget(info.key);
    span?.end();
    this.#metrics?.recordAttempt('scheduled', profile.schedulerName, startedAtMs);
    this.#metrics?.recordPodBound(queuedPod);
  }

  /**
   * Releases what was reserved for a pod that could not be bound, and requeues the pods that may now fit on
   * the node.
   */
  #rollBack(queue: SchedulingQueue, profile: Profile, info: PodInfo, nodeName: string): void {
    runUnreservePlugins(profile, info, nodeName);
    this.#cache.forget(info);
    const { pod } = info;
    if (pod.spec !== undefined)
      queue.handleEvent({
        kind: 'AssignedPod/Delete',
        pod: { before: { ...pod, spec: { ...pod.spec, nodeName } } },
      });
  }

  /**
   * Handles a rejection by reserve, permit, preBind or bind. An empty `nominatedNode` clears the pod's
   * nomination.
   */
  #handleRejection(queue: SchedulingQueue, queuedPod: QueuedPod, status: Status, nominatedNode?: ''): void {
    const failure = { message: status.reasons.join(', '), nominatedNode };
    if (status.code === 'error')
      this.#requeueAndReport(queue, queuedPod, new Set(), { reason: 'SchedulerError', ...failure });
    else
      this.#requeueAndReport(queue, queuedPod, new Set([status.plugin]), {
        reason: 'Unschedulable',
        ...failure,
      });
  }

  #handleFailedCycle(
    queue: SchedulingQueue,
    queuedPod: QueuedPod,
    decision: Exclude<Decision, { kind: 'fits' }>,
  ): void {
    const { message } = decision;
    if (decision.kind === 'error') {
      this.#requeueAndReport(queue, queuedPod, new Set(), { reason: 'SchedulerError', message });
      return;
    }
    const { nominatedNode, plugins } = decision;
    // If the cluster has no nodes, no plugin rejected the pod. Use the hints of these two plugins, so that
    // adding a node requeues the pod.
    const hintPlugins = plugins.size === 0 ? new Set(['NodeName', 'NodeUnschedulable']) : plugins;
    this.#requeueAndReport(queue, queuedPod, hintPlugins, {
      reason: 'Unschedulable',
      message,
      nominatedNode,
    });
  }

  #requeueAndReport(
    queue: SchedulingQueue,
    queuedPod: QueuedPod,
    plugins: ReadonlySet<string>,
    failure: SchedulingFailure,
  ): void {
    const { key } = queuedPod.info;
    const pod = this.#informers.pods.get(key);
    // The pod was deleted, replaced or bound in the meantime, so there is nothing to report.
    if (pod === undefined || !isStillPending(pod, queuedPod.info.pod.metadata.uid)) {
      queue.done(queuedPod.info);
      return;
    }
    const info = pod === queuedPod.info.pod ? queuedPod.info : createPodInfo(pod);
    if (failure.nominatedNode !== undefined) this.#nominator.set(info, failure.nominatedNode);
    queue.markUnschedulable(queuedPod, info, plugins);
    this.#eventWriter.record(pod, { reason: 'FailedScheduling', note: truncateMessage(failure.message) });
    this.#statusWriter.reportFailure(pod, failure);
    if (queuedPod.attempts > 1) return;
    const text = `finds no node for pod ${key}: ${failure.message}`;
    this.#dependencies.tracer?.recordStep({
      kind: 'pod.unschedulable',
      ...subjectAndCauses(pod, false),
      text,
    });
  }
}

interface PendingBinding {
  readonly queue: SchedulingQueue;
  readonly queuedPod: QueuedPod;
  readonly profile: Profile;
  readonly nodeName: string;
  readonly record: DecisionRecord;
  readonly waits: readonly PermitWait[];
  /** Monotonic time when the cycle began. */
  readonly startedAtMs: number;
}

function resultOf({ code }: Status): 'error' | 'unschedulable' {
  return code === 'error' ? 'error' : 'unschedulable';
}
