import { spawn } from 'node:child_process';

const timeoutMs = 300_000;

export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Returns the time until a command prints the link to the dashboard. `docker compose up`
 * does that when all components are ready. Then the command is killed, which leaves the cluster running.
 */
export function secondsUntilDashboardLink({ program, args, cwd, env }: Command): Promise<number> {
  const startedAtMs = performance.now();
  const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  let elapsedSeconds: number | undefined;
  const onOutput = (chunk: Buffer) => {
    output += chunk;
    if (elapsedSeconds !== undefined || !output.includes('/login?token=')) return;
    elapsedSeconds = (performance.now() - startedAtMs) / 1000;
    killGroup();
  };
  // Kills the whole process group, because `docker` runs Compose as a child.
  const killGroup = () => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
  };
  const timeout = setTimeout(killGroup, timeoutMs);
  child.stdout.on('data', onOutput);
  child.stderr.on('data', onOutput);
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', () => {
      clearTimeout(timeout);
      if (elapsedSeconds !== undefined) resolve(elapsedSeconds);
      else reject(new Error(`'${program} ${args.join(' ')}' printed no link:\n${output.slice(-2_000)}`));
    });
  });
}
