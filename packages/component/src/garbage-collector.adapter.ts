import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options?: { readonly type: 'minor' }) => void;

let gc: Collect | undefined;

/** Collects the young generation (minor) or the whole heap (major). */
export function collectGarbage(type: 'minor' | 'major'): void {
  gc ??= exposed();
  if (type === 'minor') gc({ type });
  else gc();
}

/**
 * Node.js has no other way to request a collection. The flag must not stay set, because V8 would then refuse
 * all compiled code that was made without it (scripts/load-program.cjs).
 */
function exposed(): Collect {
  setFlagsFromString('--expose-gc');
  const collect: Collect = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  return collect;
}
