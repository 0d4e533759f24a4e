import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Values by the title of their row. Lower is always better. */
export type Metrics = Map<string, number>;

/** Asynchronous, because this process serves the registry meanwhile. */
export async function run(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  // Each start of Node.js would read the extra certificates.
  const options = { env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined, ...env } };
  return (await promisify(execFile)(command, args, options)).stdout;
}

export function kubelab(checkout: string, args: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> {
  return run(process.execPath, [join(checkout, 'dist/kubelab.mjs'), ...args], env);
}

export async function measureSeconds(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1_000;
}
