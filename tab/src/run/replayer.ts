import { Transcript, type WebsiteAssets } from '@kubelab/dashboard/tab';
import type { ReplayPoint } from './replay-point.js';
import { SimulationRun } from './run.js';

/** A simulation run, with the terminal output of its commands. */
export interface RunWithTranscript {
  readonly run: SimulationRun;
  readonly transcript: Transcript;
}

export async function startRunWithTranscript(
  website: WebsiteAssets,
  seed: number,
): Promise<RunWithTranscript> {
  const run = new SimulationRun(website, seed);
  const transcript = new Transcript();
  run.shellListeners.add((event) => transcript.add(event));
  await run.start();
  return { run, transcript };
}

/**
 * Replays a run up to a given point in time. It continues the previous replay if that is a prefix of the
 * requested run.
 */
export class Replayer {
  #latestReplay: Promise<RunWithTranscript> | undefined;
  #target: ReplayPoint | undefined;

  /** Stops early if `shouldContinue` returns false, or if a later call requests a different point. */
  replayTo(
    website: WebsiteAssets,
    replayPoint: ReplayPoint,
    shouldContinue: (run: SimulationRun) => boolean = () => true,
  ): Promise<RunWithTranscript> {
    this.#target = replayPoint;
    this.#latestReplay = Promise.resolve(this.#latestReplay).then(async (previousReplay) => {
      const replay = previousReplay?.run.isPrefixOf(replayPoint)
        ? previousReplay
        : await startRunWithTranscript(website, replayPoint.seed);
      await replay.run.replay(replayPoint, () => this.#target === replayPoint && shouldContinue(replay.run));
      return replay;
    });
    return this.#latestReplay;
  }
}
