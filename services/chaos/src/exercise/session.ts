import { type Node, nodeKind } from '@kubelab/api';
import type { ExerciseProgress, ExerciseSource, OpenExercise } from '@kubelab/chaos';
import { WireError } from '@kubelab/wire';
import { createSerialQueue } from '@kubelab/world/helpers';
import { isStepError, type ScenarioDependencies } from '../scenario/dependencies.js';
import { requirePermissions } from '../scenario/permissions.js';
import { checkGoals } from './check.js';
import { cleanUp, deleteNamespaces } from './clean-up.js';
import type { Exercise, ExerciseDependencies } from './exercise.js';
import { settingsOf } from './nodes.js';
import { parseExercise } from './parse.js';
import { type Attempt, type Progress, ProgressFile } from './progress-file.js';
import { type ExerciseCaller, missingComponents, permissionsOfExercise, setUp } from './set-up.js';

/** Beyond this number, the earliest solved exercises are forgotten. */
const solvedNamesMax = 1_000;
/** The session rejects new operations while this many are queued. */
const queuedCallsMax = 20;

/**
 * Starts, checks and ends the current exercise, and records the learner's progress. Operations are queued and
 * run one at a time.
 */
export class ExerciseSession {
  readonly #dependencies: ExerciseDependencies;
  readonly #progressFile: ProgressFile;
  readonly #listeners = new Set<(progress: ExerciseProgress) => void>();
  readonly #runSerially = createSerialQueue();
  #queuedCallCount = 0;

  constructor(dependencies: ExerciseDependencies) {
    this.#dependencies = dependencies;
    this.#progressFile = new ProgressFile(dependencies.world.disk, dependencies.dataDirectory);
  }

  async readProgress(): Promise<ExerciseProgress> {
    return progressViewOf(await this.#progressFile.read());
  }

  /** Calls the listener after each change, until the returned function is called. */
  follow(listener: (progress: ExerciseProgress) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Cleans up the previous exercise and sets up a new exercise, which is then "open" for the learner. Rejects
   * with WireError, or with ScenarioError if the text is not a valid exercise.
   */
  async start(source: Required<ExerciseSource>, caller: ExerciseCaller): Promise<OpenExercise> {
    const exercise = parseSource(source);
    const missingNames = missingComponents(exercise, this.#dependencies.calls.componentNames).join(' and ');
    if (missingNames !== '')
      throw new WireError(
        'failedPrecondition',
        `${source.name} needs ${missingNames}, which this cluster does not have; add components with 'kubelab add'`,
      );
    caller.onStep(0, exercise.steps.length);
    return this.#enqueue(async (cluster) => {
      await this.#endAttempt(cluster);
      await requirePermissions(cluster.client, caller.user, () => permissionsOfExercise(exercise));
      try {
        // Delete leftovers first: restoring an etcd backup can bring back the namespace of an earlier
        // exercise.
        await deleteNamespaces(cluster);
        const { solved } = await this.#progressFile.read();
        const nodes = (await cluster.client.for<Node>(nodeKind).list()).items.map(settingsOf);
        const attempt = { source, nodes, isOpen: false, hintsShown: 0, isSolutionShown: false };
        await this.#save({ solved, attempt });
        await setUp(this.#dependencies, cluster, exercise, caller);
        await this.#save({ solved, attempt: { ...attempt, isOpen: true } });
        return toLearnerView(attempt);
      } catch (error) {
        const cleanUpError = await this.#endAttempt(cluster).then(
          () => '',
          (failure: unknown) => `; ${stepErrorText(failure)}`,
        );
        throw new WireError(
          'failedPrecondition',
          `${source.name} could not be set up: ${stepErrorText(error)}${cleanUpError}`,
        );
      }
    });
  }

  check(): Promise<OpenExercise> {
    return this.#updateAttempt(async ({ source, isSolutionShown }, cluster) => {
      const check = await checkGoals(cluster, parseSource(source).goals);
      return { check, isSolutionShown: isSolutionShown || check.passed };
    });
  }

  revealHint(): Promise<OpenExercise> {
    return this.#updateAttempt(async ({ source, hintsShown }) => ({
      hintsShown: Math.min(hintsShown + 1, parseSource(source).hints.length),
    }));
  }

  revealSolution(): Promise<OpenExercise> {
    return this.#updateAttempt(async () => ({ isSolutionShown: true }));
  }

  end(): Promise<void> {
    return this.#enqueue((cluster) => this.#endAttempt(cluster));
  }

  async #endAttempt(cluster: ScenarioDependencies): Promise<void> {
    const { solved, attempt } = await this.#progressFile.read();
    if (attempt === undefined) return;
    await this.#save({ solved, attempt: { ...attempt, isOpen: false } });
    try {
      await cleanUp(this.#dependencies, cluster, parseSource(attempt.source), attempt.nodes);
    } catch (error) {
      throw new WireError(
        'failedPrecondition',
        `${attempt.source.name} could not be cleaned up: ${stepErrorText(error)}. Run 'kubelab exercise end' to try again`,
      );
    }
    await this.#save({ solved });
  }

  async #updateAttempt(
    computeChange: (attempt: Attempt, cluster: ScenarioDependencies) => Promise<Partial<Attempt>>,
  ): Promise<OpenExercise> {
    // Fail early if no exercise is open. The caller would otherwise queue behind a long set-up.
    requireOpenAttempt(await this.#progressFile.read());
    return this.#enqueue(async (cluster) => {
      const progress = await this.#progressFile.read();
      const currentAttempt = requireOpenAttempt(progress);
      const attempt = { ...currentAttempt, ...(await computeChange(currentAttempt, cluster)) };
      const solved = new Set(progress.solved);
      if (attempt.check?.passed === true) solved.add(attempt.source.name);
      await this.#save({ solved: [...solved].slice(-solvedNamesMax), attempt });
      return toLearnerView(attempt);
    });
  }

  #enqueue<T>(work: (cluster: ScenarioDependencies) => Promise<T>): Promise<T> {
    if (this.#queuedCallCount >= queuedCallsMax)
      return Promise.reject(
        new WireError('resourceExhausted', `${queuedCallsMax} exercise requests are already waiting`),
      );
    this.#queuedCallCount += 1;
    return this.#runSerially(() => {
      this.#queuedCallCount -= 1;
      const { dependencies, close } = this.#dependencies.connect();
      return work(dependencies).finally(close);
    });
  }

  async #save(progress: Progress): Promise<void> {
    await this.#progressFile.write(progress);
    for (const listener of this.#listeners) listener(progressViewOf(progress));
  }
}

function stepErrorText(error: unknown): string {
  if (!isStepError(error)) throw error;
  return error.message;
}

function parseSource({ text, files }: Required<ExerciseSource>): Exercise {
  return parseExercise(text, files);
}

function requireOpenAttempt({ attempt }: Progress): Attempt {
  if (attempt?.isOpen === true) return attempt;
  throw new WireError(
    'failedPrecondition',
    "no exercise is open; start one with 'kubelab exercise start NAME'",
  );
}

function progressViewOf({ solved, attempt }: Progress): ExerciseProgress {
  return attempt?.isOpen === true ? { solved, open: toLearnerView(attempt) } : { solved };
}

/**
 * Returns the exercise as the learner sees it, with only the hints and the solution that have been revealed.
 */
function toLearnerView({ source, hintsShown, isSolutionShown, check }: Attempt): OpenExercise {
  const { summary, hints, solution, explanation } = parseSource(source);
  return {
    name: source.name,
    ...summary,
    hints: hints.slice(0, hintsShown),
    hintsLeft: hints.length - hintsShown,
    ...(check === undefined ? {} : { check }),
    ...(isSolutionShown ? { solution, explanation } : {}),
  };
}
