import type { Task } from '../system/contract.js';
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { defaultSeparators } from './fields.js';
import { Jobs } from './jobs.js';
import type { Command } from './syntax.js';

const definitionsMax = 1_000;
const randomLimit = 32_768;
/** `$$` of every shell that is not the first process of a container. */
const otherShellPid = 999;
/**
 * Variables that bash sets itself. They are reported as unsupported, because an empty value would silently
 * give wrong results.
 */
const bashVariable =
  /^(-|_|BASH(PID|OPTS|_[A-Z]+)?|E?UID|PPID|SECONDS|EPOCH(SECONDS|REALTIME)|SRANDOM|LINENO|PIPESTATUS|FUNCNAME|GROUPS|OPTIND|SHLVL|SHELLOPTS|(OS|HOST|MACH)TYPE)$/;

export type ShellOption = 'errexit' | 'nounset' | 'xtrace' | 'pipefail';

/**
 * The state of one simulated shell. Its variables are the environment of its task (process), so all of them
 * are exported.
 */
export interface ShellState {
  /** `$0`, `$1`, ... */
  args: readonly string[];
  lastExitCode: number;
  readonly pid: number;
  readonly options: Set<ShellOption>;
  readonly jobs: Jobs;
  readonly aliases: Map<string, string>;
  readonly functions: Map<string, Command>;
  /** The values that `local` has hidden in the current function. Undefined outside of functions. */
  shadowedVariables: Map<string, string | undefined> | undefined;
  /** The number of loops that `break` can leave. */
  loopDepth: number;
  /** Whether a function or a sourced file is running. */
  canReturn: boolean;
  /** True until `unset IFS`. The default value of IFS is not stored in the environment. */
  hasDefaultIfs: boolean;
}

export function initialState(): ShellState {
  return {
    args: ['sh'],
    lastExitCode: 0,
    pid: otherShellPid,
    options: new Set(),
    jobs: new Jobs(),
    aliases: new Map(),
    functions: new Map(),
    shadowedVariables: undefined,
    loopDepth: 0,
    canReturn: false,
    hasDefaultIfs: true,
  };
}

export function subshellState(parent: ShellState): ShellState {
  return {
    ...parent,
    options: new Set(parent.options),
    jobs: parent.jobs.forSubshell(),
    aliases: new Map(parent.aliases),
    functions: new Map(parent.functions),
    shadowedVariables: parent.shadowedVariables && new Map(),
    loopDepth: 0,
  };
}

/** Thrown to leave a loop, a function or the shell. */
export class Jump extends Error {
  readonly kind: 'exit' | 'return' | 'break' | 'continue';
  /** The exit code, or the number of loops to leave. */
  readonly codeOrLoopCount: number;

  constructor(kind: Jump['kind'], codeOrLoopCount: number) {
    super(kind);
    this.kind = kind;
    this.codeOrLoopCount = codeOrLoopCount;
  }
}

/** Returns undefined if the variable is not set. */
export function readVariable({ env, system }: Task, state: ShellState, name: string): string | undefined {
  if (/^\d+$/.test(name)) return state.args[Number(name)];
  if (name === '?') return String(state.lastExitCode);
  if (name === '!') return state.jobs.lastPid?.toString();
  if (name === '#') return String(state.args.length - 1);
  if (name === '$') return String(state.pid);
  if (name === 'RANDOM') return String(Math.floor(system.world.random.next() * randomLimit));
  if (env.has(name)) return env.get(name);
  if (bashVariable.test(name)) throw new UnsupportedError(`the variable $${name}`);
  return name === 'IFS' && state.hasDefaultIfs ? defaultSeparators : undefined;
}

/** Sets a variable from `NAME=VALUE`. */
export function assignVariable({ env }: Task, assignment: string): void {
  const equalsIndex = assignment.indexOf('=');
  if (equalsIndex > 0)
    setDefinition(env, assignment.slice(0, equalsIndex), assignment.slice(equalsIndex + 1));
}

/** Adds or replaces a variable, an alias or a function. */
export function setDefinition<T>(definitions: Map<string, T>, name: string, value: T): void {
  if (definitions.size >= definitionsMax && !definitions.has(name)) {
    throw new ProgramError(`a shell may have at most ${definitionsMax} variables`);
  }
  definitions.set(name, value);
}

export function restoreVariables({ env }: Task, values: ReadonlyMap<string, string | undefined>): void {
  for (const [name, value] of values) {
    if (value === undefined) env.delete(name);
    else env.set(name, value);
  }
}

const optionNames = new Map(
  Object.entries<ShellOption>({
    e: 'errexit',
    u: 'nounset',
    x: 'xtrace',
    'o errexit': 'errexit',
    'o nounset': 'nounset',
    'o xtrace': 'xtrace',
    'o pipefail': 'pipefail',
  }),
);

/**
 * Removes the leading options of `set` or `sh` from `words`, and applies them. `otherLetters` are options
 * that the caller handles. Returns the ones that were found, followed by `-` if the options ended with `--`.
 */
export function takeOptions(words: string[], options: Set<ShellOption>, otherLetters = ''): string {
  let foundLetters = '';
  while (/^[-+]/.test(words[0] ?? '')) {
    const word = words.shift() ?? '';
    if (word === '--') return `${foundLetters}-`;
    if (word.length === 1 || word.startsWith('--')) throw new UnsupportedError(`the shell option ${word}`);
    const sign = word.charAt(0);
    for (const letter of word.slice(1)) {
      const spelling = letter === 'o' ? `o ${words.shift() ?? ''}` : letter;
      const option = optionNames.get(spelling);
      if (otherLetters.includes(letter)) foundLetters += letter;
      else if (option === undefined) throw new UnsupportedError(`the shell option ${sign}${spelling}`);
      else if (sign === '-') options.add(option);
      else options.delete(option);
    }
  }
  return foundLetters;
}
