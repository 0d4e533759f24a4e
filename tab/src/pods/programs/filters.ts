// Text filters of the simulated shell, such as tr, column, diff and envsubst. A `Task` is a simulated
// process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a
// value.

import { unifiedHunks } from '@kubelab/kubectl';
import { md5 } from '@noble/hashes/legacy.js';
import { sha256 } from '@noble/hashes/sha2.js';
import type { Program } from '../system/contract.js';
import { enforceLengthLimit, ProgramError } from '../system/errors.js';
import { resolveEscapes } from '../system/escapes.js';
import { Options } from '../system/options.js';
import { readAllText } from '../system/pipe.js';
import { printLines, readInputs } from '../system/task.js';
import { readAllLines } from './text.js';

const characterClasses = new Map(
  Object.entries({
    lower: 'a-z',
    upper: 'A-Z',
    digit: '0-9',
    alpha: 'A-Za-z',
    alnum: '0-9A-Za-z',
    space: ' \t-\r',
    blank: ' \t',
  }),
);

function expandCharacterSet(set = ''): string[] {
  const expandRange = (_all: string, first: string, last: string) =>
    Array.from({ length: last.charCodeAt(0) - first.charCodeAt(0) + 1 }, (_, at) =>
      String.fromCharCode(first.charCodeAt(0) + at),
    ).join('');
  return [
    ...resolveEscapes(set)
      .replace(/\[:(\w+):\]/g, (className, name: string) => characterClasses.get(name) ?? className)
      .replace(/([\t-~])-([\t-~])/g, expandRange),
  ];
}

const tr: Program = async (task, args) => {
  const options = new Options(args, 'd s c');
  const [sourceSet, targetSet] = [
    expandCharacterSet(options.positionals[0]),
    expandCharacterSet(options.positionals[1]),
  ];
  const setsMin = options.has('d') === options.has('s') ? 2 : 1;
  const setsMax = options.has('d') ? setsMin : 2;
  if (sourceSet.length === 0 || options.positionals.length < setsMin || options.positionals.length > setsMax)
    throw new ProgramError(
      'usage: tr [-cs] SET1 SET2, tr [-c] -d SET, tr [-c] -s SET, or tr [-c] -ds SET1 SET2',
    );
  const squeezeSet = new Set(targetSet.length > 0 ? targetSet : sourceSet);
  let lastOutput = '';
  const translate = (character: string) => {
    const at = sourceSet.indexOf(character);
    // With -c, the characters outside of the set are selected.
    const isSelected = at < 0 === options.has('c');
    const result = isSelected ? (targetSet[at] ?? targetSet.at(-1) ?? character) : character;
    if (
      (isSelected && options.has('d')) ||
      (options.has('s') && result === lastOutput && squeezeSet.has(result))
    )
      return '';
    lastOutput = result;
    return result;
  };
  for await (const text of task.stdin) task.stdout([...text].map(translate).join(''));
  return 0;
};

/** Formats rows as lines with aligned columns. */
export function formatTable(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows)
    for (const [at, cell] of row.entries()) widths[at] = Math.max(widths[at] ?? 0, cell.length);
  // The output is accumulated only to enforce the size limit.
  let totalOutput = '';
  return rows.map((row) => {
    const line = row
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd();
    totalOutput = enforceLengthLimit(totalOutput + line);
    return line;
  });
}

const column: Program = async (task, args) => {
  const options = new Options(args, 't s=');
  if (!options.has('t')) throw new ProgramError("only 'column -t' is simulated");
  const lines = (await readAllLines(task, options.positionals)).filter((line) => line.trim() !== '');
  return printLines(task, formatTable(lines.map((line) => line.trim().split(options.text('s') ?? /\s+/))));
};

const paste: Program = async (task, args) => {
  const options = new Options(args, 's d=');
  if (!options.has('s')) throw new ProgramError("only 'paste -s' is simulated");
  return printLines(task, [
    (await readAllLines(task, options.positionals)).join(resolveEscapes(options.text('d') ?? '\t').charAt(0)),
  ]);
};

/** Prints the unified format, as BusyBox does. */
const diff: Program = async (task, args) => {
  const options = new Options(args, 'u q');
  const [first, second] = options.positionals;
  if (first === undefined || second === undefined) throw new ProgramError('specify two files', 2);
  const read = (name: string) => readAllText(readInputs(task, [name]));
  const lines = unifiedHunks({ before: await read(first), after: await read(second) });
  if (lines.length === 0) return 0;
  printLines(
    task,
    options.has('q') ? [`Files ${first} and ${second} differ`] : [`--- ${first}`, `+++ ${second}`, ...lines],
  );
  return 1;
};

const envsubst: Program = async (task, [shellFormat]) => {
  const expandVariable = (reference: string, braced?: string, name = braced ?? '') =>
    shellFormat === undefined || shellFormat.split(/\W+/).includes(name)
      ? (task.env.get(name) ?? '')
      : reference;
  for await (const text of task.stdin)
    task.stdout(text.replace(/\$\{(\w+)\}|\$([A-Za-z_]\w*)/g, expandVariable));
  return 0;
};

const createLineFilter =
  (transform: (lines: string[]) => string[]): Program =>
  async (task, args) =>
    printLines(task, transform(await readAllLines(task, new Options(args, '').positionals)));

const createChecksumProgram =
  (hash: (bytes: Uint8Array) => Uint8Array): Program =>
  async (task, args) => {
    for (const name of args.length > 0 ? args : ['-']) {
      const digest = hash(Buffer.from(await readAllText(readInputs(task, [name]))));
      task.stdout(`${Buffer.from(digest).toString('hex')}  ${name}\n`);
    }
    return 0;
  };

export const filterPrograms: Readonly<Record<string, Program>> = {
  tr,
  column,
  paste,
  diff,
  envsubst,
  tac: createLineFilter((lines) => lines.reverse()),
  rev: createLineFilter((lines) => lines.map((line) => [...line].reverse().join(''))),
  md5sum: createChecksumProgram(md5),
  sha256sum: createChecksumProgram(sha256),
};
