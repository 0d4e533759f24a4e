import '../ui/prose.css';
import './workbench.css';
import { stopwatchText } from '../model/format.js';
import { getCluster, showErrorOnFailure } from './state.js';

/**
 * Shown instead of the current view while the in-browser cluster is starting or replaying the user's actions,
 * and after it has failed.
 */
export default function Startup() {
  const phase = getCluster().phase.value;
  if (phase.type === 'failed')
    return (
      <>
        <h1>This cluster cannot be shown</h1>
        <p class="callout callout-bad" role="alert">
          {phase.message}
        </p>
        <button type="button" class="button button-primary" onClick={() => getCluster().startOver()}>
          Start a new cluster
        </button>
      </>
    );
  if (phase.type === 'replaying')
    return (
      <>
        <h1>Going to {stopwatchText(phase.totalMs)}</h1>
        <p>Replaying your actions up to that moment.</p>
        <progress class="startup-progress" value={phase.doneMs} max={phase.totalMs} aria-label="Replay" />
        <button type="button" class="button" onClick={() => showErrorOnFailure(getCluster().stopReplay())}>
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
