// The runs that an address can request: `#/raft?moment=...` replays a link, and `#/start?seed=7` starts a new
// cluster. The page never puts a run into the address bar itself, because a run contains the user's inputs.

import { route, setQuery } from '../router.js';
import type { InitialState } from './protocol.js';

export function requestedRun(): InitialState | undefined {
  const { query } = route.peek();
  const moment = query.get('moment');
  if (moment !== null) return { moment, paused: true, speed: 1 };
  const seed = query.get('seed') ?? '';
  return /^\d{1,9}$/.test(seed) ? { seed: Number(seed) } : undefined;
}

/** Removes the request from the address, so that a reload continues the user's run. */
export function clearRequestedRun(): void {
  if (requestedRun() !== undefined) setQuery({ moment: undefined, seed: undefined });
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
