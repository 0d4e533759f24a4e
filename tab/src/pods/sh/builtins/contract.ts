import type { Task } from '../../system/contract.js';
import type { ShellState } from '../state.js';

/** A command that reads or changes the shell itself. It returns its exit code or throws ProgramError. */
export type Builtin = (task: Task, args: readonly string[], shell: RunningShell) => number | Promise<number>;

/** The part of the simulated shell's interpreter that builtins can use. */
export interface RunningShell {
  readonly state: ShellState;
  /** Runs the script that `trap` registered for SIGTERM. An `exit` in that script stops the container. */
  runTrap(task: Task, script: string): void;
  /** Runs a script in this shell. With `canReturn`, a `return` command ends only this script. */
  evaluate(task: Task, script: string, options?: { readonly canReturn: boolean }): Promise<number>;
}
