import type { World } from '@kubelab/world';

const commandTimeoutMs = 20_000;
const outputBytesMax = 4 * 2 ** 20;
const errorLengthMax = 4_096;

/** Runs `nft` or a program of iproute2, and returns its output. Rejects with its stderr if it fails. */
export async function runNetworkCommand(
  world: World,
  command: string,
  args: readonly string[],
  input?: string,
): Promise<string> {
  const { exitCode, stdout, stderr } = await world.processes.run({
    command,
    args,
    env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' },
    workingDirectory: '/',
    ...(input === undefined ? {} : { stdin: new TextEncoder().encode(input) }),
    timeoutMs: commandTimeoutMs,
    outputBytesMax,
  });
  if (exitCode === 0) return new TextDecoder().decode(stdout);
  const message = new TextDecoder().decode(stderr).trim().slice(0, errorLengthMax);
  throw new Error(`${command}: ${message || `exit code ${exitCode}`}`);
}

/** Returns the output of `conntrack`. Ignores the exit code, which is 1 if there is no such entry. */
export async function runConntrack(
  world: World,
  args: readonly string[],
  limits: { readonly timeoutMs: number; readonly outputBytesMax: number },
): Promise<string> {
  const { stdout } = await world.processes.run({
    command: 'conntrack',
    args,
    env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin', LC_ALL: 'C' },
    workingDirectory: '/',
    ...limits,
  });
  return new TextDecoder().decode(stdout);
}
