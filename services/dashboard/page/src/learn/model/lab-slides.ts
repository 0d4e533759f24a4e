import type { LabSummary, Lesson, ScenarioEvent } from '@kubelab/chaos';

/**
 * The progress of a lab, built from its scenario events. The dashboard derives the lab's slides from this
 * state.
 */
export interface LabRun {
  readonly lab: LabSummary;
  /** The state and latest message of each step, by its number, which counts from 1. */
  readonly steps: ReadonlyMap<
    number,
    { readonly state: 'running' | 'passed' | 'failed'; readonly text: string }
  >;
  /**
   * The lessons so far. A lesson is an explanation with a question, at which the lab waits until the learner
   * has entered a prediction.
   */
  readonly lessons: readonly ReachedLesson[];
  readonly result?: 'passed' | 'failed';
  readonly error?: string;
}

interface ReachedLesson {
  readonly step: number;
  readonly lesson: Lesson;
  /** The prediction that the learner entered. */
  readonly prediction?: string;
}

/**
 * A lab first shows its goal. Each lesson then has a slide with the question, and one with the steps and the
 * answer.
 */
export type LabSlide =
  | { readonly kind: 'goal'; readonly steps: readonly number[] }
  | ({ readonly kind: 'question' } & ReachedLesson)
  | ({
      readonly kind: 'outcome';
      readonly steps: readonly number[];
      readonly isComplete: boolean;
    } & ReachedLesson);

export function applyLabEvent(run: LabRun, event: ScenarioEvent): LabRun {
  if ('done' in event) return { ...run, result: event.failed === 0 ? 'passed' : 'failed' };
  const { step, text } = event;
  if (event.state === 'waiting') return { ...run, lessons: [...run.lessons, { step, lesson: event.lesson }] };
  return { ...run, steps: new Map(run.steps).set(step, { state: event.state, text }) };
}

/** Returns the slides that the lab has reached. */
export function buildSlides({ steps, lessons, result }: LabRun): LabSlide[] {
  const stepsBetween = (firstStep: number, endStep = Number.POSITIVE_INFINITY) =>
    [...steps.keys()].filter((step) => step >= firstStep && step < endStep);
  const slides: LabSlide[] = [{ kind: 'goal', steps: stepsBetween(0, lessons[0]?.step) }];
  for (const [index, reachedLesson] of lessons.entries()) {
    slides.push({ kind: 'question', ...reachedLesson });
    // Stop at an unanswered question. A reload loses predictions, so a question also counts as answered if
    // its step has started.
    if (reachedLesson.prediction === undefined && !steps.has(reachedLesson.step)) break;
    const endStep = lessons[index + 1]?.step;
    const isComplete = endStep !== undefined || result !== undefined;
    slides.push({
      kind: 'outcome',
      steps: stepsBetween(reachedLesson.step, endStep),
      isComplete,
      ...reachedLesson,
    });
  }
  return slides;
}

export interface StepRow {
  readonly number: number;
  readonly state: 'running' | 'passed' | 'failed';
  readonly sentence: string;
  /** The message of a failed step, with its line in lab.yaml and what was observed. */
  readonly error?: string;
}

/** Splits the steps into those to show and the routine checks that have passed. */
export function buildStepRows(
  run: LabRun,
  stepNumbers: readonly number[],
): { visibleRows: StepRow[]; collapsedRows: StepRow[] } {
  const visibleRows: StepRow[] = [];
  const collapsedRows: StepRow[] = [];
  for (const [number, { state, text }] of run.steps) {
    if (!stepNumbers.includes(number)) continue;
    // A number after the last step stands for a problem in the cleanup or in the final correctness check.
    const { sentence = 'The lab cleans up and checks the result.', isRoutine = false } =
      run.lab.outline[number - 1] ?? {};
    const rows = isRoutine && state === 'passed' ? collapsedRows : visibleRows;
    rows.push({ number, state, sentence, ...(state === 'failed' && { error: text }) });
  }
  return { visibleRows, collapsedRows };
}
