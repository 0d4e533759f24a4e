import type { DnsFault } from '@kubelab/component';

/**
 * The address in deliberately wrong responses. Nothing listens there, and packets to it never leave the
 * machine.
 */
export const wrongAddress = '127.255.255.254';

export interface Disturbance {
  readonly delayMs: number;
  readonly answer: DnsFault['answer'];
}

/** Combines the faults that concern a name: delays add up, and the first wrong response counts. Pure. */
export function disturbanceOf(faults: readonly DnsFault[], name: string): Disturbance | undefined {
  const concerned = faults.filter(
    ({ names }) => names?.some((prefix) => name === prefix || name.startsWith(`${prefix}.`)) ?? true,
  );
  if (concerned.length === 0) return undefined;
  return {
    delayMs: concerned.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0),
    answer: concerned.find(({ answer }) => answer !== undefined)?.answer,
  };
}
