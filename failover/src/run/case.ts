import type { Pod } from '@kubelab/api';
import { formatDuration } from '@kubelab/chaos';
import { redactText } from '@kubelab/telemetry/redaction';
import { describeUnmetLimits, effectiveLimits } from '../client/limits.js';
import {
  buildTimeline,
  computeClientMetrics,
  findGaps,
  type Gap,
  healthyAfterMs,
} from '../client/metrics.js';
import { findService, ObservationFeed } from '../client/observation-feed.js';
import { createRedactor, excerptOf, type Redact, redactLines, truncateLine } from '../client/output.js';
import { RunningClient } from '../client/running-client.js';
import type { CaseResult, ClientMetrics, ClientSpec, TestCase } from '../contract.js';
import { detectionNotes, judgeData, judgeOperations } from '../rules/judge.js';
import { RuleFailure } from '../rules/rule-failure.js';
import { pollUntilClear, type Session, TestFailure } from '../session.js';
import { applicationObstacle, chooseClientNode, listWorkloadPods } from './application.js';
import { FaultPhase } from './fault-phase.js';
import {
  emptyFindings,
  healingNotes,
  recordFailures,
  unexpectedValueNotes,
  unnoticedMisses,
} from './findings.js';
import type { Installation } from './installation.js';
import { restoreApplication } from './restore.js';
import { runSteps } from './steps.js';
import { Targets } from './targets.js';

/**
 * Runs one case of a failover test: starts the client, waits until it is healthy, injects faults, waits for
 * recovery, and computes the verdict.
 */
export class CaseRun {
  /** The client's output, redacted. */
  log: readonly string[] = [];
  readonly #session: Session;
  readonly #case: TestCase;
  readonly #findings = emptyFindings();
  /** `figures` holds the client's metrics, such as its longest outage. */
  #measurements: Pick<CaseResult, 'figures' | 'timeline'> = { figures: null, timeline: [] };
  /** Sends the client's successes and failures to the history service, for incident reports. */
  #observationFeed: ObservationFeed | undefined;
  #gapsBetweenSuccesses: readonly Gap[] = [];
  /** Set once the client is healthy. */
  #faultPhase: FaultPhase | undefined;

  constructor(session: Session, testCase: TestCase) {
    this.#session = { ...session, progress: (text) => session.progress(`${testCase.id}: ${text}`) };
    this.#case = testCase;
  }

  /** Rejects if the setup fails, and after Ctrl-C. */
  async run(): Promise<Omit<CaseResult, 'incidents' | 'rerun'>> {
    const { client, isStrict } = this.#session.test;
    const fromMs = this.#nowMs();
    await recordFailures(this.#findings, () =>
      client === undefined ? this.#runWithoutClient() : this.#runWithClient(client),
    );
    const { figures } = this.#measurements;
    const limits = effectiveLimits(figures, this.#case.limits);
    const { violations, replicas } = this.#findings;
    const failures = [
      ...(figures === null ? [] : describeUnmetLimits(figures, limits)),
      ...this.#findings.failures,
      ...(isStrict ? violations.map(({ text }) => text) : []),
      ...unnoticedMisses(this.#findings.missedFaults, this.#gapsBetweenSuccesses),
    ];
    const verdict = failures.length === 0 ? 'passed' : 'failed';
    this.#session.progress(verdict);
    return {
      name: this.#case.name,
      id: this.#case.id,
      violations: violations.map(({ rule, text }) => ({ rule, text: redactText(text) })),
      replicas,
      verdict,
      fromMs,
      toMs: this.#nowMs(),
      faults: this.#findings.faults,
      notes: [...new Set(this.#findings.notes)],
      failures: [...new Set(failures)].map((text) => redactText(text)),
      limits,
      ...this.#measurements,
      output: excerptOf(this.log),
    };
  }

  /** False if the client or the application did not work even before the fault. */
  get hasStarted(): boolean {
    return this.#faultPhase !== undefined;
  }

  /** Restores the application if this case has damaged it. Returns whether another case can run. */
  async prepareNextCase(installation: Installation): Promise<boolean> {
    if (this.#faultPhase === undefined) return false;
    if (this.#faultPhase.hasRecovered || this.#findings.faults.length === 0) return true;
    return restoreApplication(this.#session, installation, this.#findings);
  }

  async #runWithoutClient(): Promise<void> {
    if (this.#case.name === 'steps') await runSteps(this.#session, this.#case, this.#findings);
    if (this.#session.test.workload === undefined) return;
    // Wait first, because pod statuses may not reflect the last step's fault yet.
    await this.#session.host.world.timers.sleep(healthyAfterMs, this.#session.signal);
    const obstacle = await pollUntilClear(this.#session, () => applicationObstacle(this.#session));
    if (obstacle === undefined) return;
    const timeoutText = formatDuration(this.#session.test.timeoutMs);
    throw new TestFailure(`the application was not ready ${timeoutText} after the fault ended: ${obstacle}`);
  }

  async #runWithClient(spec: ClientSpec): Promise<void> {
    const testCase = this.#case;
    const victim =
      testCase.name === 'steps' ? undefined : await new Targets(this.#session, testCase).chooseNext();
    const isAtRisk = (node: string) =>
      testCase.name === 'steps'
        ? testCase.scenario.steps.some((step) => step.do === 'fault' && step.text.includes(node))
        : node === victim?.spec?.nodeName;
    const client = new RunningClient(this.#session, spec, await chooseClientNode(this.#session, isAtRisk));
    try {
      const redact = await createRedactor(this.#session.api, client.pod);
      await client.start();
      await recordFailures(this.#findings, () => this.#runFaultPhase(client, victim));
      await recordFailures(this.#findings, () => client.stop());
      this.log = redactLines(client.log.lines, redact);
      if (spec.printsOperations) this.#measure(client, redact);
    } finally {
      // DeadlineExceeded means that the test stopped the client, which was therefore running until
      // `endedAtMs`.
      const failure = await this.#observationFeed?.close(
        client.pod.status?.reason === 'DeadlineExceeded' ? client.endedAtMs : undefined,
      );
      if (failure !== undefined)
        this.#findings.notes.push(`Incident reports lack some of the client's operations: ${failure}`);
      await client.remove();
    }
  }

  async #runFaultPhase(client: RunningClient, victim: Pod | undefined): Promise<void> {
    const startedAtMs = this.#nowMs();
    // The application is checked again, because a kubelet may be late in reporting the effects of the
    // previous case's fault.
    const unhealthyReason = await pollUntilClear(
      this.#session,
      async () => (await client.whyUnhealthy(startedAtMs)) ?? applicationObstacle(this.#session),
    );
    // Violating the rule 'decided' marks the case as inconclusive.
    if (unhealthyReason !== undefined)
      throw new RuleFailure('decided', `not healthy before the fault: ${unhealthyReason}`);
    await this.#startObservationFeed(client, victim);
    this.#faultPhase = new FaultPhase(this.#session, this.#case, client, this.#findings);
    await this.#faultPhase.run();
  }

  async #startObservationFeed({ log }: RunningClient, victim: Pod | undefined): Promise<void> {
    const session = this.#session;
    const { workload, client } = session.test;
    if (!client?.printsOperations) return;
    const pod = victim ?? (workload && (await listWorkloadPods(session, workload))[0]);
    const service = await findService(session, pod);
    if (service === undefined)
      session.warn(
        "Incident reports do not use the client's operations; set client.service to the Service it calls.",
      );
    else
      this.#observationFeed = new ObservationFeed(
        session,
        log.operations,
        service,
        this.#nowMs() - healthyAfterMs,
      );
  }

  #measure({ log, endedAtMs = this.#nowMs() }: RunningClient, redact: Redact): void {
    const { faults, notes, violations } = this.#findings;
    const neverRecovered = this.#faultPhase?.neverRecovered;
    let metrics =
      faults.length === 0 || log.isFull
        ? null
        : redactMetrics(computeClientMetrics(log, faults, endedAtMs), redact);
    // Discard the recovery time if the client never recovered, because its last operation may have succeeded
    // by chance.
    if (metrics !== null && neverRecovered) metrics = { ...metrics, recoveryMs: null };
    this.#measurements = { figures: metrics, timeline: buildTimeline(log.operations, endedAtMs) };
    this.#gapsBetweenSuccesses = findGaps(log.operations, endedAtMs);
    if (!neverRecovered) notes.push(...healingNotes(this.#gapsBetweenSuccesses, this.#findings));
    if (metrics === null) return;
    const recording = { ...this.#case, ...this.#findings, operations: log.operations, endMs: endedAtMs };
    violations.push(...judgeOperations(recording), ...judgeData(metrics, this.#case));
    notes.push(
      ...unexpectedValueNotes(metrics),
      ...(this.#session.test.isStrict ? detectionNotes(recording) : []),
    );
  }

  #nowMs(): number {
    return this.#session.host.world.clock.nowMs();
  }
}

function redactMetrics(metrics: ClientMetrics, redact: Redact): ClientMetrics {
  return {
    ...metrics,
    lostValues: metrics.lostValues.map((value) => truncateLine(redact(value))),
    errors: metrics.errors.map(({ message, count }) => ({ message: truncateLine(redact(message)), count })),
  };
}
