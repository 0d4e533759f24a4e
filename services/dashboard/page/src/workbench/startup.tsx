import '../ui/prose.css';
import './workbench.css';
import { stopwatchText } from '../model/format.js';
import { ask } from '../tab/question.js';
import { currentWork } from '../tab/saved-runs.js';
import { QuestionDialog } from './question-dialog.js';
import { SavedRuns } from './saved-runs.js';
import { getCluster, showErrorOnFailure } from './state.js';

/**
 * Shown instead of the current view while the user chooses a run, while the in-browser cluster is starting or
 * replaying the user's actions, and after it has failed.
 */
export default function Startup() {
  return (
    <>
      <Status />
      <QuestionDialog />
    </>
  );
}

function Status() {
  const phase = getCluster().phase.value;
  if (phase.type === 'choosing')
    return (
      <>
        <h1>Continue where you left off?</h1>
        <RunChoice />
      </>
    );
  if (phase.type === 'failed')
    return (
      <>
        <h1>This cluster cannot be shown</h1>
        <p class="callout callout-bad" role="alert">
          {phase.message}
        </p>
        <RunChoice />
      </>
    );
  if (phase.type === 'replaying')
    return (
      <>
        <h1>Going to {stopwatchText(phase.totalMs)}</h1>
        <p>Replaying your actions up to that moment.</p>
        <progress class="startup-progress" value={phase.doneMs} max={phase.totalMs} aria-label="Replay" />
        <button type="button" class="button" onClick={() => showErrorOnFailure(stopReplay())}>
          Stop here
        </button>
      </>
    );
  return (
    <>
      <h1>Your cluster is starting</h1>
      <p>It runs entirely in this browser tab.</p>
      <div class="loading" aria-busy="true" />
    </>
  );
}

function RunChoice() {
  const work = currentWork.value;
  return (
    <>
      {work === undefined ? null : (
        <button
          type="button"
          class="button button-primary"
          onClick={() => showErrorOnFailure(getCluster().resumeRun(work))}
        >
          Replay my run
        </button>
      )}
      <SavedRuns />
      <button type="button" class="button" onClick={() => showErrorOnFailure(getCluster().startNewRun())}>
        Start a new cluster
      </button>
    </>
  );
}

async function stopReplay(): Promise<void> {
  const question = {
    title: 'Stop the replay?',
    text: 'Your actions that have not been replayed yet will be lost.',
    actionLabel: 'Stop and discard them',
  };
  if (currentWork.peek() === undefined || (await ask(question))) await getCluster().stopReplay();
}
