import { fileURLToPath } from 'node:url';
import type { World } from '@kubelab/world';
import { RuntimeError } from '../cri.js';

/** PATH for programs that run outside a container's root filesystem. */
export const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const toolTimeoutMs = 60_000;
const outputBytesMax = 64 * 1024;

/** Returns the path of a script in the kubelet's assets. `name` is a file name such as `network-up.sh`. */
export function scriptPath(name: string): string {
  return fileURLToPath(new URL(`../../../../assets/${name}`, import.meta.url));
}

/**
 * Runs a script of the kubelet's assets with /bin/sh, with `args` as $1, $2, ... Returns its output. Rejects
 * with RuntimeError, whose message begins with `errorPrefix` and contains the script's error output.
 */
export async function runScriptFile(
  world: World,
  name: string,
  args: readonly string[],
  errorPrefix: string,
  timeoutMs = toolTimeoutMs,
): Promise<string> {
  const { exitCode, stdout, stderr, timedOut } = await world.processes.run({
    command: '/bin/sh',
    args: [scriptPath(name), ...args],
    env: { PATH: systemPath, LC_ALL: 'C' },
    workingDirectory: '/',
    timeoutMs,
    outputBytesMax,
  });
  const decoder = new TextDecoder();
  if (exitCode === 0) return decoder.decode(stdout);
  const reason = decoder.decode(stderr).trim() || `exit code ${exitCode ?? 'none'}`;
  throw new RuntimeError(
    `${errorPrefix}: ${timedOut ? `timed out after ${timeoutMs / 1000} s: ` : ''}${reason}`,
  );
}
