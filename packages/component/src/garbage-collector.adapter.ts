import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options?: { readonly type: 'minor' }) => void;

let gc: Collect | undefined;

/** Collects the young generation (minor) or the whole heap (major). */
export function collectGarbage(type: 'minor' | 'major'): void {
  gc ??= exposeGc();
  if (type === 'minor') gc({ type });
  else gc();
}

/** Collects the whole heap, and moves all its objects together. That takes longer the more there are. */
export function compactHeap(): void {
  withFlag('compact-on-every-full-gc', () => collectGarbage('major'));
}

/** Obtains V8's gc(), because Node.js has no other way to request a collection. */
function exposeGc(): Collect {
  return withFlag('expose-gc', () => runInNewContext('gc'));
}

/**
 * Sets a V8 flag temporarily. If it stayed set, V8 would reject the code cache, which was built without it
 * (scripts/load-program.cjs).
 */
function withFlag<T>(name: string, work: () => T): T {
  setFlagsFromString(`--${name}`);
  try {
    return work();
  } finally {
    setFlagsFromString(`--no-${name}`);
  }
}
