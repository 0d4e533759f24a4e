import { describeViolation, type ScenarioEvent, type TemporaryGrant } from '@kubelab/chaos';
import { waitForAbort } from '@kubelab/world';
import { CallerTasks } from './caller-tasks.js';
import { isStepError, type ScenarioDependencies } from './dependencies.js';
import { IncidentReporter } from './incident.js';
import type { Scenario } from './scenario.js';
import { pollIntervalMs, StepRunner } from './steps.js';
import { undoChanges } from './undo.js';
import { UndoLog } from './undo-log.js';

/** How long the run waits for the reports of its faults. LiveVerdict.report() takes at most this long. */
const reportTimeoutMs = 35_000;
/** How long the first step waits at most for the live verdict's test clients to start. */
const warmUpTimeoutMs = 20_000;
/**
 * After a run is cancelled, the user's requests that create a temporary RBAC grant may still be in flight for
 * this long.
 */
export const lateGrantMs = 3_000;

/**
 * Runs the steps of a scenario in order, up to the first that fails. The live verdict (the continuous
 * consistency check) runs meanwhile, and is stopped afterwards if this run started it. In every case the
 * scenario's faults are healed and its objects deleted at the end.
 */
export class ScenarioRun {
  /** Pending requests to the user's client for temporary RBAC grants. */
  readonly grantRequests: CallerTasks<TemporaryGrant>;
  readonly #dependencies: ScenarioDependencies;
  readonly #scenario: Scenario;
  readonly #emit: (event: ScenarioEvent) => void;
  readonly #isStepwise: boolean;
  readonly #undoLog: UndoLog;
  #resume: (() => void) | undefined;

  /**
   * With `stepwise`, the run waits for proceed() before each step that has a lesson (an explanation for the
   * learner). `leftovers` records the changes that must be undone.
   */
  constructor(
    dependencies: ScenarioDependencies,
    scenario: Scenario,
    emit: (event: ScenarioEvent) => void,
    { stepwise = false, leftovers = new UndoLog() } = {},
  ) {
    this.#dependencies = dependencies;
    this.#scenario = scenario;
    this.#emit = emit;
    this.#undoLog = leftovers;
    this.grantRequests = new CallerTasks(dependencies.world);
    this.#isStepwise = stepwise;
  }

  get title(): string {
    return this.#scenario.title;
  }

  /** Resumes a stepwise run that is paused before a step. Returns false if the run is not paused. */
  proceed(): boolean {
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
    return resume !== undefined;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { verdict, world, tracer } = this.#dependencies;
    // `hasClient` marks a failover test, in which the CLI measures the user's own client during the steps.
    const { hasVerdict, hasClient, steps, title } = this.#scenario;
    const startsVerdict = hasVerdict && verdict.status().state === 'off';
    const startedAtMs = world.clock.monotonicMs();
    let passedCount = 0;
    let failedCount = 0;
    const emitStep = (step: number, state: 'running' | 'passed' | 'failed', text: string, extraFields = {}) =>
      this.#emit({
        atMs: Math.round(world.clock.monotonicMs() - startedAtMs),
        step,
        state,
        text,
        ...extraFields,
      });
    // An event with a `loan` ID asks the user's client to create a temporary RBAC grant.
    const runner = new StepRunner(this.#dependencies, title, this.#undoLog, (grant) =>
      this.#requestGrant(grant, signal, (id) =>
        emitStep(passedCount + 1, 'running', steps[passedCount]?.text ?? '', { loan: id }),
      ),
    );
    const incidentReporter = new IncidentReporter(tracer, this.#undoLog);
    try {
      if (hasVerdict) {
        verdict.start();
        await this.#waitForTestClients(startedAtMs, signal);
      }
      for (const [index, step] of steps.entries()) {
        const { lesson, text } = step;
        if (this.#isStepwise && lesson !== undefined) {
          const atMs = Math.round(world.clock.monotonicMs() - startedAtMs);
          this.#emit({ atMs, step: index + 1, state: 'waiting', text, lesson });
          await this.#waitForProceed(signal);
        }
        emitStep(index + 1, 'running', step.text);
        try {
          const stepStartedAtMs = tracer.nowMs();
          if (hasClient) await runner.requireTargets(step);
          const observation = await runner.run(step, signal);
          await incidentReporter.recordPassedStep(step, stepStartedAtMs, observation);
          passedCount += 1;
          emitStep(index + 1, 'passed', observation === '' ? step.text : `${step.text}: ${observation}`);
          if (hasClient && step === steps.at(-1)) await runner.waitForFaultsToExpire(signal);
        } catch (error) {
          if (!isStepError(error)) throw error;
          failedCount += 1;
          emitStep(index + 1, 'failed', `line ${step.line}: ${step.text}: ${error.message}`);
          break;
        }
      }
    } finally {
      const undoFailures = await undoChanges(this.#dependencies, this.#undoLog);
      if (hasVerdict || !hasClient) await this.#waitForReports(runner.faultIds);
      // stop() checks the last operations too, so a verdict that was started here covers the whole run.
      const report = startsVerdict ? await verdict.stop() : verdict.status();
      const cleanupStepNumber = this.#scenario.steps.length + 1;
      if (undoFailures.length > 0) {
        failedCount += 1;
        emitStep(cleanupStepNumber, 'failed', `left behind: ${undoFailures.join('; ')}`);
      }
      if (hasVerdict && report.state === 'violated' && !this.#expectsViolation()) {
        failedCount += 1;
        emitStep(cleanupStepNumber, 'failed', `the verdict: ${describeViolation(report) ?? 'violated'}`);
      }
      const faults = runner.faultIds.flatMap((id) => this.#dependencies.engine.find(id) ?? []);
      // A failover test reads the records itself, because such a fault leaves its verdict undecided.
      const partialFault = faults.find(({ shortfall }) => shortfall !== undefined);
      if (partialFault !== undefined && failedCount === 0 && !hasClient) {
        failedCount += 1;
        emitStep(
          cleanupStepNumber,
          'failed',
          `${partialFault.id} was only partly applied: ${partialFault.shortfall}`,
        );
      }
      this.#emit({ done: true, passed: passedCount, failed: failedCount, faults, verdict: report });
    }
  }

  /**
   * Whether the scenario demonstrates a violation. All other scenarios fail if the
   * verdict is violated at the end.
   */
  #expectsViolation(): boolean {
    return this.#scenario.steps.some(
      (step) =>
        step.do === 'expect' &&
        step.expectation.condition.is === 'verdict' &&
        step.expectation.condition.state === 'violated',
    );
  }

  async #requestGrant(
    grant: TemporaryGrant,
    signal: AbortSignal,
    sendToCaller: (id: string) => void,
  ): Promise<void> {
    try {
      await this.grantRequests.request(grant, signal, sendToCaller);
    } finally {
      if (signal.aborted) await this.#dependencies.world.timers.sleep(lateGrantMs);
    }
  }

  async #waitForProceed(signal: AbortSignal): Promise<void> {
    const resumed = new Promise<void>((resolve) => {
      this.#resume = resolve;
    });
    await Promise.race([resumed, waitForAbort(signal)]);
  }

  async #waitForTestClients(startedAtMs: number, signal: AbortSignal): Promise<void> {
    const { verdict, world } = this.#dependencies;
    const deadlineMs = startedAtMs + warmUpTimeoutMs;
    const areClientsRunning = () => {
      const { requests, skipped } = verdict.status().services;
      return verdict.wroteAfter(startedAtMs) && (requests > 0 || skipped !== undefined);
    };
    while (!areClientsRunning() && world.clock.monotonicMs() < deadlineMs && !signal.aborted)
      await world.timers.sleep(pollIntervalMs);
  }

  /** Waits for the reports of the scenario's faults, which are created after the cluster has recovered. */
  async #waitForReports(faultIds: readonly string[]): Promise<void> {
    const { world, engine } = this.#dependencies;
    const deadlineMs = world.clock.monotonicMs() + reportTimeoutMs;
    const awaitsReport = (id: string) => {
      const record = engine.find(id);
      return record?.state === 'healed' && record.report === undefined;
    };
    while (faultIds.some(awaitsReport) && world.clock.monotonicMs() < deadlineMs)
      await world.timers.sleep(pollIntervalMs);
  }
}
