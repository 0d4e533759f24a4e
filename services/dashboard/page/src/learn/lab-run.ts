import { type Grantor, grantTemporarily, type LabSummary, type ScenarioEvent } from '@kubelab/chaos';
import { computed, signal } from '@preact/signals';
import { call, follow, request } from '../api.js';
import { onRewind, tab } from '../tab/tab.js';
import { storedList } from '../ui/stored.js';
import { announcedLab } from './lab-notice.js';
import { requestErrorMessage } from './material.js';
import { type LabRun, slidesOf, withEvent } from './model/lab-slides.js';
import { markCompleted } from './progress.js';

/**
 * The lab that runs, or has run. Kept while the dashboard is open, because a lab continues in other views.
 */
export const labRun = signal<LabRun | undefined>(undefined);
export const runningLab = computed(() =>
  labRun.value?.result === undefined ? labRun.value?.lab : undefined,
);
runningLab.subscribe((lab) => {
  announcedLab.value = lab && { name: lab.name, title: lab.title, stop: stopLab };
});
/** The index of the slide that is shown. */
export const labPage = signal(0);

const storedPage = storedList(sessionStorage, 'kubelab-lab-page');
/** The slide to return to, while a rejoined lab repeats its events. */
let resumedPage = 0;
labPage.subscribe((page) => {
  if (labRun.value !== undefined) storedPage.value = [String(page)];
});

let endStream = () => {};

const grantor: Grantor = {
  call: (method, head) => call('chaos-0', method, head),
  patch: ({ path, ...options }) => request(path, { method: 'PATCH', ...options }),
};

function updateRun(next: (run: LabRun) => LabRun): void {
  if (labRun.value !== undefined) labRun.value = next(labRun.value);
}

function fail(error: string): void {
  updateRun((run) => (run.result === undefined ? { ...run, result: 'failed', error } : run));
}

function abandon(error: unknown): void {
  fail(requestErrorMessage(error));
  endStream();
}

export function startLab(lab: LabSummary, { stepwise }: { readonly stepwise: boolean }): void {
  stopLab();
  labRun.value = { lab, steps: new Map(), lessons: [] };
  let isStopped = false;
  const close = follow<ScenarioEvent>(
    'chaos-0',
    'scenario.run',
    { lab: lab.name, step: stepwise },
    {
      message: (event) => {
        if (isStopped) return;
        updateRun((run) => withEvent(run, event));
        if ('loan' in event && event.loan !== undefined)
          grantTemporarily(grantor, event.loan).catch((error: unknown) => isStopped || abandon(error));
        if ('lesson' in event && labRun.value?.lessons.length === 1) labPage.value = 1;
        if (resumedPage > 0) restorePage();
        if (labRun.value?.result === 'passed') markCompleted('lab', lab.name);
      },
      closed: (error) => {
        const isRewound = tab.value?.phase.value.type === 'replaying';
        if (!isStopped && !isRewound) fail(error ?? 'The lab stopped without a result.');
      },
    },
  );
  endStream = () => {
    isStopped = true;
    close();
  };
}

/** chaos-0 ends a lab and heals its faults when its stream closes. */
export function stopLab(): void {
  endStream();
  labRun.value = undefined;
  labPage.value = 0;
  resumedPage = 0;
}

/** Continues after the question at which the lab waits. */
export async function proceed(expected: string): Promise<void> {
  updateRun((run) => ({
    ...run,
    lessons: run.lessons.map((reached) =>
      reached === run.lessons.at(-1) ? { expected, ...reached } : reached,
    ),
  }));
  labPage.value += 1;
  resumedPage = 0;
  try {
    await call('chaos-0', 'scenario.proceed');
  } catch (error) {
    abandon(error);
  }
}

/** Shows a lab that the cluster of a tab ran before a reload. Its stream repeats all events so far. */
export async function rejoinLab(name: string, options: { readonly stepwise: boolean }): Promise<void> {
  const { labs } = await call<{ labs: LabSummary[] }>('chaos-0', 'lab.list');
  const lab = labs.find((candidate) => candidate.name === name);
  if (lab === undefined) return;
  const page = Number(storedPage.value[0]);
  startLab(lab, options);
  resumedPage = page;
}

function restorePage(): void {
  if (labRun.value !== undefined) labPage.value = Math.min(resumedPage, slidesOf(labRun.value).length - 1);
  if (labPage.value === resumedPage) resumedPage = 0;
}

// The slide stays during a rewind. Afterwards the lab is rejoined, unless it did not run at that time.
onRewind(async () => {
  const streams = await tab.value?.openStreams();
  if (!streams?.some(({ method }) => method === 'scenario.run')) stopLab();
});
