import { spawn } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lab } from './lab.js';

export interface Said {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

/** Starts kubectl with the lab's cluster, namespace and a discovery cache of its own. */
export function startKubectl(lab: Lab, args: readonly string[]) {
  const cache = join(tmpdir(), lab.id);
  const env = { ...process.env, KUBECONFIG: lab.connection.kubeconfig };
  const child = spawn('kubectl', ['--cache-dir', cache, '--namespace', lab.id, ...args], { env });
  lab.later(async () => {
    child.kill();
    await rm(cache, { recursive: true, force: true });
  });
  return child;
}

/** Runs kubectl to its end. A manifest can be given as an object or as text (`-f -`). */
export async function kubectl(lab: Lab, args: readonly string[], input: object | string = ''): Promise<Said> {
  const child = startKubectl(lab, args);
  const output = { out: '', error: '' };
  child.stdout.setEncoding('utf8').on('data', (text) => {
    output.out += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text) => {
    output.error += text;
  });
  child.stdin.end(typeof input === 'string' ? input : JSON.stringify(input));
  const code = await new Promise<number>((done, failed) => {
    child.on('error', failed);
    child.on('close', (exit) => done(exit ?? -1));
  });
  return { code, ...output };
}

/** Runs kubectl and returns its output. Throws if it fails. */
export async function kubectlOutput(
  lab: Lab,
  args: readonly string[],
  input?: object | string,
): Promise<string> {
  const { code, out, error } = await kubectl(lab, args, input);
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')} ended with ${code}: ${error.slice(0, 300)}`);
  return out;
}
