import t from 'tap';

export { missingPrograms } from './missing-programs.js';

/**
 * If `reason` is given, marks the whole test file as skipped and exits. Call it before any test, in a file
 * that has its own process.
 */
export function skipFileIf(reason: string | undefined): void {
  if (reason === undefined) return;
  t.plan(0, `SKIP ${reason}`);
  process.exit(0);
}
