import { signal } from '@preact/signals';
import { setClusterClock } from '../cluster-clock.js';
import { spareWorkerTimes } from '../model/spare-worker-times.js';
import { replaceTransport } from '../transport.js';
import { buildShareUrl, clearRequestedRun } from './address.js';
import { announceRewind, type BrowserCluster, browserCluster, type RunChoices } from './browser-cluster.js';
import { workersOutliveReloads } from './cluster-worker.js';
import type {
  FromWorker,
  InitialState,
  Phase,
  RecordedUserAction,
  TimeState,
  WebsiteAssets,
} from './protocol.js';
import { chooseRuns } from './run-choice.js';
import { readTabRun, saveHandover, saveRun, takeHandover } from './saved-runs.js';
import { Transcript } from './transcript.js';
import { WorkerTransport } from './worker-transport.js';
import { Workers } from './workers.js';

const phase = signal<Phase>({ type: 'choosing' });
const time = signal<TimeState>({ startMs: 0, elapsedMs: 0, readyAtMs: 0, paused: true, speed: 1, hash: '' });
const inputs = signal<readonly RecordedUserAction[]>([]);
let transcript = new Transcript();
/** Sends the requests that guides have made while the user was choosing a run. */
const heldMessages: (() => void)[] = [];

/**
 * Starts the in-browser cluster in a Web Worker, and resolves when the cluster is ready. `buildHash` is the
 * hash in the names of the static website's asset files.
 */
export function startBrowserCluster(buildHash: string): Promise<void> {
  const tabRun = readTabRun();
  // After a page reload, `handover` names the running workers to reconnect to.
  const handover = takeHandover();
  // A `WebsiteAssets` contains the labs, exercises and manifests that the worker needs before it can start.
  const sitePromise = loadSite(buildHash);
  const whenSiteLoaded = (send: (loadedSite: WebsiteAssets) => void) =>
    void sitePromise.then(send, (error: unknown) =>
      markFailed(`The labs could not be loaded: ${String(error)}. Reload the page.`),
    );
  const transport = new WorkerTransport((message) =>
    whenChosen(() => whenSiteLoaded(() => workers.active.post(message))),
  );
  const listener = (message: FromWorker) => {
    handleWorkerMessage(transport, message);
    if (message.type !== 'time' || phase.peek().type !== 'ready') return;
    // Keep spare workers paused at likely rewind targets, so that a rewind is fast.
    // A `moment` is a string that encodes the run so far, so that another worker can replay it.
    const spareTimesMs = spareWorkerTimes(inputs.peek(), message.time.elapsedMs);
    whenSiteLoaded((loadedSite) => workers.positionSpares(loadedSite, message.moment, spareTimesMs));
  };
  const workers: Workers = new Workers(`assets/worker-${buildHash}.js`, listener, tabRun && handover);
  // Errors are ignored: the call fails only if the cluster has failed or is rewound, and `phase` reports
  // both.
  const reportVisibility = () =>
    void Promise.allSettled([transport.remoteMethod('setHidden')(document.hidden)]);
  const startCluster = (initialState: InitialState) =>
    whenSiteLoaded((loadedSite) =>
      workers.active.post({ type: 'begin', site: loadedSite, beginning: initialState }),
    );
  const rewind = async (toMs: number) => {
    const moment = await transport.remoteMethod('moment')(toMs);
    workers.rewind(toMs);
    startCluster({ moment, paused: true, speed: time.peek().speed });
    resetPage(transport, { type: 'replaying', doneMs: 0, totalMs: toMs });
    reportVisibility();
  };
  const begin = (initialState: InitialState) => {
    const isFirstRun = phase.peek().type === 'choosing';
    if (!isFirstRun) workers.restart();
    startCluster(initialState);
    if (isFirstRun) phase.value = { type: 'starting' };
    else resetPage(transport, { type: 'starting' });
    for (const send of heldMessages.splice(0)) send();
    reportVisibility();
  };
  // Without a working cluster, a damaged link is reported when it is opened.
  const checkLink = async (moment: string) => {
    if (!['choosing', 'failed'].includes(phase.peek().type))
      await transport.remoteMethod('checkLink')(moment);
  };
  replaceTransport(transport);
  browserCluster.value = createClusterHandle(transport, rewind, chooseRuns({ begin, checkLink }, tabRun));
  document.addEventListener('visibilitychange', reportVisibility);
  if (workersOutliveReloads) keepWorkersAcrossReload(workers);
  return whenReady();
}

function keepWorkersAcrossReload(workers: Workers): void {
  addEventListener('pagehide', () => {
    // Workers that have failed or do not respond are not handed over.
    if (phase.peek().type === 'ready') saveHandover(workers.createHandover());
  });
  // The workers may have exited while this page was in the back/forward cache.
  addEventListener('pageshow', ({ persisted }) => persisted && location.reload());
}

function resetPage(transport: WorkerTransport, nextPhase: Phase): void {
  phase.value = nextPhase;
  inputs.value = [];
  transcript = new Transcript();
  transport.failAll();
  announceRewind();
}

async function loadSite(buildHash: string): Promise<WebsiteAssets> {
  const response = await fetch(`assets/site-${buildHash}.json`);
  if (!response.ok) throw new Error(`the server responded with ${response.status}`);
  return response.json();
}

/** A worker serves only the messages that come after the beginning of its run. */
function whenChosen(send: () => void): void {
  if (phase.peek().type === 'choosing') heldMessages.push(send);
  else send();
}

function whenReady(): Promise<void> {
  return new Promise((resolve) => phase.subscribe(({ type }) => type === 'ready' && resolve()));
}

function markFailed(message: string): void {
  phase.value = { type: 'failed', message };
}

function handleWorkerMessage(transport: WorkerTransport, message: FromWorker): void {
  switch (message.type) {
    case 'reply':
      transport.receive(message.id, message.reply);
      break;
    case 'phase':
      phase.value = message.phase;
      if (message.phase.type === 'ready') clearRequestedRun();
      break;
    case 'time': {
      const { startMs, elapsedMs, paused, speed } = message.time;
      setClusterClock({ nowMs: startMs + elapsedMs, speed: message.rate });
      time.value = message.time;
      const { moment, lastAction } = message;
      saveRun({
        moment,
        paused,
        speed,
        elapsedMs,
        hasInputs: lastAction !== undefined,
        lastAction: lastAction ?? '',
      });
      break;
    }
    case 'input':
      inputs.value = [...inputs.value, message.mark];
      break;
    case 'shell':
      transcript.add(message.event);
  }
}

function createClusterHandle(
  transport: WorkerTransport,
  rewind: BrowserCluster['rewind'],
  choices: RunChoices,
): BrowserCluster {
  return {
    ...choices,
    phase,
    time,
    inputs,
    pause: transport.remoteMethod('pause'),
    resume: transport.remoteMethod('resume'),
    setSpeed: transport.remoteMethod('setSpeed'),
    step: transport.remoteMethod('step'),
    pending: transport.remoteMethod('pending'),
    drop: transport.remoteMethod('drop'),
    stopReplay: transport.remoteMethod('stopReplay'),
    run: transport.remoteMethod('run'),
    interrupt: transport.remoteMethod('interrupt'),
    type: transport.remoteMethod('type'),
    finishEdit: transport.remoteMethod('finishEdit'),
    complete: transport.remoteMethod('complete'),
    files: transport.remoteMethod('files'),
    saveFile: transport.remoteMethod('saveFile'),
    openStreams: transport.remoteMethod('openStreams'),
    followShell: (listener) => transcript.subscribe(listener),
    createShareLink: async () => {
      const { moment, secretInputs } = await transport.remoteMethod('momentToShare')();
      return { url: buildShareUrl(moment), secretInputs };
    },
    rewind,
  };
}
