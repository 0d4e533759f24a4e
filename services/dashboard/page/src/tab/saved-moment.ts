import { route } from '../router.js';
import type { Beginning } from './protocol.js';

/**
 * sessionStorage belongs to one tab, and survives a reload. The key includes the path, because one origin may
 * serve several sites.
 */
const storageKey = `kubelab-moment:${location.pathname}`;
let isLeaving = false;

/** Chooses the initial state: that of a link, else the one saved before a reload, else a new cluster. */
export function chooseBeginning(): Beginning {
  const { query } = route.peek();
  const moment = query.get('moment');
  if (moment !== null) return { moment, paused: true, speed: 1 };
  const seed = query.get('seed') ?? '';
  if (/^\d{1,9}$/.test(seed)) return { seed: Number(seed) };
  const saved = unlessRefused(() => sessionStorage.getItem(storageKey));
  return typeof saved === 'string' ? JSON.parse(saved) : newCluster();
}

export function newCluster(): Beginning {
  return { seed: Math.floor(Math.random() * 1e6) };
}

/** Saves the state for a reload. Returns false if the browser denies access to sessionStorage. */
export function save(beginning: Beginning): boolean {
  if (isLeaving) return true;
  const store = () => {
    sessionStorage.setItem(storageKey, JSON.stringify(beginning));
    return true;
  };
  return unlessRefused(store) ?? false;
}

/** Loads the page again, so that no view remembers the previous cluster. */
export function restart(beginning: Beginning): void {
  const isSaved = save(beginning);
  isLeaving = true;
  history.replaceState(null, '', 'moment' in beginning ? urlOf(isSaved ? undefined : beginning.moment) : '#');
  location.reload();
}

/** Returns the address of the current view, with this moment or with none. */
export function urlOf(moment: string | undefined): string {
  const { path, query } = route.peek();
  const others = new URLSearchParams([...query].filter(([name]) => name !== 'moment' && name !== 'seed'));
  const text = [others.toString(), moment === undefined ? '' : `moment=${moment}`].filter(Boolean).join('&');
  return new URL(`#${path}${text === '' ? '' : `?${text}`}`, location.href).href;
}

function unlessRefused<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}
