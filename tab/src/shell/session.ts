import type { Session as KubectlSession, Verb } from '@kubelab/kubectl';
import { renderLine, type Terminal } from '@kubelab/terminal';
import type { CommandIo, ShellContext } from '../contract.js';
import type { SimulatedPods } from '../pods/index.js';
import type { Jobs } from '../pods/sh/jobs.js';
import type { Task } from '../pods/system/contract.js';
import { readAllText } from '../pods/system/pipe.js';
import type { LocalPorts } from './local-ports.js';

export interface ShellEnvironment extends ShellContext {
  readonly pods: SimulatedPods;
  /** kubelab's version. */
  readonly version: string;
}

/** The state that the programs of one command line in the browser terminal share. */
export interface Session {
  readonly context: ShellEnvironment;
  readonly io: CommandIo;
  /**
   * `settings`, `jobs` and `ports` persist across command lines. The namespace is that of kubectl's current
   * context.
   */
  readonly settings: { namespace: string };
  readonly jobs: Jobs;
  readonly ports: LocalPorts;
  /** Cleanup work that Ctrl+C has started. The shell awaits it before showing the next prompt. */
  readonly cleanups: Promise<unknown>[];
}

/** A command of kubectl that needs the user's simulated machine. */
export interface BrowserKubectlVerb extends Omit<Verb, 'run'> {
  run(kubectl: KubectlSession, task: Task, session: Session): Promise<void>;
}

/** Returns a Terminal that writes to a task's streams, and discards output once `stopSignal` has aborted. */
export function createTaskTerminal(
  { stdout, stderr }: Pick<Task, 'stdout' | 'stderr'>,
  stopSignal: AbortSignal,
): Terminal {
  const decoder = new TextDecoder();
  return {
    print: (line) => stopSignal.aborted || stdout(`${renderLine(line)}\n`),
    progress: (line) => stopSignal.aborted || stderr(`${renderLine(line)}\n`),
    write: (bytes) => stopSignal.aborted || stdout(decoder.decode(bytes, { stream: true })),
    colour: false,
  };
}

export async function readStdinBytes({ stdin }: Pick<Task, 'stdin'>): Promise<Uint8Array> {
  return Buffer.from(await readAllText(stdin));
}
