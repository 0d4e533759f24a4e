// Controls the child process (runner-main.mjs) that runs tests during mutation testing. One process is reused
// for many mutants, because loading the modules takes longer than most tests.
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { cpuSecondsOf, sendSignal } from '../test-runner/process-tree.mjs';
import { testEnvironment } from '../test-runner/run-tests.mjs';

const checkEveryMs = 100;
const idleMsMax = 15_000;

export class Runner {
  isAlive = true;
  #child = fork(new URL('./runner-main.mjs', import.meta.url), {
    cwd: root,
    env: { ...testEnvironment(), TAP_TIMEOUT: '0' },
    execArgv: ['--require', join(root, 'scripts/test-runner/no-async-hooks.cjs')],
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    detached: true,
  });
  #resolveRequest = () => {};

  constructor() {
    // Ignores tap's IPC messages, which have no outcome.
    this.#child.on('message', (message) => message.outcome !== undefined && this.#resolveRequest(message));
    for (const event of ['exit', 'error']) this.#child.on(event, () => this.stop('failed'));
  }

  /**
   * Resolves with the `outcome`: passed, failed or stalled. The timeout counts CPU time, so a busy machine
   * cannot make a mutant appear killed. A test that stops using the CPU is reported as stalled, which is
   * inconclusive.
   */
  async request(request, cpuSecondsMax = 120) {
    const startCpuSeconds = cpuSecondsOf(this.#child.pid);
    const usedCpuSeconds = () => cpuSecondsOf(this.#child.pid) - startCpuSeconds;
    let [lastCpuSeconds, idleMs] = [0, 0];
    const timer = setInterval(() => {
      const seconds = usedCpuSeconds();
      idleMs += checkEveryMs;
      if (seconds > lastCpuSeconds + 0.1) [lastCpuSeconds, idleMs] = [seconds, 0];
      if (seconds > cpuSecondsMax) this.stop('failed');
      else if (idleMs > idleMsMax) this.stop('stalled');
    }, checkEveryMs);
    const result = await new Promise((resolve) => {
      this.#resolveRequest = resolve;
      this.#child.send(request);
    });
    clearInterval(timer);
    return { cpuSeconds: usedCpuSeconds(), ...result };
  }

  /** Kills the process and its children. A pending request gets `outcome`. */
  stop(outcome) {
    if (this.isAlive) sendSignal(-this.#child.pid, 'SIGKILL');
    this.isAlive = false;
    this.#resolveRequest({ outcome });
  }
}
