import { limited, ProgramError } from '../system/errors.js';
import { calculate } from './arithmetic.js';
import type { Command, Part, Word } from './syntax.js';

const fieldsMax = 10_000;

export interface Expansions {
  /** `$1`, `$2`, ... */
  readonly args: readonly string[];
  readonly variable: (name: string) => string;
  readonly output: (command: Command) => Promise<string>;
}

/** Expands a word that is not split: a value, the name of a file, a here-document. */
export async function textOf(word: Word, from: Expansions): Promise<string> {
  let text = '';
  for (const part of word) text = limited(text + (await partText(part, from)));
  return text;
}

/** Expands words, and splits the results of unquoted expansions at white space. */
export async function fieldsOf(words: readonly Word[], from: Expansions): Promise<string[]> {
  const fields: string[] = [];
  let line = '';
  for (const word of words.flatMap((given) => withArgs(given, from))) {
    let field: string | undefined;
    for (const part of word) {
      const text = await partText(part, from);
      line = limited(line + text);
      const [first = '', ...others] = part.isQuoted ? [text] : text.split(/\s+/);
      if (first !== '' || part.isQuoted) field = (field ?? '') + first;
      for (const next of others) {
        if (field !== undefined) fields.push(field);
        field = next === '' ? undefined : next;
      }
    }
    if (field !== undefined) fields.push(field);
  }
  if (fields.length > fieldsMax)
    throw new ProgramError(`a command may have at most ${fieldsMax} arguments`, 2);
  return fields;
}

/** `"$@"` stands for one word for each argument. */
function withArgs(word: Word, { args }: Expansions): Word[] {
  const [part, ...more] = word.filter((given) => given.kind !== 'text' || given.text !== '');
  const isAll = part?.kind === 'variable' && part.name === '@' && part.isQuoted && more.length === 0;
  return isAll ? args.map((text) => [{ kind: 'text', text, isQuoted: true }]) : [word];
}

async function partText(part: Part, from: Expansions): Promise<string> {
  switch (part.kind) {
    case 'text':
      return part.text;
    case 'variable':
      return from.variable(part.name) || textOf(part.otherwise ?? [], from);
    case 'output':
      return (await from.output(part.command)).replace(/(?<!\n)\n+$/, '');
    case 'arithmetic':
      return String(calculate(await textOf(part.expression, from), from.variable));
  }
}
