// Keeps the runs of the in-browser cluster in the browser's storage.
//
// The tab's storage has the current run, for a reload. The origin's storage has each run with inputs, so that
// it can be resumed after its tab was closed. Only the user deletes such a run. The browser's quota is the
// limit: beyond it, the current run is reported as unsaved.
//
// A page writes only to a key that it has created, so tabs never overwrite each other. To continue a run, a
// page moves it to a new key. If another open tab has that run, it saves it again, and each has its own copy.

import { propertiesOf } from '@kubelab/world/helpers';
import { computed, signal } from '@preact/signals';
import { originStorage, tabStorage } from '../ui/storage.js';
import type { Handover } from './workers.js';

interface RunState {
  /** Encodes the run up to a point in time, as in a link. */
  readonly moment: string;
  readonly paused: boolean;
  readonly speed: number;
  readonly hasInputs: boolean;
  readonly elapsedMs: number;
  /** The label of the last input, by which the user recognizes the run. */
  readonly lastAction: string;
}

export interface SavedRun extends RunState {
  /** The run's key in the origin's storage. */
  readonly key: string;
  readonly savedAtMs: number;
}

/** The keys include the path, because one origin may serve several sites. */
const tabRunKey = `kubelab-moment:${location.pathname}`;
const handoverKey = `kubelab-workers:${location.pathname}`;
const runKeyPrefix = `kubelab-run:${location.pathname}:`;

let ownKey = createRunKey();
const currentRun = signal<SavedRun | undefined>(undefined);
const isStored = signal(true);
/** Counts the changes to other runs than the current one. */
const changeCount = signal(0);

/** This tab's run, if the user has done anything in it. */
export const currentWork = computed(() => (currentRun.value?.hasInputs ? currentRun.value : undefined));
/** Whether closing the tab would lose work, because the browser's storage is full or blocked. */
export const isWorkUnsaved = computed(() => currentWork.value !== undefined && !isStored.value);

/** The saved runs other than this tab's. The most recently opened run is first. */
export const otherRuns = computed(() => {
  void changeCount.value;
  const keys = originStorage.keys().filter((key) => key.startsWith(runKeyPrefix) && key !== ownKey);
  return keys
    .sort()
    .reverse()
    .flatMap((key) => parseRun(originStorage.readJson(key)) ?? []);
});

originStorage.onChange((key) => {
  const run = currentWork.peek();
  if (run !== undefined && (key === ownKey || key === null)) saveRun(run);
  changeCount.value += 1;
});

/** All keys have the same length, so moving a run needs no further space. */
function createRunKey(): string {
  return `${runKeyPrefix}${Date.now()}-${Math.random().toFixed(8).slice(2)}`;
}

/** Earlier releases stored only the moment, the pause and the speed. Such a run is assumed to have inputs. */
function parseRun(value: unknown): SavedRun | undefined {
  const { moment, paused, speed, hasInputs, elapsedMs, lastAction, key, savedAtMs } = propertiesOf(value);
  if (typeof moment !== 'string') return undefined;
  return {
    moment,
    paused: paused === true,
    speed: Number(speed ?? 1),
    hasInputs: hasInputs !== false,
    elapsedMs: Number(elapsedMs ?? 0),
    lastAction: String(lastAction ?? ''),
    key: String(key ?? ownKey),
    savedAtMs: Number(savedAtMs ?? 0),
  };
}

/** Returns the run that this tab had before a reload. */
export function readTabRun(): SavedRun | undefined {
  const tabRun = parseRun(tabStorage.readJson(tabRunKey));
  return tabRun && newestStateOf(tabRun);
}

/** Another tab may have continued the run, if this tab is its duplicate. */
function newestStateOf(run: SavedRun): SavedRun {
  const storedRun = parseRun(originStorage.readJson(run.key));
  return storedRun !== undefined && storedRun.savedAtMs > run.savedAtMs ? storedRun : run;
}

export function saveRun(state: RunState): void {
  const run = { ...state, key: ownKey, savedAtMs: Date.now() };
  const json = JSON.stringify(run);
  tabStorage.write(tabRunKey, json);
  if (run.hasInputs) isStored.value = originStorage.write(ownKey, json);
  else if (currentWork.peek() !== undefined) originStorage.remove(ownKey);
  currentRun.value = run;
}

/** Makes `run` this tab's run, and returns its newest state. The previous run stays saved. */
export function adoptRun(run: SavedRun): SavedRun {
  const newestRun = newestStateOf(run);
  const olderJson = originStorage.read(run.key);
  leaveRun();
  originStorage.remove(run.key);
  saveRun(newestRun);
  // If the run has outgrown the storage, keep the state that was saved before.
  if (isWorkUnsaved.peek() && olderJson !== undefined)
    originStorage.write(ownKey, olderJson.replace(run.key, ownKey));
  return newestRun;
}

/** Separates this tab from its run, which stays saved. */
export function leaveRun(): void {
  tabStorage.remove(tabRunKey);
  ownKey = createRunKey();
  currentRun.value = undefined;
  changeCount.value += 1;
}

export function deleteRun({ key }: SavedRun): void {
  originStorage.remove(key);
  // The current run may fit now.
  const work = currentWork.peek();
  if (work !== undefined) saveRun(work);
  changeCount.value += 1;
}

export function saveHandover(handover: Handover): void {
  tabStorage.write(handoverKey, JSON.stringify(handover));
}

/**
 * Returns the Web Workers that have outlived a reload. The record is removed, because a duplicated tab must
 * not connect to this tab's workers.
 */
export function takeHandover(): Handover | undefined {
  const handover = tabStorage.readJson(handoverKey);
  tabStorage.remove(handoverKey);
  return handover as Handover | undefined;
}
