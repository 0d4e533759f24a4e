// Helpers that the image benchmarks use to run and time commands.

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Measured values, keyed by the row title in the report. Lower is always better. */
export type Metrics = Map<string, number>;

/**
 * Runs a command and returns its stdout. It must not block, because this process also serves the mock
 * registry that the command may pull from.
 */
export async function runCommand(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  // Unsets NODE_EXTRA_CA_CERTS, because loading those certificates slows down every Node.js process start.
  const options = { env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined, ...env } };
  return (await promisify(execFile)(command, args, options)).stdout;
}

export function runKubelab(
  checkout: string,
  args: readonly string[],
  env?: NodeJS.ProcessEnv,
): Promise<string> {
  return runCommand(process.execPath, [join(checkout, 'dist/kubelab.mjs'), ...args], env);
}

export async function measureSeconds(work: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await work();
  return (performance.now() - startedAtMs) / 1_000;
}
