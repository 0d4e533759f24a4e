import type { Task } from '../system/contract.js';
import { enforceLengthLimit, ProgramError, UnsupportedError } from '../system/errors.js';
import { Pipe } from '../system/pipe.js';
import { exitCodeIfKilled, fork, requireContainer, runKillable, runProgram, sleep } from '../system/task.js';
import { matchesWildcards, matchingPaths } from '../system/wildcards.js';
import { expandBraces } from './braces.js';
import type { RunningShell } from './builtins/contract.js';
import { builtins, unsupportedBuiltins } from './builtins/index.js';
import { evaluateCondition } from './conditions.js';
import {
  type ExpansionContext,
  expandArithmetic,
  expandAssignment,
  expandFields,
  expandPattern,
  expandText,
} from './expand.js';
import { parseScript } from './parse.js';
import { applyRedirect, expandTarget } from './redirect.js';
import {
  assignVariable,
  initialState,
  Jump,
  readVariable,
  restoreVariables,
  type ShellState,
  setDefinition,
  subshellState,
} from './state.js';
import {
  type CaseBranch,
  type ChainLink,
  type Command,
  type CountingLoop,
  isAssignment,
  plainText,
  type Redirect,
  type SimpleCommand,
  type Word,
} from './syntax.js';

/** A loop iteration takes at least this long, so that `while true` does not occupy the browser. */
const iterationMinMs = 50;
const brokenPipeExitCode = 141;
/** Limits the recursion of functions, `eval` and `source`. */
const callDepthMax = 64;
/**
 * The number of temporary files for `<(...)`. They are reused round-robin, counting down from /dev/fd/63 as
 * in bash.
 */
const outputFilesMax = 8;
/** The commands whose failure `set -e` acts on. A compound command fails only through one of these. */
const errexitKinds: readonly Command['kind'][] = ['simple', 'pipeline', 'subshell', 'test', 'calculation'];

/**
 * Executes scripts in the simulated shell, a subset of bash. Shell variables are stored in the environment of
 * the `Task` (simulated process) that runs the script. `exit`, `return`, `break` and `continue` are
 * implemented by throwing a `Jump`.
 */
export class Interpreter implements RunningShell {
  readonly state: ShellState;
  hasExited = false;
  /** The number of enclosing conditions. Inside them, `set -e` does not apply. */
  #conditionDepth = 0;
  #callDepth = 0;
  /**
   * The number of `$(...)` substitutions so far. A command without a name has the exit code of its last
   * substitution.
   */
  #substitutionCount = 0;
  #outputFileCount = 0;
  /** The aliases that are running, and so are not expanded again. */
  #activeAliases = new Set<string>();

  constructor(state: Partial<ShellState>) {
    this.state = { ...initialState(), ...state };
  }

  /** Returns the exit code. Rejects with the signal's reason when the task is killed. */
  runScript(task: Task, script: string): Promise<number> {
    return this.#runAndReportErrors(task, script).catch((error: unknown) => {
      this.hasExited ||= error instanceof Jump && error.kind === 'exit';
      return exitCodeOfError(error);
    });
  }

  runTrap(task: Task, script: string): void {
    void this.#runAndReportErrors(task, script)
      .catch(exitCodeIfKilled(task.signal, 0))
      .catch((error: unknown) => requireContainer(task).exit(exitCodeOfError(error)));
  }

  evaluate(task: Task, script: string, { canReturn } = { canReturn: false }): Promise<number> {
    const command = parseScript(script);
    return canReturn ? this.#callUntilReturn(task, command) : this.#call(task, command);
  }

  async #runAndReportErrors(task: Task, script: string): Promise<number> {
    try {
      return await this.#run(task, parseScript(script));
    } catch (error) {
      return printError(task, error);
    }
  }

  async #call(task: Task, body: Command): Promise<number> {
    if (this.#callDepth >= callDepthMax)
      throw new ProgramError(`calls may be nested at most ${callDepthMax} deep`, 2);
    // Each call takes 1 ms of simulated time, so that recursion cannot stall the simulation.
    await sleep(task, 1);
    this.#callDepth += 1;
    return this.#run(task, body).finally(() => {
      this.#callDepth -= 1;
    });
  }

  async #callUntilReturn(task: Task, body: Command): Promise<number> {
    const { canReturn } = this.state;
    this.state.canReturn = true;
    try {
      return await this.#call(task, body);
    } catch (error) {
      if (error instanceof Jump && error.kind === 'return') return error.codeOrLoopCount;
      throw error;
    } finally {
      this.state.canReturn = canReturn;
    }
  }

  #callFunction(task: Task, body: Command, functionArgs: readonly string[]): Promise<number> {
    const { args, shadowedVariables, loopDepth } = this.state;
    const savedVariables = new Map<string, string | undefined>();
    Object.assign(this.state, {
      args: [...args.slice(0, 1), ...functionArgs],
      shadowedVariables: savedVariables,
      loopDepth: 0,
    });
    return this.#callUntilReturn(task, body).finally(() => {
      Object.assign(this.state, { args, shadowedVariables, loopDepth });
      restoreVariables(task, savedVariables);
    });
  }

  async #run(task: Task, command: Command): Promise<number> {
    task.signal.throwIfAborted();
    const code = await this.#dispatch(task, command);
    this.state.lastExitCode = code;
    return errexitKinds.includes(command.kind) ? this.#exitIfFailed(code) : code;
  }

  async #dispatch(task: Task, command: Command): Promise<number> {
    switch (command.kind) {
      case 'simple':
        return this.#runSimple(task, command);
      case 'redirected': {
        const redirectedTask = await this.#redirect(task, command.redirects);
        return redirectedTask === undefined
          ? this.#exitIfFailed(1)
          : this.#run(redirectedTask, command.command);
      }
      case 'list': {
        let code = 0;
        for (const next of command.commands) code = await this.#run(task, next);
        return code;
      }
      case 'pipeline':
        return this.#runPipeline(task, command.commands);
      case 'chain':
        return this.#runChain(task, command.first, command.rest);
      case 'not':
        return (await this.#runCondition(task, command.command)) ? 1 : 0;
      case 'subshell':
        return this.#runSubshell(task, command.command);
      case 'background':
        // A ProgramError arrives here if the job could not print it, for example to a full disk.
        this.state.jobs.start(task, command.text, (job) =>
          this.#runSubshell(job, command.command).catch(exitCodeOfError),
        );
        return 0;
      case 'function':
        setDefinition(this.state.functions, command.name, command.body);
        return 0;
      case 'case':
        return this.#runCase(task, command.word, command.branches);
      case 'test':
        return (await evaluateCondition(task, command.condition, this.#createExpansions(task))) ? 0 : 1;
      case 'calculation':
        return expandArithmetic(command.expression, this.#createExpansions(task)).then(
          (value) => (value === 0n ? 1 : 0),
          (error: unknown) => reportFailure(task, error),
        );
      case 'if':
        return this.#run(
          task,
          (await this.#runCondition(task, command.condition)) ? command.body : command.elseBody,
        );
      case 'while':
      case 'until':
        return this.#runLoop(
          task,
          command.body,
          async () => (await this.#runCondition(task, command.condition)) === (command.kind === 'while'),
        );
      case 'countingLoop':
        return this.#runCountingLoop(task, command);
      case 'for': {
        const values = await expandFields(command.words, this.#createExpansions(task));
        return this.#runLoop(task, command.body, async () => {
          const value = values.shift();
          if (value !== undefined) setDefinition(task.env, command.name, value);
          return value !== undefined;
        });
      }
    }
  }

  async #runCondition(task: Task, condition: Command): Promise<boolean> {
    this.#conditionDepth += 1;
    try {
      return (await this.#run(task, condition)) === 0;
    } finally {
      this.#conditionDepth -= 1;
    }
  }

  async #runCase(task: Task, word: Word, branches: readonly CaseBranch[]): Promise<number> {
    const expansions = this.#createExpansions(task);
    const text = await expandText(word, expansions);
    for (const { patterns, body } of branches) {
      for (const pattern of patterns) {
        if (matchesWildcards(await expandPattern(pattern, expansions), text)) return this.#run(task, body);
      }
    }
    return 0;
  }

  /** Expands the words, then the assignments, and only then applies the redirections. */
  async #runSimple(task: Task, { words, redirects }: SimpleCommand): Promise<number> {
    const expansions = this.#createExpansions(task);
    const substitutionsBefore = this.#substitutionCount;
    const nameIndex = words.findIndex((word) => !isAssignment(word));
    const assignments = nameIndex < 0 ? words : words.slice(0, nameIndex);
    const commandWords = words.slice(assignments.length);
    const [name, ...args] = await expandCommand(commandWords, expansions);
    const savedVariables = new Map<string, string | undefined>();
    const tracedAssignments: string[] = [];
    // The targets of redirections do not see the assignments before a command.
    const redirectedTask = name === undefined ? undefined : await this.#redirect(task, redirects);
    if (name !== undefined && redirectedTask === undefined) return 1;
    for (const word of assignments) {
      const assignment = await expandAssignment(word, expansions);
      const [variable = ''] = assignment.split('=');
      if (!savedVariables.has(variable)) savedVariables.set(variable, task.env.get(variable));
      assignVariable(task, assignment);
      tracedAssignments.push(assignment);
    }
    if (this.state.options.has('xtrace'))
      task.stderr(`+ ${[...tracedAssignments, name ?? [], ...args].flat().join(' ')}\n`);
    if (name === undefined || redirectedTask === undefined) {
      if ((await this.#redirect(task, redirects)) === undefined) return 1;
      return this.#substitutionCount > substitutionsBefore ? this.state.lastExitCode : 0;
    }
    const mayBeAlias = commandWords[0]?.length === 1 && plainText(commandWords[0][0]) === name;
    const execution =
      (mayBeAlias ? this.#runAlias(redirectedTask, name, args) : undefined) ??
      this.#runByName(redirectedTask, name, args);
    return execution.finally(() => restoreVariables(task, savedVariables));
  }

  /** Returns undefined if the name is not an alias. */
  #runAlias(task: Task, name: string, args: readonly string[]): Promise<number> | undefined {
    const alias = this.state.aliases.get(name);
    if (alias === undefined || this.#activeAliases.has(name)) return undefined;
    const quotedArgs = args.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
    const command = parseScript([alias, ...quotedArgs].join(' '));
    this.#activeAliases.add(name);
    return this.#call(task, command).finally(() => this.#activeAliases.delete(name));
  }

  async #runByName(task: Task, name: string, args: readonly string[]): Promise<number> {
    const body = this.state.functions.get(name);
    if (body !== undefined) return this.#callFunction(task, body, args);
    if (unsupportedBuiltins.has(name)) throw new UnsupportedError(`the builtin ${name}`);
    const builtin = builtins.get(name);
    if (builtin === undefined) return runProgram(task, [name, ...args]);
    try {
      return await builtin(task, args, this);
    } catch (error) {
      return reportFailure(task, error);
    }
  }

  /** Returns the task with the new streams, or undefined after reporting a file that cannot be opened. */
  async #redirect(task: Task, redirects: readonly Redirect[]): Promise<Task | undefined> {
    let currentTask = task;
    for (const redirect of redirects) {
      const target = await expandTarget(redirect, this.#createExpansions(currentTask));
      try {
        currentTask = applyRedirect(currentTask, redirect.operator, target);
      } catch (error) {
        reportFailure(currentTask, error);
        return undefined;
      }
    }
    return currentTask;
  }

  /** Applies `set -e`. */
  #exitIfFailed(code: number): number {
    if (code !== 0 && this.#conditionDepth === 0 && this.state.options.has('errexit'))
      throw new Jump('exit', code);
    return code;
  }

  async #runChain(task: Task, first: Command, rest: readonly ChainLink[]): Promise<number> {
    let hasSucceeded = await this.#runCondition(task, first);
    for (const link of rest) {
      if (hasSucceeded !== (link.operator === '&&')) continue;
      if (link === rest.at(-1)) return this.#run(task, link.command);
      hasSucceeded = await this.#runCondition(task, link.command);
    }
    return this.state.lastExitCode;
  }

  /** A command that writes after its reader has exited is killed, as by SIGPIPE. */
  async #runPipeline(task: Task, commands: readonly Command[]): Promise<number> {
    const stages = commands.map((command) => ({
      command,
      output: new Pipe(),
      abortController: new AbortController(),
    }));
    const stageRuns = stages.map(({ command, output, abortController }, index) => {
      const reader = stages[index + 1];
      const writeToReader = (text: string) =>
        reader?.abortController.signal.aborted ? abortController.abort() : output.write(text);
      const streams = {
        stdin: stages[index - 1]?.output ?? task.stdin,
        stdout: reader === undefined ? task.stdout : writeToReader,
      };
      return runKillable({ ...task, ...streams }, abortController, brokenPipeExitCode, (stage) =>
        this.#runSubshell(stage, command),
      ).finally(() => output.end());
    });
    const codes = await Promise.all(stageRuns);
    return codes.findLast((code) => code !== 0 || !this.state.options.has('pipefail')) ?? 0;
  }

  #runSubshell(task: Task, command: Command): Promise<number> {
    const shell = new Interpreter(subshellState(this.state));
    shell.#conditionDepth = this.#conditionDepth;
    shell.#activeAliases = new Set(this.#activeAliases);
    return fork(task, 'sh', (child) =>
      shell.#run(child, command).catch((error: unknown) => {
        if (error instanceof Jump) return error.codeOrLoopCount;
        throw error;
      }),
    );
  }

  async #runCountingLoop(task: Task, { start, condition, step, body }: CountingLoop): Promise<number> {
    let update = start;
    return this.#runLoop(task, body, async () => {
      await expandArithmetic(update, this.#createExpansions(task));
      update = step;
      return (await expandArithmetic(condition, this.#createExpansions(task))) !== 0n;
    });
  }

  async #runLoop(task: Task, body: Command, shouldContinue: () => Promise<boolean>): Promise<number> {
    const { world, container } = task.system;
    let code = 0;
    for (;;) {
      const startedAtMs = world.clock.monotonicMs();
      this.state.loopDepth += 1;
      try {
        if (!(await shouldContinue())) return code;
        code = await this.#run(task, body);
      } catch (error) {
        if (!(error instanceof Jump) || error.kind === 'exit' || error.kind === 'return') throw error;
        if (error.codeOrLoopCount > 1) throw new Jump(error.kind, error.codeOrLoopCount - 1);
        if (error.kind === 'break') return 0;
        code = 0;
        this.state.lastExitCode = 0;
      } finally {
        this.state.loopDepth -= 1;
      }
      const remainingMs = startedAtMs + iterationMinMs - world.clock.monotonicMs();
      if (remainingMs <= 0) continue;
      // Counts the delay as CPU time, because a real shell would have kept looping.
      container?.addCpuTime(remainingMs);
      await sleep(task, remainingMs);
    }
  }

  #createExpansions(task: Task): ExpansionContext {
    const { state } = this;
    return {
      args: state.args.slice(1),
      failsOnUnset: state.options.has('nounset'),
      get: (name) => readVariable(task, state, name),
      set: (name, value) => setDefinition(task.env, name, value),
      matchPaths: (pattern) => matchingPaths(task, pattern),
      captureOutput: async (command) => {
        const { text, code } = await this.#captureOutput(task, command);
        this.#substitutionCount += 1;
        state.lastExitCode = code;
        return text;
      },
      captureToFile: async (command) => {
        const { text } = await this.#captureOutput(task, command);
        const path = `/dev/fd/${63 - (this.#outputFileCount++ % outputFilesMax)}`;
        task.system.files.write(path, text);
        return path;
      },
    };
  }

  async #captureOutput(task: Task, command: Command): Promise<{ text: string; code: number }> {
    let text = '';
    const stdout = (piece: string) => {
      text = enforceLengthLimit(text + piece);
    };
    const code = await this.#runSubshell({ ...task, stdout }, command);
    return { text, code };
  }
}

/** Expands a command's name and arguments. The values of `export A=$B` and `local A=$B` are not split. */
async function expandCommand(words: readonly Word[], expansions: ExpansionContext): Promise<string[]> {
  const name = plainText(words[0]?.[0]);
  if (name !== 'export' && name !== 'local') return expandFields(words, expansions);
  const fields: string[] = [];
  for (const word of words) {
    const skipsSplitting = isAssignment(word) && expandBraces(word).length === 1;
    fields.push(
      ...(skipsSplitting
        ? [await expandAssignment(word, expansions)]
        : await expandFields([word], expansions)),
    );
  }
  return fields;
}

function exitCodeOfError(error: unknown): number {
  if (error instanceof Jump) return error.codeOrLoopCount;
  if (error instanceof ProgramError) return error.exitCode;
  throw error;
}

/** Prints a ProgramError with the prefix `sh:`, and returns its exit code. Rethrows any other error. */
function printError(task: Task, error: unknown): number {
  if (!(error instanceof ProgramError)) throw error;
  task.stderr(`sh: ${error.message}\n`);
  return error.exitCode;
}

/** Reports the failure of one command. An unsupported feature stops the whole script instead. */
function reportFailure(task: Task, error: unknown): number {
  if (error instanceof UnsupportedError) throw error;
  return printError(task, error);
}
