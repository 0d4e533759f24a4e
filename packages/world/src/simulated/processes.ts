import type { ChildProcess, InteractiveProcess, Processes, ProcessReference, Signal } from '../world.js';
import type { SimulationKernel } from './kernel.js';

/**
 * Behaviour of a simulated command: it exits after `runMs`, or runs until it is killed if `runMs` is absent.
 */
export interface Behaviour {
  readonly runMs?: number;
  readonly exitCode: number;
  readonly stdout?: string;
  /**
   * Interactive commands only: the command copies its input to stdout, and exits when its input is closed.
   */
  readonly echoes?: boolean;
}

interface RunningProcess {
  readonly reference: ProcessReference;
  readonly exit: (exitCode: number | null, signal: string | null) => void;
}

/** Simulated child processes: no program runs. A crash of the host kills them all. */
export class SimulatedProcesses {
  readonly #kernel: SimulationKernel;
  readonly #behaviours = new Map<string, Behaviour>();
  readonly #processesByPid = new Map<number, RunningProcess>();
  #nextPid = 100;

  constructor(kernel: SimulationKernel) {
    this.#kernel = kernel;
  }

  define(command: string, behaviour: Behaviour): void {
    this.#behaviours.set(command, behaviour);
  }

  /**
   * Forgets all processes after a host crash. No exit status is reported, because their parents crashed too.
   */
  crash(): void {
    this.#processesByPid.clear();
  }

  view(): Processes {
    return {
      spawn: async (options) => {
        await this.#kernel.delay(1);
        return this.#spawn(this.#requireBehaviour(options.command));
      },
      run: async (options) => {
        const { runMs = 1, exitCode, stdout = '' } = this.#requireBehaviour(options.command);
        const timedOut = runMs > options.timeoutMs;
        await this.#kernel.delay(Math.min(runMs, options.timeoutMs));
        const output = new TextEncoder().encode(stdout).subarray(0, options.outputBytesMax);
        return {
          exitCode: timedOut ? null : exitCode,
          signal: timedOut ? 'SIGKILL' : null,
          stdout: output,
          stderr: new Uint8Array(0),
          timedOut,
        };
      },
      spawnInteractive: async (options) => {
        await this.#kernel.delay(1);
        return this.#spawnInteractive(this.#requireBehaviour(options.command));
      },
      referenceOf: async (pid) => this.#processesByPid.get(pid)?.reference,
      isAlive: async (reference) =>
        this.#processesByPid.get(reference.pid)?.reference.startToken === reference.startToken,
      signal: async (reference, signal) => this.#signal(reference, signal),
    };
  }

  #requireBehaviour(command: string): Behaviour {
    const behaviour = this.#behaviours.get(command);
    if (behaviour === undefined) throw new Error(`no simulated command is called ${command}`);
    return behaviour;
  }

  #spawn({ runMs, exitCode }: Behaviour): ChildProcess {
    this.#nextPid += 1;
    const pid = this.#nextPid;
    let onExit: (status: { exitCode: number | null; signal: string | null }) => void = () => {};
    const exited = new Promise<{ exitCode: number | null; signal: string | null }>((resolve) => {
      onExit = resolve;
    });
    const reference = { pid, startToken: `${pid}@${this.#kernel.nowMs}` };
    const exit = (code: number | null, signal: string | null) => {
      if (this.#processesByPid.delete(pid)) onExit({ exitCode: code, signal });
    };
    this.#processesByPid.set(pid, { reference, exit });
    if (runMs !== undefined) this.#kernel.schedule(runMs, () => exit(exitCode, null));
    return { pid, exited, kill: (signal) => void this.#signal(reference, signal) };
  }

  #spawnInteractive(behaviour: Behaviour): InteractiveProcess {
    const { exitCode, stdout = '', echoes = false, runMs = 1 } = behaviour;
    const child = this.#spawn(echoes ? { exitCode } : { exitCode, runMs });
    const output = new OutputBuffer();
    if (stdout !== '') output.push(new TextEncoder().encode(stdout));
    void child.exited.then(() => output.end());
    const emptyOutput = new OutputBuffer();
    emptyOutput.end();
    return {
      ...child,
      stdout: output,
      stderr: emptyOutput,
      write: async (data) => {
        if (echoes) output.push(data);
      },
      endInput: () => {
        if (echoes) this.#processesByPid.get(child.pid)?.exit(exitCode, null);
      },
      resize: async () => {},
      release: () => output.end(),
    };
  }

  #signal(reference: ProcessReference, signal: Signal): boolean {
    const runningProcess = this.#processesByPid.get(reference.pid);
    if (runningProcess === undefined || runningProcess.reference.startToken !== reference.startToken)
      return false;
    if (['SIGTERM', 'SIGKILL', 'SIGINT', 'SIGHUP'].includes(signal)) runningProcess.exit(null, signal);
    return true;
  }
}

/** Output of a simulated command. It is unbounded; tests keep it small. */
class OutputBuffer implements AsyncIterable<Uint8Array> {
  readonly #chunks: Uint8Array[] = [];
  #hasEnded = false;
  #wakeReader: () => void = () => {};

  push(chunk: Uint8Array): void {
    if (this.#hasEnded) return;
    this.#chunks.push(chunk);
    this.#wakeReader();
  }

  end(): void {
    this.#hasEnded = true;
    this.#wakeReader();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (;;) {
      const chunk = this.#chunks.shift();
      if (chunk !== undefined) yield chunk;
      else if (this.#hasEnded) return;
      else
        await new Promise<void>((resolve) => {
          this.#wakeReader = resolve;
        });
    }
  }
}
