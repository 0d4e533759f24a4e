import type { LabSummary, Lesson, ScenarioEvent } from '@kubelab/chaos';

export interface LabRun {
  readonly lab: LabSummary;
  /** The state and latest message of each step, by its number, which counts from 1. */
  readonly steps: ReadonlyMap<
    number,
    { readonly state: 'running' | 'passed' | 'failed'; readonly text: string }
  >;
  /** The lessons so far. The lab waits at a lesson until the learner has entered a prediction. */
  readonly lessons: readonly Taught[];
  readonly result?: 'passed' | 'failed';
  readonly error?: string;
}

interface Taught {
  readonly step: number;
  readonly lesson: Lesson;
  readonly expected?: string;
}

/**
 * A lab first shows its goal. Each lesson then has a slide with the question, and one with the steps and the
 * answer.
 */
export type LabSlide =
  | { readonly kind: 'goal'; readonly steps: readonly number[] }
  | ({ readonly kind: 'question' } & Taught)
  | ({ readonly kind: 'outcome'; readonly steps: readonly number[]; readonly isComplete: boolean } & Taught);

export function withEvent(run: LabRun, event: ScenarioEvent): LabRun {
  if ('done' in event) return { ...run, result: event.failed === 0 ? 'passed' : 'failed' };
  const { step, text } = event;
  if (event.state === 'waiting') return { ...run, lessons: [...run.lessons, { step, lesson: event.lesson }] };
  return { ...run, steps: new Map(run.steps).set(step, { state: event.state, text }) };
}

/** Returns the slides that the lab has reached. */
export function slidesOf({ steps, lessons, result }: LabRun): LabSlide[] {
  const between = (first: number, end = Number.POSITIVE_INFINITY) =>
    [...steps.keys()].filter((step) => step >= first && step < end);
  const slides: LabSlide[] = [{ kind: 'goal', steps: between(0, lessons[0]?.step) }];
  for (const [at, taught] of lessons.entries()) {
    slides.push({ kind: 'question', ...taught });
    // After a reload, only the steps show that the question was answered.
    if (taught.expected === undefined && !steps.has(taught.step)) break;
    const end = lessons[at + 1]?.step;
    const isComplete = end !== undefined || result !== undefined;
    slides.push({ kind: 'outcome', steps: between(taught.step, end), isComplete, ...taught });
  }
  return slides;
}
