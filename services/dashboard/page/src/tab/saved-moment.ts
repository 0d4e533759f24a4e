// Saves and restores the in-browser cluster across page reloads. A "moment" is a string that encodes a run up
// to a point in time. A "handover" lists the Web Workers to which the reloaded page reconnects.

import { route } from '../router.js';
import type { InitialState } from './protocol.js';
import type { Handover } from './workers.js';

/**
 * sessionStorage belongs to one tab, and survives a reload. The key includes the path, because one origin may
 * serve several builds of the dashboard.
 */
const storageKey = `kubelab-moment:${location.pathname}`;
const handoverKey = `kubelab-workers:${location.pathname}`;
let isStartingOver = false;

/**
 * Chooses the initial state: the moment or seed in the URL, else the state saved before a reload, else a new
 * cluster.
 */
export function chooseInitialState(): {
  readonly initialState: InitialState;
  readonly handover?: Handover | undefined;
} {
  const handover = readStored<Handover>(handoverKey);
  // Remove the handover record now. A duplicated tab copies sessionStorage, and must not connect to this
  // tab's workers.
  ignoreStorageErrors(() => sessionStorage.removeItem(handoverKey));
  const { query } = route.peek();
  const moment = query.get('moment');
  if (moment !== null) return { initialState: { moment, paused: true, speed: 1 } };
  const seed = query.get('seed') ?? '';
  if (/^\d{1,9}$/.test(seed)) return { initialState: { seed: Number(seed) } };
  return { initialState: readStored<InitialState>(storageKey) ?? randomInitialState(), handover };
}

function randomInitialState(): InitialState {
  return { seed: Math.floor(Math.random() * 1e6) };
}

/** Saves the state for a reload. */
export function saveState(initialState: InitialState): void {
  writeStored(storageKey, initialState);
}

export function saveHandover(handover: Handover): void {
  writeStored(handoverKey, handover);
}

/** Loads the page again, with a new cluster. */
export function startOver(): void {
  saveState(randomInitialState());
  isStartingOver = true;
  history.replaceState(null, '', '#');
  location.reload();
}

function writeStored(key: string, value: object): void {
  if (!isStartingOver) ignoreStorageErrors(() => sessionStorage.setItem(key, JSON.stringify(value)));
}

function readStored<Value>(key: string): Value | undefined {
  const text = ignoreStorageErrors(() => sessionStorage.getItem(key));
  return typeof text === 'string' ? JSON.parse(text) : undefined;
}

/** Returns a shareable URL that opens the current view at the given moment. */
export function buildShareUrl(moment: string): string {
  const { path, query } = route.peek();
  const otherParameters = new URLSearchParams(
    [...query].filter(([name]) => name !== 'moment' && name !== 'seed'),
  );
  const queryString = [otherParameters.toString(), `moment=${moment}`].filter(Boolean).join('&');
  return new URL(`#${path}?${queryString}`, location.href).href;
}

function ignoreStorageErrors<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}
