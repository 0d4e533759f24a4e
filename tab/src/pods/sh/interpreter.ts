import type { Task } from '../system/contract.js';
import { limited, ProgramError } from '../system/errors.js';
import { Pipe } from '../system/pipe.js';
import { containerOf, fork, ifKilled, killable, runProgram, sleep } from '../system/task.js';
import { assign, builtins, Jump, type ShellState } from './builtins.js';
import { type Expansions, fieldsOf, textOf } from './expand.js';
import { parseScript } from './parse.js';
import { redirected } from './redirect.js';
import type { ChainLink, Command, Redirect, Word } from './syntax.js';

/** A loop iteration takes at least this long, so that `while true` does not occupy the browser. */
const iterationMinMs = 50;
const brokenPipeCode = 141;
const randomLimit = 32_768;

/** One shell. Its variables are the environment of the task that it is given. */
export class Interpreter {
  readonly state: ShellState;
  /** The number of enclosing conditions. In them, a failure does not end the shell despite `set -e`. */
  #conditions = 0;

  constructor({ args, lastCode = 0, exitsOnError = false }: Pick<ShellState, 'args'> & Partial<ShellState>) {
    this.state = { args, lastCode, exitsOnError, jobs: new Set() };
  }

  /** Returns the exit code. Rejects with the signal's reason when the task is killed. */
  runScript(task: Task, script: string): Promise<number> {
    return reported(task, () => this.#run(task, parseScript(script))).catch(codeOfJump);
  }

  /** Runs the handler of SIGTERM. Its `exit` ends the container. */
  runTrap(task: Task, script: string): void {
    void reported(task, () => this.#run(task, parseScript(script)))
      .catch(ifKilled(task.signal, 0))
      .catch((error: unknown) => containerOf(task).exit(codeOfJump(error)));
  }

  async #run(task: Task, command: Command): Promise<number> {
    task.signal.throwIfAborted();
    const code = await this.#dispatch(task, command);
    this.state.lastCode = code;
    return ['simple', 'pipeline', 'subshell'].includes(command.kind) ? this.#exitIfFailed(code) : code;
  }

  async #dispatch(task: Task, command: Command): Promise<number> {
    switch (command.kind) {
      case 'simple':
        return this.#simple(task, command.words);
      case 'redirected':
        return this.#redirected(task, command.command, command.redirects);
      case 'list': {
        let code = 0;
        for (const next of command.commands) code = await this.#run(task, next);
        return code;
      }
      case 'pipeline':
        return this.#pipeline(task, command.commands);
      case 'chain':
        return this.#chain(task, command.first, command.rest);
      case 'not':
        return (await this.#holds(task, command.command)) ? 1 : 0;
      case 'subshell':
        return this.#subshell(task, command.command);
      case 'background':
        return this.#background(task, command.command);
      case 'if':
        return this.#run(
          task,
          (await this.#holds(task, command.condition)) ? command.body : command.otherwise,
        );
      case 'while':
      case 'until':
        return this.#loop(
          task,
          command.body,
          async () => (await this.#holds(task, command.condition)) === (command.kind === 'while'),
        );
      case 'for': {
        const values = await fieldsOf(command.words, this.#expansions(task));
        return this.#loop(task, command.body, async () => {
          const value = values.shift();
          if (value !== undefined) task.env.set(command.name, value);
          return value !== undefined;
        });
      }
    }
  }

  async #holds(task: Task, condition: Command): Promise<boolean> {
    this.#conditions += 1;
    try {
      return (await this.#run(task, condition)) === 0;
    } finally {
      this.#conditions -= 1;
    }
  }

  async #simple(task: Task, words: readonly Word[]): Promise<number> {
    const expansions = this.#expansions(task);
    const nameAt = words.findIndex((word) => !isAssignment(word));
    const assignments = nameAt < 0 ? words : words.slice(0, nameAt);
    const fields = await fieldsOf(words.slice(assignments.length), expansions);
    const [name, ...args] = fields;
    const builtin = builtins.get(name ?? ':');
    const own = builtin === undefined ? { ...task, env: new Map(task.env) } : task;
    for (const word of assignments) assign(own, await textOf(word, expansions));
    if (name === undefined && words.flat().some(({ kind }) => kind === 'output')) return this.state.lastCode;
    return builtin === undefined
      ? runProgram(own, fields)
      : reported(task, async () => builtin(task, args, this));
  }

  async #redirected(task: Task, command: Command, redirects: readonly Redirect[]): Promise<number> {
    let own = task;
    const code = await reported(task, async () => {
      for (const { operator, target } of redirects)
        own = redirected(own, operator, await textOf(target, this.#expansions(task)));
      return 0;
    });
    return code === 0 ? this.#run(own, command) : this.#exitIfFailed(code);
  }

  /** Applies `set -e`. */
  #exitIfFailed(code: number): number {
    if (code !== 0 && this.#conditions === 0 && this.state.exitsOnError) throw new Jump('exit', code);
    return code;
  }

  async #chain(task: Task, first: Command, rest: readonly ChainLink[]): Promise<number> {
    let hasSucceeded = await this.#holds(task, first);
    for (const link of rest) {
      if (hasSucceeded !== (link.operator === '&&')) continue;
      if (link === rest.at(-1)) return this.#run(task, link.command);
      hasSucceeded = await this.#holds(task, link.command);
    }
    return this.state.lastCode;
  }

  /** A command that writes after its reader has ended is killed, as by SIGPIPE. */
  async #pipeline(task: Task, commands: readonly Command[]): Promise<number> {
    const stages = commands.map((command) => ({
      command,
      output: new Pipe(),
      killer: new AbortController(),
    }));
    const codes = stages.map(({ command, output, killer }, at) => {
      const reader = stages[at + 1];
      const toReader = (text: string) =>
        reader?.killer.signal.aborted ? killer.abort() : output.write(text);
      const streams = {
        stdin: stages[at - 1]?.output ?? task.stdin,
        stdout: reader === undefined ? task.stdout : toReader,
      };
      return killable({ ...task, ...streams }, killer, brokenPipeCode, (own) =>
        this.#subshell(own, command),
      ).finally(() => output.end());
    });
    return (await Promise.all(codes)).at(-1) ?? 0;
  }

  #subshell(task: Task, command: Command): Promise<number> {
    return fork(task, 'sh', (own) => new Interpreter(this.state).#run(own, command).catch(codeOfJump));
  }

  #background(task: Task, command: Command): number {
    const { jobs } = this.state;
    const job: Promise<unknown> = this.#subshell({ ...task, stdin: Pipe.of('') }, command)
      .catch(ifKilled(task.signal, 0))
      // A ProgramError arrives here if the job could not print it, for example to a full disk.
      .catch(codeOfJump)
      .finally(() => jobs.delete(job));
    jobs.add(job);
    return 0;
  }

  async #loop(task: Task, body: Command, goesOn: () => Promise<boolean>): Promise<number> {
    const { world, container } = task.system;
    let code = 0;
    for (let startedMs = world.clock.monotonicMs(); await goesOn(); startedMs = world.clock.monotonicMs()) {
      try {
        code = await this.#run(task, body);
      } catch (error) {
        if (!(error instanceof Jump) || error.kind === 'exit') throw error;
        if (error.kind === 'break') return 0;
      }
      const restMs = startedMs + iterationMinMs - world.clock.monotonicMs();
      if (restMs <= 0) continue;
      // Counts the delay as CPU time, because a real shell would have kept looping.
      container?.work(restMs);
      await sleep(task, restMs);
    }
    return code;
  }

  #expansions(task: Task): Expansions {
    return {
      args: this.state.args.slice(1),
      variable: (name) => this.#variable(task, name),
      output: async (command) => {
        let text = '';
        const stdout = (piece: string) => {
          text = limited(text + piece);
        };
        this.state.lastCode = await this.#subshell({ ...task, stdout }, command);
        return text;
      },
    };
  }

  #variable({ env, system }: Task, name: string): string {
    const { args, lastCode } = this.state;
    if (/^\d+$/.test(name)) return args[Number(name)] ?? '';
    if (name === '?') return String(lastCode);
    if (name === '#') return String(args.length - 1);
    if (name === '@' || name === '*') return args.slice(1).join(' ');
    if (name === 'RANDOM') return String(Math.floor(system.world.random.next() * randomLimit));
    return env.get(name) ?? '';
  }
}

function isAssignment([first]: Word): boolean {
  return first?.kind === 'text' && !first.isQuoted && /^[A-Za-z_]\w*=/.test(first.text);
}

function codeOfJump(error: unknown): number {
  if (error instanceof Jump || error instanceof ProgramError) return error.exitCode;
  throw error;
}

/** Prints a ProgramError as the shell's own, and returns its exit code. */
async function reported(task: Task, work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    task.stderr(`sh: ${error.message}\n`);
    return error.exitCode;
  }
}
