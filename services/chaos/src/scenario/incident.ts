import type { StepCause, Subject } from '@kubelab/telemetry';
import type { ScenarioDependencies } from './dependencies.js';
import type { Leftovers } from './leftovers.js';
import type { Step } from './scenario.js';

const kinds = {
  change: 'app.changed',
  effect: 'app.affected',
  symptom: 'app.failing',
  recovery: 'app.recovered',
} as const;

/**
 * Reports a scenario's outage to history-0, which cannot detect every outage itself, such as an application
 * that returns 503. Times and observations are measured. The causes come from the scenario file, so they are
 * marked as inferred.
 */
export class IncidentReporter {
  readonly #tracer: ScenarioDependencies['tracer'];
  readonly #leftovers: Leftovers;
  #causes: StepCause[] = [];
  #lastMs = 0;

  constructor(tracer: ScenarioDependencies['tracer'], leftovers: Leftovers) {
    this.#tracer = tracer;
    this.#leftovers = leftovers;
  }

  /** Records a step that has passed, if the step has a role in the incident. */
  async passed(step: Step, startedMs: number, saw: string): Promise<void> {
    if (step.incident === undefined) return;
    const { role, text } = step.incident;
    const open = this.#leftovers.all.find((entry) => entry.is === 'symptom');
    const kind = kinds[role];
    const isOutcome = role === 'symptom' || role === 'recovery';
    const subject: Subject = isOutcome ? (open?.subject ?? subjectOf(step)) : `scenario/line/${step.line}`;
    this.#lastMs = Math.max(this.#lastMs + 1, role === 'change' ? startedMs : this.#tracer.nowMs());
    if (role === 'symptom') await this.#leftovers.add({ is: 'symptom', subject });
    this.#tracer.step({
      kind,
      subject,
      text: `${role === 'change' ? '' : 'finds that '}${text}${saw === '' ? '' : ` (${saw})`}`,
      timeMs: this.#lastMs,
      causes: this.#causes,
      title: role === 'symptom' ? text : undefined,
    });
    this.#causes = role === 'recovery' ? [] : [{ kind, subject, inferred: true }];
    if (role === 'recovery' && open !== undefined) await this.#leftovers.remove(open);
  }
}

/** A Service has the subject that history-0 gives it, so that both report one incident. */
function subjectOf(step: Step): Subject {
  const condition = step.do === 'expect' ? step.expectation.condition : undefined;
  return condition?.is === 'service'
    ? `service/${condition.namespace}/${condition.name}`
    : `scenario/line/${step.line}`;
}
