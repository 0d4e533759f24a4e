import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../src/cluster.js';
import { mustRun, until } from '../src/run.js';

const logCharactersMax = 200_000;
const commandTimeoutMs = 180_000;
/** A clean environment, so that the host's Docker settings cannot direct commands to the host's engine. */
const env = { PATH: process.env.PATH, HOME: '/var/lib', DOCKER_HOST: 'unix:///run/docker.sock' };

/**
 * A simulated host for the Docker Swarm test: a set of Linux namespaces with a separate Docker engine (see
 * machine.sh).
 */
export class Machine {
  readonly number: number;
  readonly address: string;
  readonly #workDirectory: string;
  #process: ChildProcess | undefined;
  #bootCount = 0;
  #log = '';

  constructor(number: number, workDirectory: string) {
    this.number = number;
    this.address = `192.0.2.${number}`;
    this.#workDirectory = workDirectory;
  }

  /** The latest warnings and errors of the machine's Docker engine. */
  get dockerWarnings(): string[] {
    return this.#log.split('\n').filter((line) => !line.includes('level=info'));
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /**
   * Each boot gets a new name for its network interface, because Linux removes the previous boot's namespace
   * with a delay.
   */
  get #linkName(): string {
    return `m${this.number}-${this.#bootCount}`;
  }

  /** Resolves when the machine's Docker engine responds. */
  async boot(): Promise<void> {
    this.#bootCount += 1;
    const { KUBELAB_SWARM_DIRECTORY, KUBELAB_SWARM_CGROUP } = process.env;
    const args = [join(root, 'testing/e2e/swarm/machine.sh'), String(this.number), this.#linkName];
    const child = spawn('bash', args, {
      env: { KUBELAB_SWARM_DIRECTORY, KUBELAB_SWARM_CGROUP, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#process = child;
    let isListening = false;
    child.stderr.on('data', (chunk: Buffer) => {
      this.#log = `${this.#log}${chunk}`.slice(-logCharactersMax);
      isListening ||= chunk.includes('API listen on');
    });
    const hasExited = () => child.exitCode !== null;
    await until(`machine ${this.number} has booted`, async () => isListening || hasExited(), {
      timeoutMs: commandTimeoutMs,
    });
    if (!hasExited()) return;
    this.#process = undefined;
    throw new Error(`machine ${this.number} did not boot:\n${this.#log}`);
  }

  /** Simulates a power failure. The link goes down first, so that other machines see no connection close. */
  async kill(): Promise<void> {
    const child = this.#requireProcess();
    await mustRun('ip', ['link', 'delete', this.#linkName]);
    child.kill('SIGKILL');
    this.#process = undefined;
    await once(child, 'close');
  }

  /** Runs a program on the machine and returns its output. Rejects if it fails. */
  run(...command: readonly string[]): Promise<string> {
    const namespaceFolder = `/proc/${this.#requireProcess().pid}/ns`;
    if (readlinkSync(`${namespaceFolder}/mnt`) === readlinkSync('/proc/self/ns/mnt'))
      throw new Error(`machine ${this.number} has not booted`);
    const nsenterFlags = [
      `--mount=${namespaceFolder}/mnt`,
      `--net=${namespaceFolder}/net`,
      `--uts=${namespaceFolder}/uts`,
      `--pid=${namespaceFolder}/pid_for_children`,
    ];
    const envAssignments = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const cleanEnvCommand = [
      'env',
      '--ignore-environment',
      `--chdir=${this.#workDirectory}`,
      ...envAssignments,
    ];
    return mustRun('nsenter', [...nsenterFlags, ...cleanEnvCommand, ...command], {
      timeoutMs: commandTimeoutMs,
    });
  }

  /** Runs shell commands on the machine, and stops at the first failure. */
  runScript(commands: string): Promise<string> {
    return this.run('bash', '-e', '-o', 'pipefail', '-c', commands);
  }

  #requireProcess(): ChildProcess {
    if (this.#process === undefined) throw new Error(`machine ${this.number} is off`);
    return this.#process;
  }
}
