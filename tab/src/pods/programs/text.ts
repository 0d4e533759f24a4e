// Text commands of the simulated shell, such as head, tail, wc, sort and cut. A `Task` is a simulated
// process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a
// value.

import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options, parseNumber } from '../system/options.js';
import { linesOf, readAllText } from '../system/pipe.js';
import { printLines, readInputs, resolvePath, sleep } from '../system/task.js';
import { grep } from './grep.js';

const followPollMs = 1_000;

export async function readAllLines(task: Task, names: readonly string[]): Promise<string[]> {
  const text = await readAllText(readInputs(task, names));
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

/** `-5` stands for `-n 5`. */
const expandCountShorthand = (args: readonly string[]) =>
  args.map((word) => word.replace(/^-(?=\d+$)/, args.includes('-n') ? '-' : '-n'));

const head: Program = async (task, args) => {
  const options = new Options(expandCountShorthand(args), 'n|lines= c=');
  if (options.has('c')) {
    task.stdout((await readAllText(readInputs(task, options.positionals))).slice(0, options.number('c', 0)));
    return 0;
  }
  let remainingLines = options.number('n', 10);
  if (remainingLines < 0)
    return printLines(task, (await readAllLines(task, options.positionals)).slice(0, remainingLines));
  for await (const line of linesOf(readInputs(task, options.positionals))) {
    if (remainingLines > 0) printLines(task, [line]);
    remainingLines -= 1;
    if (remainingLines <= 0) break;
  }
  return 0;
};

const tail: Program = async (task, args) => {
  const options = new Options(expandCountShorthand(args), 'n= f F');
  const [name] = options.positionals;
  const readContent = () => task.system.files.read(resolvePath(task, name ?? ''));
  const lines =
    options.has('F') && readContent() === undefined ? [] : await readAllLines(task, options.positionals);
  const count = options.number('n', 10);
  printLines(
    task,
    lines.slice(Math.max(0, options.text('n')?.startsWith('+') ? count - 1 : lines.length - count)),
  );
  while (name !== undefined && (options.has('f') || options.has('F'))) {
    const previousText = readContent() ?? '';
    await sleep(task, followPollMs);
    const text = readContent() ?? '';
    task.stdout(text.startsWith(previousText) ? text.slice(previousText.length) : text);
  }
  return 0;
};

const wc: Program = async (task, args) => {
  const options = new Options(args, 'l w c');
  const text = await readAllText(readInputs(task, options.positionals));
  const counts = Object.entries({
    l: text.split('\n').length - 1,
    w: text.match(/\S+/g)?.length ?? 0,
    c: Buffer.byteLength(text),
  });
  const selectedCounts = counts.filter(([name]) => options.has(name));
  const numbers = (selectedCounts.length > 0 ? selectedCounts : counts).map(([, count]) => count);
  return printLines(task, [[...numbers, ...options.positionals].join(' ')]);
};

const sort: Program = async (task, args) => {
  const options = new Options(args, 'n|numeric|numeric-sort h V f r|reverse u k|key= t=');
  const flags = ['n', 'h', 'V', 'f', 'r'].filter((name) => options.has(name)).join('');
  const comparators = (options.has('k') ? options.all('k') : ['']).map((key) =>
    createComparator(key, flags, options.text('t')),
  );
  const compareByKeys = (a: string, b: string) =>
    comparators.reduce((result, compare) => result || compare(a, b), 0);
  const tieBreaker = createComparator('', options.has('r') ? 'r' : '', undefined);
  const lines = (await readAllLines(task, options.positionals)).sort(
    (a, b) => compareByKeys(a, b) || (options.has('u') ? 0 : tieBreaker(a, b)),
  );
  return printLines(
    task,
    lines.filter(
      (line, at) => !options.has('u') || at === 0 || compareByKeys(line, lines[at - 1] ?? '') !== 0,
    ),
  );
};

/** `key` is like `2,3nr`, or empty for the whole line. */
function createComparator(key: string, commonFlags: string, separator: string | undefined) {
  const [first, last] = key.match(/\d+/g)?.map(Number) ?? [];
  const flags = key.replace(/[\d,]/g, '') || commonFlags;
  const sortKey = (line: string) => {
    const fields = separator === undefined ? line.trim().split(/\s+/) : line.split(separator);
    const text = first === undefined ? line : fields.slice(first - 1, last).join(separator ?? ' ');
    const unit = flags.includes('h') ? 'KMGT'.indexOf(/^ *[\d.]+(.)/.exec(text)?.[1] ?? ' ') + 1 : 0;
    if (/[nh]/.test(flags)) return (Number.parseFloat(text) || 0) * 1_024 ** unit;
    if (flags.includes('V')) return text.replace(/\d+/g, (digits) => digits.padStart(16, '0'));
    return flags.includes('f') ? text.toUpperCase() : text;
  };
  return (a: string, b: string) =>
    (Number(sortKey(a) > sortKey(b)) - Number(sortKey(a) < sortKey(b))) * (flags.includes('r') ? -1 : 1);
}

const uniq: Program = async (task, args) => {
  const options = new Options(args, 'c d u');
  const groups: { readonly line: string; count: number }[] = [];
  for (const line of await readAllLines(task, options.positionals)) {
    const last = groups.at(-1);
    if (last?.line === line) last.count += 1;
    else groups.push({ line, count: 1 });
  }
  return printLines(
    task,
    groups
      .filter(({ count }) => !options.has(count > 1 ? 'u' : 'd'))
      .map(({ line, count }) => (options.has('c') ? `${String(count).padStart(7)} ${line}` : line)),
  );
};

const cut: Program = async (task, args) => {
  const options = new Options(args, 'd|delimiter= f|fields= c|b=');
  const delimiter = options.has('c') ? '' : (options.text('d') ?? '\t');
  const ranges = (options.text('c') ?? options.text('f') ?? '').split(',').map((range) => {
    const [first, last = first] = range.replace(/^-/, '1-').split('-');
    return { first: parseNumber(first), last: last === '' ? Number.POSITIVE_INFINITY : parseNumber(last) };
  });
  for await (const line of linesOf(readInputs(task, options.positionals))) {
    const fields = line
      .split(delimiter)
      .filter((_, at) => ranges.some(({ first, last }) => first <= at + 1 && at < last));
    printLines(task, [line.includes(delimiter) ? fields.join(delimiter) : line]);
  }
  return 0;
};

const base64: Program = async (task, args) => {
  const options = new Options(args, 'd|D|decode w|wrap=');
  const text = await readAllText(readInputs(task, options.positionals));
  if (!options.has('d')) return printLines(task, [Buffer.from(text).toString('base64')]);
  if (/[^A-Za-z\d+/=\s]/.test(text)) throw new ProgramError('invalid input');
  task.stdout(Buffer.from(text, 'base64').toString());
  return 0;
};

export const textPrograms: Readonly<Record<string, Program>> = {
  grep,
  egrep: (task, args) => grep(task, ['-E', ...args]),
  head,
  tail,
  wc,
  sort,
  uniq,
  cut,
  base64,
};
