// The `echo` and `printf` commands of the simulated shell.

import { parseInteger } from '../sh/arithmetic.js';
import type { Program } from '../system/contract.js';
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { resolveEscapes } from '../system/escapes.js';
import { applyFormat, type FormatArguments } from '../system/format.js';

export const echo: Program = (task, args) => {
  const words = [...args];
  let flags = '';
  while (/^-[neE]+$/.test(words[0] ?? '')) flags += words.shift();
  const hasEscapes = flags.lastIndexOf('e') > flags.lastIndexOf('E');
  const text = words.map((word) => (hasEscapes ? resolveEscapes(word, 'echo') : word)).join(' ');
  task.stdout(flags.includes('n') ? text : `${text}\n`);
  return 0;
};

/** Repeats the format until it has used all arguments. */
export const printf: Program = (task, args) => {
  const [firstArg = ''] = args;
  if (/^-./s.test(firstArg) && firstArg !== '--')
    throw new UnsupportedError(`the option ${firstArg.slice(0, 2)}`);
  const [format, ...values] = args.slice(firstArg === '--' ? 1 : 0);
  if (format === undefined) throw new ProgramError('usage: printf FORMAT [ARGUMENT...]', 2);
  for (;;) {
    const countBefore = values.length;
    task.stdout(applyFormat(format, createArgumentReader(values)));
    if (values.length === 0 || values.length === countBefore) return 0;
  }
};

/**
 * Supplies the arguments for a format's conversions by removing them from the front of `values`. A missing
 * value counts as empty, or as 0.
 */
function createArgumentReader(values: string[]): FormatArguments {
  return {
    convertLiteral: (text) => resolveEscapes(text),
    nextText: (letter) => {
      const text = values.shift() ?? '';
      if (letter === 'b') return resolveEscapes(text, 'argument');
      return letter === 'c' && text === '' ? '\0' : text;
    },
    nextInteger: (letter) => {
      const text = values.shift() || '0';
      const value = parseInteger(text);
      if (value === undefined || value !== BigInt.asIntN(64, value)) {
        throw new UnsupportedError(`'${text}' for %${letter}, which requires a 64-bit integer`);
      }
      return value;
    },
    nextFloat: () => {
      const text = values.shift() || '0';
      if (!/^\s*[-+]?(\d{1,99}(\.\d{0,99})?|\.\d{1,99})(e[-+]?\d{1,2})?$/i.test(text)) {
        throw new UnsupportedError(`'${text}' for a conversion that requires a decimal number`);
      }
      return Number(text);
    },
  };
}
