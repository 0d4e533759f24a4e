// Runs kubectl for a conformance check. `lab` is the check's fixture, and `lab.id` is the name of its
// namespace.

import { spawn } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CommandResult, run } from '@kubelab/e2e/run';
import type { Lab } from './lab.js';

/**
 * Returns flags that select the check's namespace and a separate discovery cache. The cache is removed when
 * the check finishes.
 */
function prepareFlags(lab: Lab): string[] {
  const cacheFolder = join(tmpdir(), lab.id);
  lab.onTeardown(() => rm(cacheFolder, { recursive: true, force: true }));
  return ['--cache-dir', cacheFolder, '--namespace', lab.id];
}

/** Starts kubectl, and kills it when the check finishes. */
export function startKubectl(lab: Lab, args: readonly string[]) {
  const env = { ...process.env, KUBECONFIG: lab.connection.kubeconfig };
  const child = spawn('kubectl', [...prepareFlags(lab), ...args], { env });
  lab.onTeardown(async () => child.kill());
  return child;
}

/** Runs kubectl for up to a minute. A manifest can be given as an object or as text (`-f -`). */
export function kubectl(
  lab: Lab,
  args: readonly string[],
  input: object | string = '',
): Promise<CommandResult> {
  return run('kubectl', [...prepareFlags(lab), ...args], {
    env: { KUBECONFIG: lab.connection.kubeconfig },
    input: typeof input === 'string' ? input : JSON.stringify(input),
  });
}

/** Runs kubectl and returns its output. Throws if it fails. */
export async function kubectlOutput(
  lab: Lab,
  args: readonly string[],
  input?: object | string,
): Promise<string> {
  const { code, stdout, stderr } = await kubectl(lab, args, input);
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')} ended with ${code}: ${stderr.slice(0, 300)}`);
  return stdout;
}
