import { useEffect } from 'preact/hooks';
import './chaos.css';
import { Notice } from '../../ui/notice.js';
import { lacksComponent } from '../live.js';
import { activeFaults, chaosError, heal, subscribeToChaos } from './chaos.js';
import { chaosMessage } from './chaos-message.js';
import { FaultForm } from './fault-form.js';
import { FaultLists } from './fault-lists.js';
import { OpenIncidents } from './open-incidents.js';
import { VerdictPanel } from './verdict-panel.js';

/**
 * The view for injecting and healing faults through the chaos service (chaos-0). It also shows the verdict:
 * the results of correctness checks that run during the faults.
 */
export default function ChaosView() {
  useEffect(() => subscribeToChaos(), []);
  return (
    <>
      <header class="view-head">
        <h1>Chaos</h1>
        <span class="spacer" />
        <p class="muted chaos-message" role="status" aria-live="polite">
          {chaosMessage.value}
        </p>
        <button
          type="button"
          class="button"
          disabled={activeFaults.value.length === 0}
          onClick={() => void heal()}
        >
          Heal everything
        </button>
      </header>
      {chaosError.value === '' ? null : (
        <Notice
          tone="warn"
          title={lacksComponent('chaos') ? 'Faults need chaos-0' : 'chaos-0 is not responding'}
        >
          {chaosError.value}
        </Notice>
      )}
      <div class="chaos">
        <div class="chaos-column">
          <FaultForm />
          <FaultLists />
        </div>
        <div class="chaos-column">
          {lacksComponent('history') ? null : <OpenIncidents />}
          <VerdictPanel />
          <p class="card card-body">
            The <a href="#/labs">labs</a> inject faults for you, and explain what follows.
          </p>
        </div>
      </div>
    </>
  );
}
