import '../ui/prose.css';
import './workbench.css';
import { stopwatchText } from '../model/format.js';
import { attempt, cluster } from './state.js';

/**
 * Takes the place of the view while the cluster starts, while it repeats earlier inputs, and after a failure.
 */
export default function Startup() {
  const phase = cluster().phase.value;
  if (phase.type === 'failed')
    return (
      <>
        <h1>This cluster cannot be shown</h1>
        <p class="callout callout-bad" role="alert">
          {phase.message}
        </p>
        <button type="button" class="button button-primary" onClick={() => cluster().startOver()}>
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
        <button type="button" class="button" onClick={() => attempt(cluster().stopReplay())}>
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
