import type { DnsFault } from '@kubelab/component';

/**
 * The address in deliberately wrong responses. Nothing listens there, and packets to it never leave the
 * machine.
 */
export const wrongAddress = '127.255.255.254';

export interface FaultEffect {
  readonly delayMs: number;
  /** The faulty response to send, such as SERVFAIL, or undefined to respond normally. */
  readonly answer: DnsFault['answer'];
}

/**
 * Combines the injected DNS faults that match a query name. Delays add up, and the first fault that overrides
 * the response wins.
 */
export function combineFaults(faults: readonly DnsFault[], name: string): FaultEffect | undefined {
  const matchingFaults = faults.filter(
    ({ names }) => names?.some((prefix) => name === prefix || name.startsWith(`${prefix}.`)) ?? true,
  );
  if (matchingFaults.length === 0) return undefined;
  return {
    delayMs: matchingFaults.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0),
    answer: matchingFaults.find(({ answer }) => answer !== undefined)?.answer,
  };
}
