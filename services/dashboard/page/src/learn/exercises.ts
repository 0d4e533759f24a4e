import {
  type ExerciseCaller,
  type ExerciseProgress,
  type ExerciseSummary,
  exerciseMethods,
  type OpenExercise,
  startExercise,
} from '@kubelab/chaos';
import { signal } from '@preact/signals';
import { call, follow, request } from '../api.js';
import { tab } from '../tab/tab.js';
import { achieve } from './progress.js';

const engine = 'chaos-0';
const retryMs = 2_000;

/** The exercise that is set up in the cluster, also if a command has started it. */
export const openExercise = signal<OpenExercise | undefined>(undefined);
/** The action that is under way, in words, or ''. */
export const activity = signal('');
export const checking = 'Checking';
/** Why the last action has failed. */
export const failure = signal<{ readonly name: string; readonly message: string } | undefined>(undefined);

let isFollowing = false;

export function followExercises(): void {
  if (isFollowing) return;
  isFollowing = true;
  follow<ExerciseProgress>(
    engine,
    exerciseMethods.follow,
    {},
    {
      message: ({ open, solved }) => {
        openExercise.value = open;
        for (const name of solved) achieve('exercise', name);
      },
      closed: () => {
        isFollowing = false;
        setTimeout(followExercises, retryMs);
      },
    },
  );
}

/** Returns why this page cannot start the exercise, or undefined. */
export function obstacleOf({ runsInTab, needsCommandLine }: ExerciseSummary): string | undefined {
  if (tab.value !== undefined && !runsInTab) return 'needs a real cluster';
  return needsCommandLine ? 'starts on the command line' : undefined;
}

const caller: ExerciseCaller = {
  call: (method, head) => call(engine, method, head),
  stream: headsOf,
  patch: ({ path, ...options }) => request(path, { method: 'PATCH', ...options }),
  onStep: (step, steps) => {
    activity.value = step === 0 ? 'Tidying up' : `Breaking the cluster: step ${step} of ${steps}`;
  },
};

const actions = {
  start: { text: 'Breaking the cluster', run: (name: string) => startExercise(caller, { name }) },
  check: { text: checking, run: () => call(engine, exerciseMethods.check) },
  hint: { text: 'Fetching a hint', run: () => call(engine, exerciseMethods.hint) },
  solve: { text: 'Fetching the solution', run: () => call(engine, exerciseMethods.solve) },
  // This stream has no messages, so its first result is its end.
  end: { text: 'Tidying up', run: () => headsOf(exerciseMethods.end, {}).next() },
};

export type ExerciseAction = keyof typeof actions;

/** The result arrives in `openExercise` or `failure`. A paused cluster resumes, because it has to answer. */
export async function perform(action: ExerciseAction, name: string): Promise<void> {
  activity.value = actions[action].text;
  failure.value = undefined;
  try {
    await tab.value?.resume();
    await actions[action].run(name);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    failure.value = { name, message: error.message };
  } finally {
    activity.value = '';
  }
}

async function* headsOf<Head>(method: string, head: object): AsyncGenerator<Head> {
  let close = () => {};
  const reader = new ReadableStream<Head>({
    start: (queue) => {
      close = follow<Head>(engine, method, head, {
        message: (message) => queue.enqueue(message),
        closed: (error) => (error === undefined ? queue.close() : queue.error(new Error(error))),
      });
    },
  }).getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    close();
  }
}
