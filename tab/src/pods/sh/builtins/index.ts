// The builtin commands of the simulated shell. `exit`, `return`, `break` and `continue` throw a `Jump`, which
// the interpreter catches.

import type { Task } from '../../system/contract.js';
import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import { findProgram, printLines, readFile, resolvePath, runProgram } from '../../system/task.js';
import { Jump, type ShellState, setDefinition } from '../state.js';
import type { Builtin } from './contract.js';
import { jobBuiltins } from './job-control.js';
import { read } from './read.js';
import { variableBuiltins } from './variables.js';

/** The builtins of bash that the simulated shell does not implement. */
export const unsupportedBuiltins: ReadonlySet<string> = new Set([
  'bg',
  'bind',
  'builtin',
  'caller',
  'compgen',
  'compopt',
  'declare',
  'dirs',
  'disown',
  'enable',
  'fc',
  'getopts',
  'hash',
  'let',
  'logout',
  'mapfile',
  'popd',
  'pushd',
  'readarray',
  'readonly',
  'shopt',
  'suspend',
  'times',
  'typeset',
  'ulimit',
  'umask',
]);

/** Builtins of bash that are implemented as ordinary programs, because they need no shell state. */
const builtinPrograms = ['echo', 'printf', 'test', '[', 'true', 'false', 'pwd'];

const source: Builtin = (task, [name, ...extraArgs], shell) => {
  if (name === undefined) throw new ProgramError('source: specify a file', 2);
  if (extraArgs.length > 0) throw new UnsupportedError('arguments for a sourced file');
  return shell.evaluate(task, readFile(task, name), { canReturn: true });
};

const alias: Builtin = (task, args, { state: { aliases } }) => {
  for (const word of args.length > 0 ? args : aliases.keys()) {
    const [name = '', ...value] = word.split('=');
    if (value.length > 0) setDefinition(aliases, name, value.join('='));
    else if (aliases.has(name)) task.stdout(`alias ${name}='${aliases.get(name)}'\n`);
    else throw new ProgramError(`alias: ${name}: not found`);
  }
  return 0;
};

const unalias: Builtin = (_task, args, { state }) => {
  const removed = new Options(args, '').positionals.map((name) => state.aliases.delete(name));
  return removed.includes(false) ? 1 : 0;
};

/** Returns what `type` and `command -v` print about a name. */
function describeCommand(
  task: Task,
  state: ShellState,
  name: string,
): { typeOutput: string; commandOutput: string } | undefined {
  const aliasText = state.aliases.get(name);
  if (aliasText !== undefined)
    return { typeOutput: `an alias for ${aliasText}`, commandOutput: `alias ${name}='${aliasText}'` };
  if (state.functions.has(name)) return { typeOutput: 'a shell function', commandOutput: name };
  if (builtins.has(name) || builtinPrograms.includes(name))
    return { typeOutput: 'a shell builtin', commandOutput: name };
  if (findProgram(task, name) === undefined) return undefined;
  const path = name.includes('/') ? name : `/bin/${name}`;
  return { typeOutput: path, commandOutput: path };
}

const type: Builtin = (task, args, { state }) => {
  for (const name of new Options(args, '').positionals) {
    const description = describeCommand(task, state, name);
    if (description === undefined) throw new ProgramError(`${name}: not found`);
    task.stdout(`${name} is ${description.typeOutput}\n`);
  }
  return 0;
};

const command: Builtin = (task, args, shell) => {
  const options = new Options(args, 'v', { endAtWord: true });
  const [name, ...commandArgs] = options.positionals;
  if (name === undefined) return 0;
  if (!options.has('v'))
    return builtins.get(name)?.(task, commandArgs, shell) ?? runProgram(task, options.positionals);
  const lines = options.positionals.flatMap(
    (word) => describeCommand(task, shell.state, word)?.commandOutput ?? [],
  );
  return lines.length > 0 ? printLines(task, lines) : 1;
};

const exec: Builtin = async (task, args) => {
  const { positionals } = new Options(args, '', { endAtWord: true });
  if (positionals.length === 0) throw new UnsupportedError('exec without a command');
  throw new Jump('exit', await runProgram(task, positionals));
};

const cd: Builtin = (task, args) => {
  const [folder = task.env.get('HOME') ?? '/', ...extraArgs] = new Options(args, '').positionals;
  if (extraArgs.length > 0) throw new ProgramError('cd: too many arguments');
  const target = folder === '-' ? task.env.get('OLDPWD') : folder;
  if (target === undefined) throw new ProgramError('cd: OLDPWD not set');
  const path = resolvePath(task, target);
  if (task.system.files.list(path) === undefined) {
    throw new ProgramError(`can't cd to ${folder}: No such file or directory`, 2);
  }
  task.env.set('OLDPWD', resolvePath(task, '.')).set('PWD', path);
  return printLines(task, folder === '-' ? [path] : []);
};

function createExitBuiltin(kind: 'exit' | 'return'): Builtin {
  return (_task, args, { state }) => {
    if (kind === 'return' && !state.canReturn) throw new UnsupportedError('return outside of a function');
    const code = args.length === 0 ? String(state.lastExitCode) : args.join(' ');
    if (!/^[-+]?\d{1,9}$/.test(code)) throw new UnsupportedError(`${kind} ${code}`);
    throw new Jump(kind, Number(code) & 0xff);
  };
}

function createLoopBuiltin(kind: 'break' | 'continue'): Builtin {
  return (_task, args, { state }) => {
    if (state.loopDepth === 0) throw new UnsupportedError(`${kind} outside of a loop`);
    const count = args.length === 0 ? '1' : args.join(' ');
    if (!/^[1-9]\d*$/.test(count)) throw new UnsupportedError(`${kind} ${count}`);
    throw new Jump(kind, Math.min(Number(count), state.loopDepth));
  };
}

export const builtins: ReadonlyMap<string, Builtin> = new Map(
  Object.entries<Builtin>({
    ...jobBuiltins,
    ...variableBuiltins,
    ':': () => 0,
    '.': source,
    source,
    alias,
    unalias,
    type,
    read,
    eval: (task, args, shell) => shell.evaluate(task, args.join(' ')),
    command,
    exec,
    cd,
    exit: createExitBuiltin('exit'),
    return: createExitBuiltin('return'),
    break: createLoopBuiltin('break'),
    continue: createLoopBuiltin('continue'),
  }),
);
