// Drives the test client in peer-main.ts, which reports how its TCP connections behave during a fault.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { ConnectionOutcomes, ContractRow, Outcome } from './table.js';

/** The arguments with which Node.js runs peer-main.ts. */
export const peerArgs = [
  '--input-type=module',
  '--eval',
  readFileSync(new URL('./peer-main.js', import.meta.url), 'utf8'),
];

/** Starts a command that prints lines of JSON. */
export function startPeer([command = '', ...args]: readonly string[]) {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const readLine = async () => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`${command} exited without an answer`);
    return JSON.parse(value);
  };
  return { child, readLine };
}

interface Experiment {
  /** The command line that starts peer-main.ts as the client. */
  readonly clientCommand: readonly string[];
  inject(): Promise<unknown>;
  heal(): Promise<unknown>;
}

/**
 * Starts the client, injects and heals the fault, and returns the client's observations for each server
 * address.
 */
export async function observeFault(
  { expectedOutcomes }: ContractRow,
  { clientCommand, inject, heal }: Experiment,
): Promise<ConnectionOutcomes[]> {
  const { child, readLine } = startPeer(clientCommand);
  try {
    await readLine();
    await inject();
    child.stdin.write('injected\n');
    const views: ConnectionOutcomes[] = await readLine().finally(heal);
    child.stdin.write('healed\n');
    const healedOutcomes: Outcome[] = await readLine();
    // `busy` is the state of a connection that keeps sending data. `healed` is its state after the fault, if
    // it was still open.
    return views.map((view, index) => ({
      ...view,
      // Linux closes the socket of a killed process with a reset if it happens to have unread data.
      ...(expectedOutcomes.busy === 'closed' && view.busy === 'reset' ? { busy: 'closed' } : {}),
      ...(view.busy === 'hangs' || view.busy === 'works' ? { healed: healedOutcomes[index] } : {}),
    }));
  } finally {
    child.kill();
  }
}
