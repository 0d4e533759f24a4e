// Decides which run this tab shows. Work is replaced only after a question.

import { guardUnload } from '../ui/unload-guard.js';
import { showErrorOnFailure } from '../workbench/state.js';
import { clearRequestedRun, requestedRun } from './address.js';
import type { RunChoices } from './browser-cluster.js';
import type { InitialState } from './protocol.js';
import { ask } from './question.js';
import type { SavedRun } from './saved-runs.js';
import { adoptRun, currentWork, deleteRun, isWorkUnsaved, leaveRun, otherRuns } from './saved-runs.js';

interface Runner {
  /** Shows this run instead of the current one. */
  begin(initialState: InitialState): void;
  /** Rejects if the moment of a link cannot be replayed. */
  checkLink(moment: string): Promise<void>;
}

const randomRun = (): InitialState => ({ seed: Math.floor(Math.random() * 1e6) });
const stateOf = ({ moment, paused, speed }: SavedRun): InitialState => ({ moment, paused, speed });

/**
 * Begins `tabRun`, which this tab had before a reload, or the run that the address requests, or a new one.
 * Begins nothing if the user first has to choose between saved runs and a new one.
 */
export function chooseRuns(runner: Runner, tabRun: SavedRun | undefined): RunChoices {
  const resume = (run: SavedRun) => runner.begin(stateOf(adoptRun(run)));
  const beginOther = (initialState: InitialState) => {
    leaveRun();
    runner.begin(initialState);
  };
  const openRequestedRun = async () => {
    const request = requestedRun();
    if (request === undefined) return;
    let isAccepted = false;
    try {
      if ('moment' in request) await runner.checkLink(request.moment);
      isAccepted = await ('moment' in request
        ? mayReplaceRun('Open the link')
        : mayReplaceRun(`Use the seed ${request.seed}`));
    } finally {
      if (isAccepted) beginOther(request);
      else clearRequestedRun();
    }
  };
  const request = requestedRun();
  if (tabRun !== undefined) {
    resume(tabRun);
    showErrorOnFailure(openRequestedRun());
  } else if (request !== undefined || otherRuns.peek().length === 0) beginOther(request ?? randomRun());
  addEventListener('hashchange', () => showErrorOnFailure(openRequestedRun()));
  guardUnload(() => isWorkUnsaved.peek());
  return {
    startNewRun: async () => {
      if (await mayReplaceRun('Start a new cluster')) beginOther(randomRun());
    },
    resumeRun: async (run) => {
      if (run.key === currentWork.peek()?.key || (await mayReplaceRun('Resume the saved run'))) resume(run);
    },
    startOver: () => {
      const work = currentWork.peek();
      beginOther(randomRun());
      if (work !== undefined) deleteRun(work);
    },
  };
}

async function mayReplaceRun(actionLabel: string): Promise<boolean> {
  if (currentWork.peek() === undefined) return true;
  const text = isWorkUnsaved.peek()
    ? 'Your run could not be saved in this browser, so its objects and files will be lost. To keep them, cancel and copy a link.'
    : 'Your run stays saved in this browser. You can resume it from “Start over”, or in a new tab.';
  return ask({ title: 'Replace the run in this tab?', text, actionLabel });
}
