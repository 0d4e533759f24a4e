// The builtins of the simulated shell that change variables, options and positional arguments.

import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import { assignVariable, setDefinition, takeOptions } from '../state.js';
import type { Builtin } from './contract.js';

/** Returns the variable name in an argument of `export` or `local`. */
function requireValidName(builtin: string, argument: string): string {
  const [name = ''] = argument.split('=');
  if (/^[-+]|[+\]]$/.test(name)) throw new UnsupportedError(`${builtin} ${argument}`);
  if (!/^[A-Za-z_]\w*$/.test(name))
    throw new ProgramError(`${builtin}: '${name}' is not a valid variable name`);
  return name;
}

const exportVariables: Builtin = (task, args) => {
  if (args.length === 0) throw new UnsupportedError('export without arguments; use env');
  for (const argument of args) {
    requireValidName('export', argument);
    assignVariable(task, argument);
  }
  return 0;
};

const local: Builtin = (task, args, { state: { shadowedVariables } }) => {
  if (shadowedVariables === undefined) throw new ProgramError('local: can only be used in a function');
  if (args.length === 0) throw new UnsupportedError('local without arguments');
  for (const argument of args) {
    const name = requireValidName('local', argument);
    if (!shadowedVariables.has(name)) {
      setDefinition(shadowedVariables, name, task.env.get(name));
      task.env.delete(name);
    }
    assignVariable(task, argument);
  }
  return 0;
};

const unset: Builtin = ({ env }, args, { state }) => {
  const options = new Options(args, 'f v');
  for (const name of options.positionals) {
    if (name.includes('[')) throw new UnsupportedError('arrays');
    const wasVariable = !options.has('f') && env.delete(name);
    if (!wasVariable && !options.has('v')) state.functions.delete(name);
    if (name === 'IFS') state.hasDefaultIfs = false;
  }
  return 0;
};

const set: Builtin = (_task, args, { state }) => {
  if (args.length === 0) throw new UnsupportedError('set without arguments; use env');
  const words = [...args];
  // `takeOptions` removes the leading options from `words`, and returns '-' if they ended with `--`.
  const hasDoubleDash = takeOptions(words, state.options) === '-';
  if (hasDoubleDash || words.length > 0) state.args = [...state.args.slice(0, 1), ...words];
  return 0;
};

const shift: Builtin = (_task, [count = '1', ...extraArgs], { state }) => {
  if (!/^\d+$/.test(count) || extraArgs.length > 0)
    throw new UnsupportedError(`shift ${[count, ...extraArgs].join(' ')}`);
  if (Number(count) >= state.args.length) return 1;
  state.args = state.args.toSpliced(1, Number(count));
  return 0;
};

export const variableBuiltins: Readonly<Record<string, Builtin>> = {
  export: exportVariables,
  local,
  unset,
  set,
  shift,
};
