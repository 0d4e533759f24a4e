import type { StepCause, Subject } from '@kubelab/telemetry';
import type { ScenarioDependencies } from './dependencies.js';
import type { Step } from './scenario.js';
import type { UndoLog } from './undo-log.js';

/**
 * A scenario step can have a role in an outage: the triggering change, an intermediate effect, the visible
 * symptom, or the recovery. Each role maps to a kind of trace step.
 */
const traceKindsByRole = {
  change: 'app.changed',
  effect: 'app.affected',
  symptom: 'app.failing',
  recovery: 'app.recovered',
} as const;

/**
 * Reports a scenario's outage to history-0, the component that writes incident reports. history-0 cannot
 * detect every outage itself, such as an application that returns 503. Times and observations are measured.
 * The causes come from the scenario file, so they are marked as inferred.
 */
export class IncidentReporter {
  readonly #tracer: ScenarioDependencies['tracer'];
  readonly #undoLog: UndoLog;
  #nextCauses: StepCause[] = [];
  #lastStepAtMs = 0;

  constructor(tracer: ScenarioDependencies['tracer'], undoLog: UndoLog) {
    this.#tracer = tracer;
    this.#undoLog = undoLog;
  }

  /** Records a step that has passed, if the step has a role in the incident. */
  async recordPassedStep(step: Step, startedAtMs: number, observation: string): Promise<void> {
    if (step.incident === undefined) return;
    const { role, text } = step.incident;
    // A symptom stays in the scenario's undo log until its recovery, so that both steps get the same subject.
    const openSymptom = this.#undoLog.entries.find((entry) => entry.is === 'symptom');
    const kind = traceKindsByRole[role];
    const isOutcome = role === 'symptom' || role === 'recovery';
    const subject: Subject = isOutcome
      ? (openSymptom?.subject ?? subjectOf(step))
      : `scenario/line/${step.line}`;
    this.#lastStepAtMs = Math.max(
      this.#lastStepAtMs + 1,
      role === 'change' ? startedAtMs : this.#tracer.nowMs(),
    );
    if (role === 'symptom') await this.#undoLog.add({ is: 'symptom', subject });
    this.#tracer.recordStep({
      kind,
      subject,
      text: `${role === 'change' ? '' : 'finds that '}${text}${observation === '' ? '' : ` (${observation})`}`,
      timeMs: this.#lastStepAtMs,
      causes: this.#nextCauses,
      title: role === 'symptom' ? text : undefined,
    });
    this.#nextCauses = role === 'recovery' ? [] : [{ kind, subject, inferred: true }];
    if (role === 'recovery' && openSymptom !== undefined) await this.#undoLog.remove(openSymptom);
  }
}

/**
 * Returns the subject of the trace step. A Service gets the same subject as in history-0, so that an outage
 * that history-0 also detects is reported as one incident.
 */
function subjectOf(step: Step): Subject {
  const condition = step.do === 'expect' ? step.expectation.condition : undefined;
  return condition?.is === 'service'
    ? `service/${condition.namespace}/${condition.name}`
    : `scenario/line/${step.line}`;
}
