import { stopwatchText } from '../model/format.js';
import { ask } from '../tab/question.js';
import { deleteRun, otherRuns, type SavedRun } from '../tab/saved-runs.js';
import { getCluster, showErrorOnFailure } from './state.js';

function savedAtText({ savedAtMs }: SavedRun): string {
  return new Date(savedAtMs).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' });
}

async function askAndDelete(run: SavedRun): Promise<void> {
  const text = `The objects and files of the run of ${savedAtText(run)} will be lost.`;
  if (await ask({ title: 'Delete this run?', text, actionLabel: 'Delete the run' })) deleteRun(run);
}

/** The runs of closed and other tabs, which this browser has saved. */
export function SavedRuns() {
  if (otherRuns.value.length === 0) return null;
  return (
    <section class="saved-runs" aria-label="Saved runs">
      <h3>Saved in this browser</h3>
      <ul class="saved-run-list">
        {otherRuns.value.map((run) => (
          <li key={run.key}>
            <span>
              <code title={run.lastAction}>{run.lastAction}</code>
              <small class="muted">
                {savedAtText(run)}, after {stopwatchText(run.elapsedMs).slice(0, -4)}
              </small>
            </span>
            <button
              type="button"
              class="button button-primary"
              onClick={() => showErrorOnFailure(getCluster().resumeRun(run))}
            >
              Resume
            </button>
            <button type="button" class="button" onClick={() => showErrorOnFailure(askAndDelete(run))}>
              Delete
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
