import { compilePattern } from '@kubelab/api';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { numberOf, Options } from '../system/options.js';
import { linesOf, wholeText } from '../system/pipe.js';
import { inputOf, pathOf, printLines, sleep } from '../system/task.js';

const followMs = 1_000;
const contextLinesMax = 1_000;

async function allLines(task: Task, names: readonly string[]): Promise<string[]> {
  const text = await wholeText(inputOf(task, names));
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

/**
 * Converts a basic regular expression to an extended one. In a basic one, `|`, `+`, `?`, parentheses and
 * braces are operators only after a backslash.
 */
function extended(basic: string): string {
  return basic.replace(/\\.|[|+?(){}]/g, (token) =>
    token.length === 1 ? `\\${token}` : token.replace(/\\(?=[|+?(){}])/, ''),
  );
}

function patternOf(options: Options) {
  const given = options.has('e') ? options.all('e') : options.words.splice(0, 1);
  if (given.length === 0) throw new ProgramError('name a pattern', 2);
  const sources = given.map((text) => {
    if (options.has('F')) return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    return options.has('E') ? text : extended(text);
  });
  const edge = options.has('w') ? '\\b' : '';
  try {
    return compilePattern(`${options.has('i') ? '(?i)' : ''}${edge}(?:${sources.join('|')})${edge}`);
  } catch (error) {
    throw error instanceof SyntaxError ? new ProgramError(error.message, 2) : error;
  }
}

const grep: Program = async (task, args) => {
  const options = new Options(args, 'i v c q n o w E F e= A= B= C=');
  const pattern = patternOf(options);
  const context = (name: string) => Math.min(contextLinesMax, options.number(name, options.number('C', 0)));
  const before: string[] = [];
  let [matches, number, leftAfter] = [0, 0, 0];
  for await (const line of linesOf(inputOf(task, options.words))) {
    number += 1;
    const isMatch = pattern.test(line) !== options.has('v');
    if (isMatch && options.has('q')) return 0;
    matches += isMatch ? 1 : 0;
    if (options.has('c')) continue;
    const shown = options.has('n') ? `${number}${isMatch ? ':' : '-'}${line}` : line;
    if (isMatch) printLines(task, options.has('o') ? pattern.all(line, -1) : [...before.splice(0), shown]);
    else if (leftAfter > 0) printLines(task, [shown]);
    else if (before.push(shown) > context('B')) before.shift();
    leftAfter = isMatch ? context('A') : leftAfter - 1;
  }
  if (options.has('c')) printLines(task, [String(matches)]);
  return matches > 0 ? 0 : 1;
};

/** `-5` stands for `-n 5`. */
const withCount = (args: readonly string[]) => args.map((word) => word.replace(/^-(?=\d+$)/, '-n'));

const head: Program = async (task, args) => {
  const options = new Options(withCount(args), 'n=');
  let left = options.number('n', 10);
  for await (const line of linesOf(inputOf(task, options.words))) {
    if (left > 0) printLines(task, [line]);
    left -= 1;
    if (left <= 0) break;
  }
  return 0;
};

const tail: Program = async (task, args) => {
  const options = new Options(withCount(args), 'n= f F');
  const [name] = options.words;
  const current = () => task.system.files.read(pathOf(task, name ?? ''));
  const lines = options.has('F') && current() === undefined ? [] : await allLines(task, options.words);
  const count = options.number('n', 10);
  printLines(
    task,
    lines.slice(Math.max(0, options.text('n')?.startsWith('+') ? count - 1 : lines.length - count)),
  );
  while (name !== undefined && (options.has('f') || options.has('F'))) {
    const known = current() ?? '';
    await sleep(task, followMs);
    const text = current() ?? '';
    task.stdout(text.startsWith(known) ? text.slice(known.length) : text);
  }
  return 0;
};

const wc: Program = async (task, args) => {
  const options = new Options(args, 'l w c');
  const text = await wholeText(inputOf(task, options.words));
  const counts = Object.entries({
    l: text.split('\n').length - 1,
    w: text.match(/\S+/g)?.length ?? 0,
    c: Buffer.byteLength(text),
  });
  const chosen = counts.filter(([name]) => options.has(name));
  const numbers = (chosen.length > 0 ? chosen : counts).map(([, count]) => count);
  return printLines(task, [[...numbers, ...options.words].join(' ')]);
};

const sort: Program = async (task, args) => {
  const options = new Options(args, 'n r u');
  const lines = (await allLines(task, options.words)).sort();
  if (options.has('n')) lines.sort((a, b) => (Number.parseFloat(a) || 0) - (Number.parseFloat(b) || 0));
  if (options.has('r')) lines.reverse();
  return printLines(task, options.has('u') ? [...new Set(lines)] : lines);
};

const uniq: Program = async (task, args) => {
  const options = new Options(args, 'c');
  const groups: { readonly line: string; count: number }[] = [];
  for (const line of await allLines(task, options.words)) {
    const last = groups.at(-1);
    if (last?.line === line) last.count += 1;
    else groups.push({ line, count: 1 });
  }
  return printLines(
    task,
    groups.map(({ line, count }) => (options.has('c') ? `${String(count).padStart(7)} ${line}` : line)),
  );
};

const cut: Program = async (task, args) => {
  const options = new Options(args, 'd= f=');
  const delimiter = options.text('d') ?? '\t';
  const numbers = (options.text('f') ?? '').split(',').map((text) => numberOf(text));
  for await (const line of linesOf(inputOf(task, options.words))) {
    const fields = line.split(delimiter).filter((_, at) => numbers.includes(at + 1));
    printLines(task, [line.includes(delimiter) ? fields.join(delimiter) : line]);
  }
  return 0;
};

const base64: Program = async (task, args) => {
  const options = new Options(args, 'd|decode w=');
  const text = await wholeText(inputOf(task, options.words));
  if (!options.has('d')) return printLines(task, [Buffer.from(text).toString('base64')]);
  if (/[^A-Za-z\d+/=\s]/.test(text)) throw new ProgramError('invalid input');
  task.stdout(Buffer.from(text, 'base64').toString());
  return 0;
};

export const textPrograms: Readonly<Record<string, Program>> = {
  grep,
  head,
  tail,
  wc,
  sort,
  uniq,
  cut,
  base64,
};
