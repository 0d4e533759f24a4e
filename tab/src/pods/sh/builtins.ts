import type { Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { numberOf } from '../system/options.js';
import { linesOf } from '../system/pipe.js';
import { containerOf, pathOf, runProgram } from '../system/task.js';

const variablesMax = 1_000;

/** Leaves a loop or the shell. */
export class Jump extends Error {
  readonly kind: 'exit' | 'break' | 'continue';
  readonly exitCode: number;

  constructor(kind: Jump['kind'], exitCode = 0) {
    super(kind);
    this.kind = kind;
    this.exitCode = exitCode;
  }
}

/** The state of one shell, besides its variables. */
export interface ShellState {
  /** `$0`, `$1`, ... */
  readonly args: readonly string[];
  lastCode: number;
  exitsOnError: boolean;
  readonly jobs: Set<Promise<unknown>>;
}

type Builtin = (
  task: Task,
  args: readonly string[],
  shell: { readonly state: ShellState; runTrap(task: Task, script: string): void },
) => number | Promise<number>;

/** Sets a variable from `NAME=VALUE`. All variables are exported. */
export function assign({ env }: Task, assignment: string): void {
  const at = assignment.indexOf('=');
  if (env.size >= variablesMax) throw new ProgramError(`there may be at most ${variablesMax} variables`);
  if (at > 0) env.set(assignment.slice(0, at), assignment.slice(at + 1));
}

const jump = (kind: Jump['kind'], exitCode?: number) => Promise.reject(new Jump(kind, exitCode));

/** The commands that change the shell itself. */
export const builtins: ReadonlyMap<string, Builtin> = new Map(
  Object.entries<Builtin>({
    ':': () => 0,
    exit: (_task, [code], { state }) =>
      jump('exit', code === undefined ? state.lastCode : numberOf(code) & 0xff),
    break: () => jump('break'),
    continue: () => jump('continue'),
    exec: async (task, args) => jump('exit', await runProgram(task, args)),
    export: (task, args) => {
      for (const assignment of args) assign(task, assignment);
      return 0;
    },
    unset: ({ env }, names) => {
      for (const name of names) env.delete(name);
      return 0;
    },
    set: (_task, args, { state }) => {
      for (const option of args) if (/^[-+]\w*e/.test(option)) state.exitsOnError = option.startsWith('-');
      return 0;
    },
    cd: (task, [folder = '/']) => {
      const path = pathOf(task, folder);
      if (task.system.files.list(path) === undefined)
        throw new ProgramError(`can't cd to ${folder}: No such file or directory`, 2);
      task.env.set('PWD', path);
      return 0;
    },
    read: async (task, args) => {
      const names = args.filter((name) => name !== '-r');
      const line = await linesOf(task.stdin).next();
      const fields = line.done ? [] : line.value.trim().split(/\s+/);
      for (const [at, name] of names.entries())
        assign(task, `${name}=${fields.slice(at, at === names.length - 1 ? undefined : at + 1).join(' ')}`);
      return line.done ? 1 : 0;
    },
    wait: async (_task, _args, { state }) => {
      await Promise.all(state.jobs);
      return 0;
    },
    trap: (task, [script = '', ...signals], shell) => {
      if (!signals.some((name) => /^((SIG)?TERM|15)$/.test(name)))
        throw new ProgramError('the simulated shell traps only TERM');
      containerOf(task).onTerminate(() => shell.runTrap(task, script));
      return 0;
    },
  }),
);
