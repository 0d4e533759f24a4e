// Tracks which commands (steps) of a guide page the learner has run in the in-browser terminal, and whether
// they had the expected result.

import { hasExpectedResult, splitComment } from '@kubelab/chaos';
import { computed, type ReadonlySignal, signal } from '@preact/signals';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';
import { type CommandRun, commandsMax, runsUntilInterrupted } from '../workbench/model/transcript.js';

/** The terminal and controls of the in-browser cluster that guides can use. */
interface GuideTools {
  run(line: string): void;
  readonly transcript: ReadonlySignal<readonly CommandRun[]>;
  /** The buttons that a guide can embed, by name. */
  readonly buttons: ReadonlyMap<string, { readonly label: string; press(): void }>;
}

/** A command on a page of a guide. `text` includes its comment. */
export interface Step {
  readonly page: string;
  readonly text: string;
}

/** `open`: not run yet. `missed`: the command exited without the expected result. */
export type StepState = 'open' | 'running' | 'done' | 'missed';

/** Set while the in-browser cluster is ready. */
export const guideTools = signal<GuideTools | undefined>(undefined);
/** The steps of the open page, from top to bottom. */
export const shownSteps = signal<readonly Step[]>([]);
/** Steps that were clicked, and whose commands have not started yet. */
export const clickedSteps = new Set<Step>();
/**
 * Each entry ties a command of the transcript to its step, because several steps may have the same command
 * line.
 */
const attemptKeys = storedList(tabStorage, 'kubelab-steps');

function attemptKey({ page, text }: Step, { id, line }: CommandRun): string {
  return [id, line, page, text].join('\n');
}

export function runsOf(step: Step): CommandRun[] {
  return (
    guideTools.value?.transcript.value.filter((run) => attemptKeys.value.includes(attemptKey(step, run))) ??
    []
  );
}

export function outputOf({ output }: CommandRun): string {
  return output.map(({ text }) => text).join('');
}

/**
 * A step is done if any of its runs had the expected result. Later runs do not change that, because many
 * commands fail when they are repeated.
 */
export function stateOf(step: Step): StepState {
  const states = runsOf(step).map((run) => evaluateRun(step, run));
  return states.includes('done') ? 'done' : (states.at(-1) ?? 'open');
}

export const pendingSteps = computed(() => shownSteps.value.filter((step) => stateOf(step) !== 'done'));

function evaluateRun(step: Step, run: CommandRun): StepState {
  // A watch command runs until it is interrupted, so treat it as successful once it has written to stdout.
  const isWatching = runsUntilInterrupted(run.line) && run.output.some(({ stream }) => stream === 'stdout');
  const result = { code: isWatching ? 0 : run.exitCode, output: outputOf(run) };
  if (hasExpectedResult(splitComment(step.text).comment, result)) return 'done';
  return run.exitCode === undefined ? 'running' : 'missed';
}

/**
 * Makes the tools available to guides until the returned function is called. A typed command counts like a
 * clicked one.
 */
export function registerTools(newTools: GuideTools): () => void {
  guideTools.value = newTools;
  let lastRunId = newTools.transcript.peek().at(-1)?.id ?? -1;
  // Drop attempts that a cluster rewind has undone, because new commands will reuse their IDs.
  attemptKeys.value = attemptKeys.value.filter((attempt) => Number.parseInt(attempt, 10) <= lastRunId);
  const unsubscribe = newTools.transcript.subscribe((runs) => {
    const run = runs.at(-1);
    if (run === undefined || run.id <= lastRunId) return;
    lastRunId = run.id;
    const candidates = [...clickedSteps, ...pendingSteps.value];
    const step = candidates.find(({ text }) => splitComment(text).line === run.line);
    if (step === undefined) return;
    clickedSteps.delete(step);
    attemptKeys.value = [...attemptKeys.value, attemptKey(step, run)].slice(-commandsMax);
  });
  return () => {
    unsubscribe();
    guideTools.value = undefined;
  };
}
