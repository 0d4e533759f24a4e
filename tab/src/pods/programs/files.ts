// File commands of the simulated shell, such as cat, ls, find, cp and rm. A `Task` is a simulated process. In
// the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.

import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { linesOf } from '../system/pipe.js';
import { printLines, readFile, readInputs, resolvePath } from '../system/task.js';
import { matchesWildcards } from '../system/wildcards.js';

const cat: Program = async (task, args) => {
  const options = new Options(args, 'n');
  const input = readInputs(task, options.positionals);
  let lineNumber = 0;
  if (!options.has('n')) for await (const text of input) task.stdout(text);
  else for await (const line of linesOf(input)) task.stdout(`${String(++lineNumber).padStart(6)}\t${line}\n`);
  return 0;
};

/**
 * Lists a path recursively. Each result starts with `name` as the user typed it. Throws ProgramError if the
 * path does not exist.
 */
function listTree(task: Task, name: string): string[] {
  return task.system.files
    .walk(requirePath(task, name))
    .map((subpath) => (subpath === '' ? name : name.replace(/\/$/, '') + subpath));
}

function requirePath(task: Task, name: string): string {
  if (task.system.files.exists(resolvePath(task, name))) return resolvePath(task, name);
  throw new ProgramError(`${name}: No such file or directory`);
}

const ls: Program = (task, args) => {
  const options = new Options(args, 'l|n a|A h 1 d R r t L');
  const { files } = task.system;
  const formatEntry = (name: string, path: string) => {
    const text = files.read(path);
    const details = `${text === undefined ? 'drwxr-xr-x' : '-rw-r--r--'} ${String(text?.length ?? 0).padStart(7)}`;
    return options.has('l') ? `${details} ${name}` : name;
  };
  const names = (options.positionals.length === 0 ? ['.'] : options.positionals).flatMap((name) =>
    options.has('R')
      ? listTree(task, name).filter((subpath) => subpath === name || files.list(resolvePath(task, subpath)))
      : name,
  );
  for (const [at, name] of names.entries()) {
    const path = requirePath(task, name);
    const entries = options.has('d')
      ? undefined
      : files.list(path)?.filter((entry) => options.has('a') || !entry.startsWith('.'));
    if (entries && names.length > 1) task.stdout(`${at > 0 ? '\n' : ''}${name}:\n`);
    if (options.has('r')) entries?.reverse();
    printLines(
      task,
      entries?.map((entry) => formatEntry(entry, `${path}/${entry}`)) ?? [formatEntry(name, path)],
    );
  }
  return 0;
};

const baseName = (path: string) => path.split('/').findLast(Boolean) ?? '/';

const find: Program = (task, args) => {
  const options = new Options(
    args.map((word) => word.replace(/^-(?=\w)/, '--')),
    'name= type= maxdepth=',
  );
  const depthOf = (name: string) => name.split('/').filter(Boolean).length;
  const typeOf = (name: string) =>
    task.system.files.read(resolvePath(task, name)) === undefined ? 'd' : 'f';
  const matchingPaths = (options.positionals.length === 0 ? ['.'] : options.positionals)
    .flatMap((rootPath) =>
      listTree(task, rootPath).filter(
        (name) => depthOf(name) - depthOf(rootPath) <= options.number('maxdepth', name.length),
      ),
    )
    .filter((name) => options.all('type').every((type) => type === typeOf(name)))
    .filter((name) => options.all('name').every((pattern) => matchesWildcards(pattern, baseName(name))));
  return printLines(task, matchingPaths);
};

/**
 * Implements chmod and chown. Simulated files have neither modes nor owners, so only their existence is
 * checked.
 */
const ignoreModeChange: Program = (task, args) => {
  for (const name of args.filter((word) => word !== '-R').slice(1)) requirePath(task, name);
  return 0;
};

const du: Program = (task, args) => {
  const options = new Options(args, 's h k');
  const readText = (name: string) => task.system.files.read(resolvePath(task, name));
  const sizeOf = (rootPath: string) =>
    listTree(task, rootPath).reduce((sum, name) => sum + (readText(name)?.length ?? 0), 0);
  const names = (options.positionals.length === 0 ? ['.'] : options.positionals).flatMap((rootPath) =>
    listTree(task, rootPath)
      .filter((name) => name === rootPath || (!options.has('s') && readText(name) === undefined))
      .reverse(),
  );
  return printLines(
    task,
    names.map((name) => `${Math.ceil(sizeOf(name) / 1_024)}${options.has('h') ? 'K' : ''}\t${name}`),
  );
};

const rmdir: Program = (task, names) => {
  const nonEmptyName = names.find((name) => task.system.files.list(requirePath(task, name))?.length !== 0);
  if (nonEmptyName !== undefined) throw new ProgramError(`'${nonEmptyName}' is not an empty directory`);
  return rm(task, ['-r', ...names]);
};

const rm: Program = (task, args) => {
  const options = new Options(args, 'r|R f');
  const { files } = task.system;
  for (const name of options.positionals) {
    const path = resolvePath(task, name);
    if (!files.exists(path) && !options.has('f'))
      throw new ProgramError(`can't remove '${name}': No such file or directory`);
    if (files.list(path) !== undefined && !options.has('r'))
      throw new ProgramError(`'${name}' is a directory`);
    files.remove(path);
  }
  return 0;
};

function copyOrMove(
  task: Task,
  args: readonly string[],
  { removesSource }: { readonly removesSource: boolean },
): number {
  const { files } = task.system;
  const options = new Options(args, 'f r|R|a p L');
  const sources = options.positionals;
  const target = resolvePath(task, sources.pop() ?? '');
  if (sources.length === 0) throw new ProgramError('specify a source and a destination');
  for (const source of sources) {
    const path =
      files.list(target) === undefined ? target : resolvePath(task, `${target}/${baseName(source)}`);
    const rootPath = resolvePath(task, source);
    if (path.startsWith(`${rootPath.replace(/\/$/, '')}/`))
      throw new ProgramError(`cannot copy '${source}' into itself`);
    const isRecursive = removesSource || options.has('r');
    for (const subpath of files.walk(rootPath))
      if (isRecursive && files.list(rootPath + subpath)) files.makeFolder(path + subpath);
      else files.write(path + subpath, readFile(task, source + subpath));
    if (removesSource && path !== resolvePath(task, source)) files.remove(resolvePath(task, source));
  }
  return 0;
}

const touch: Program = (task, args) => {
  const { files } = task.system;
  for (const name of new Options(args, '').positionals)
    if (!files.exists(resolvePath(task, name))) files.write(resolvePath(task, name), '');
  return 0;
};

const mkdir: Program = (task, args) => {
  for (const name of new Options(args, 'p').positionals)
    task.system.files.makeFolder(resolvePath(task, name));
  return 0;
};

const tee: Program = async (task, args) => {
  const options = new Options(args, 'a');
  const { files } = task.system;
  const paths = options.positionals.map((name) => resolvePath(task, name));
  if (!options.has('a')) for (const path of paths) files.write(path, '');
  for await (const text of task.stdin) {
    task.stdout(text);
    for (const path of paths) files.write(path, (files.read(path) ?? '') + text);
  }
  return 0;
};

export const filePrograms: Readonly<Record<string, Program>> = {
  cat,
  ls,
  less: cat,
  more: cat,
  find,
  rmdir,
  du,
  chmod: ignoreModeChange,
  chown: ignoreModeChange,
  basename: (task, [path = '', suffix]) =>
    printLines(task, [baseName(suffix && path.endsWith(suffix) ? path.slice(0, -suffix.length) : path)]),
  dirname: (task, [path = '']) =>
    printLines(task, [path.includes('/') ? path.slice(0, path.lastIndexOf('/')) || '/' : '.']),
  rm,
  cp: (task, args) => copyOrMove(task, args, { removesSource: false }),
  mv: (task, args) => copyOrMove(task, args, { removesSource: true }),
  touch,
  mkdir,
  tee,
  pwd: (task) => printLines(task, [resolvePath(task, '.')]),
};
