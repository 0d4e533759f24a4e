import type { WorkerCalls } from '@kubelab/dashboard/tab';
import { type Input, TabError } from '../run/inputs.js';
import { encodeReplayPoint } from '../run/replay-point.js';
import { checkSave, listFiles } from './editor-files.js';
import type { ActiveRun } from './routes.js';

/**
 * Returns the methods that the dashboard can call on the Web Worker, once the simulated cluster is ready.
 * `run` is the simulation, `player` advances its time, and `viewer` serves reads. In an input, `of` is the ID
 * of the command that it refers to. A "moment" is the encoded point in the run that a shareable link replays
 * to.
 */
export function createWorkerCalls({
  run,
  player,
  viewer,
}: ActiveRun): Omit<WorkerCalls, 'stopReplay' | 'checkLink'> {
  const applyInput = (input: Input) => player.runExclusive(async () => void (await run.applyInput(input)));
  return {
    pause: () => player.updateSettings({ paused: true }),
    resume: () => player.updateSettings({ paused: false }),
    setSpeed: (speed) => player.updateSettings({ speed }),
    setHidden: (hidden) => player.updateSettings({ hidden }),
    step: async (filter) => {
      await player.updateSettings({ paused: true });
      return player.runExclusive(() => run.step(filter));
    },
    pending: async (filter) => run.messages.pending(filter),
    drop: (message) =>
      player.runExclusive(async () => {
        if (run.messages.find(message) === undefined) throw new TabError('This message has already arrived.');
        await run.applyInput({ type: 'drop', message });
      }),
    run: (line) => player.runExclusive(() => run.applyInput({ type: 'command', line })),
    interrupt: (id) => applyInput({ type: 'cancel', of: id }),
    type: (id, text) => applyInput({ type: 'typed', of: id, text }),
    finishEdit: (id, text) => applyInput({ type: 'edited', of: id, text }),
    complete: (line) => run.shell.complete(line, viewer.api),
    files: async () => listFiles(run.cluster.user.files),
    saveFile: ({ name, text }, seenText) =>
      player.runExclusive(async () => {
        checkSave(run.cluster.user.files, name, seenText);
        await run.applyInput({ type: 'file', name, text });
      }),
    openStreams: async () => run.user.unattachedStreams(),
    momentToShare: () =>
      player.runExclusive(() => ({
        moment: encodeReplayPoint(run.currentReplayPoint()),
        secretInputs: run.actionsWithSecrets().map(({ label }) => label),
      })),
    moment: (atMs) =>
      player.runExclusive(() =>
        encodeReplayPoint(
          atMs === undefined ? run.currentReplayPoint() : run.replayPointAt(Math.round(atMs * 1_000)),
        ),
      ),
  };
}
