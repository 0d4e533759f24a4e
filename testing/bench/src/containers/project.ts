import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandSetting } from '../commands.js';
import { secondsUntilDashboardLink } from './start-times.js';

export const dataFolder = './.kubelab-bench';

/**
 * Builds, starts and stops a checkout's Docker Compose cluster for the benchmarks. Its names and ports do not
 * collide with a cluster that is running.
 */
export class BenchProject {
  readonly name = 'kubelab-bench';
  readonly #checkout: string;
  readonly image: string;
  readonly #env: NodeJS.ProcessEnv;

  /** `extraEnv` holds additional environment variables for Compose, such as BASE_IMAGE. */
  constructor(checkout: string, image: string, extraEnv: Readonly<Record<string, string>> = {}) {
    this.#checkout = checkout;
    this.image = image;
    this.#env = {
      ...process.env,
      COMPOSE_PROJECT_NAME: this.name,
      KUBELAB_IMAGE: image,
      KUBELAB_NET: '172.31.78',
      KUBELAB_PORT_PREFIX: '2',
      KUBELAB_DATA: dataFolder,
      ...extraEnv,
    };
  }

  /** Builds the image with nothing cached but the base image, and returns the time in seconds. */
  build(): number {
    return measureSeconds(() => this.compose('build', '--no-cache', 'set-up'));
  }

  imageBytes(): number {
    return Number(this.run('docker', 'image', 'inspect', '--format', '{{.Size}}', this.image));
  }

  /** Returns the seconds until the cluster is ready. */
  up(): Promise<number> {
    const [program, ...args] = composeCommand();
    return secondsUntilDashboardLink({ program, args: [...args, 'up'], cwd: this.#checkout, env: this.#env });
  }

  down(): void {
    this.compose('down', '--volumes', '--remove-orphans');
    rmSync(join(this.#checkout, dataFolder), { recursive: true, force: true });
  }

  /** Runs a program in the checkout, and returns its output. Throws if it fails. */
  run(program: string, ...args: readonly string[]): string {
    const result = this.tryRun(program, ...args);
    if (result.status === 0) return result.stdout.trim();
    const reason = result.error?.message ?? result.stderr.trim().split('\n').slice(-20).join('\n');
    throw new Error(`'${program} ${args.join(' ')}' failed: ${reason}`);
  }

  /** Like run(), for a program that may fail. */
  tryRun(program: string, ...args: readonly string[]): SpawnSyncReturns<string> {
    return spawnSync(program, args, {
      encoding: 'utf8',
      env: this.#env,
      cwd: this.#checkout,
      maxBuffer: 2 ** 28,
    });
  }

  commandSetting(): CommandSetting {
    return {
      checkout: this.#checkout,
      kubelab: ['./kubelab'],
      kubeconfig: `${dataFolder}/kubeconfig`,
      env: this.#env,
    };
  }

  compose(...args: readonly string[]): string {
    return this.run(...composeCommand(), ...args);
  }
}

/** Uses the program docker-compose if the plugin `docker compose` is not installed. */
function composeCommand(): [program: string, ...args: string[]] {
  return spawnSync('docker', ['compose', 'version']).status === 0
    ? ['docker', 'compose']
    : ['docker-compose'];
}

export function measureSeconds(work: () => unknown): number {
  const startedAtMs = performance.now();
  work();
  return (performance.now() - startedAtMs) / 1000;
}
