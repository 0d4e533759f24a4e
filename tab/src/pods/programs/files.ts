import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { numberOf, Options } from '../system/options.js';
import { inputOf, pathOf, printLines, readFile } from '../system/task.js';

const cat: Program = async (task, args) => {
  for await (const text of inputOf(task, new Options(args, '').words)) task.stdout(text);
  return 0;
};

const ls: Program = (task, args) => {
  const options = new Options(args, 'l a h 1');
  const { files } = task.system;
  const lineOf = (name: string, path: string) => {
    const text = files.read(path);
    const details = `${text === undefined ? 'drwxr-xr-x' : '-rw-r--r--'} ${String(text?.length ?? 0).padStart(7)}`;
    return options.has('l') ? `${details} ${name}` : name;
  };
  for (const name of options.words.length === 0 ? ['.'] : options.words) {
    const path = pathOf(task, name);
    if (!files.exists(path)) throw new ProgramError(`${name}: No such file or directory`);
    printLines(
      task,
      files.list(path)?.map((entry) => lineOf(entry, `${path}/${entry}`)) ?? [lineOf(name, path)],
    );
  }
  return 0;
};

const rm: Program = (task, args) => {
  const options = new Options(args, 'r|R f');
  const { files } = task.system;
  for (const name of options.words) {
    const path = pathOf(task, name);
    if (!files.exists(path) && !options.has('f'))
      throw new ProgramError(`can't remove '${name}': No such file or directory`);
    if (files.list(path) !== undefined && !options.has('r'))
      throw new ProgramError(`'${name}' is a directory`);
    files.remove(path);
  }
  return 0;
};

function copy(
  task: Task,
  args: readonly string[],
  { removesSource }: { readonly removesSource: boolean },
): number {
  const { files } = task.system;
  const sources = new Options(args, 'f').words;
  const target = pathOf(task, sources.pop() ?? '');
  if (sources.length === 0) throw new ProgramError('name a file and its target');
  for (const source of sources) {
    const path =
      files.list(target) === undefined ? target : pathOf(task, `${target}/${source.split('/').at(-1)}`);
    files.write(path, readFile(task, source));
    if (removesSource && path !== pathOf(task, source)) files.remove(pathOf(task, source));
  }
  return 0;
}

const touch: Program = (task, args) => {
  const { files } = task.system;
  for (const name of new Options(args, '').words)
    if (!files.exists(pathOf(task, name))) files.write(pathOf(task, name), '');
  return 0;
};

const mkdir: Program = (task, args) => {
  for (const name of new Options(args, 'p').words) task.system.files.makeFolder(pathOf(task, name));
  return 0;
};

const tee: Program = async (task, args) => {
  const options = new Options(args, 'a');
  const { files } = task.system;
  const paths = options.words.map((name) => pathOf(task, name));
  if (!options.has('a')) for (const path of paths) files.write(path, '');
  for await (const text of task.stdin) {
    task.stdout(text);
    for (const path of paths) files.write(path, (files.read(path) ?? '') + text);
  }
  return 0;
};

const comparisons = new Map<string, (a: string, b: string) => boolean>([
  ['=', (a, b) => a === b],
  ['==', (a, b) => a === b],
  ['!=', (a, b) => a !== b],
  ['-eq', (a, b) => numberOf(a) === numberOf(b)],
  ['-ne', (a, b) => numberOf(a) !== numberOf(b)],
  ['-lt', (a, b) => numberOf(a) < numberOf(b)],
  ['-le', (a, b) => numberOf(a) <= numberOf(b)],
  ['-gt', (a, b) => numberOf(a) > numberOf(b)],
  ['-ge', (a, b) => numberOf(a) >= numberOf(b)],
]);

function holds(task: Task, args: readonly string[]): boolean {
  const [first = '', second = '', third = ''] = args;
  if (args.length < 2) return first !== '';
  const { files } = task.system;
  const path = pathOf(task, second);
  const facts = new Map([
    ['-z', second === ''],
    ['-n', second !== ''],
    ['-e', files.exists(path)],
    ['-f', files.read(path) !== undefined],
    ['-s', Boolean(files.read(path))],
    ['-d', files.list(path) !== undefined],
  ]);
  const result = args.length === 2 ? facts.get(first) : comparisons.get(second)?.(first, third);
  if (result === undefined || args.length > 3)
    throw new ProgramError(`${args.join(' ')}: unknown operand`, 2);
  return result;
}

const test: Program = (task, args) => {
  const isNegated = args[0] === '!';
  return holds(task, args.slice(isNegated ? 1 : 0)) === isNegated ? 1 : 0;
};

export const filePrograms: Readonly<Record<string, Program>> = {
  cat,
  ls,
  rm,
  cp: (task, args) => copy(task, args, { removesSource: false }),
  mv: (task, args) => copy(task, args, { removesSource: true }),
  touch,
  mkdir,
  tee,
  pwd: (task) => printLines(task, [pathOf(task, '.')]),
  test,
  '[': (task, args) => {
    if (args.at(-1) !== ']') throw new ProgramError('missing ]', 2);
    return test(task, args.slice(0, -1));
  },
};
