import type { Task } from '../../system/contract.js';
import { enforceLengthLimit, ProgramError, UnsupportedError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import { readInputs, resolvePath } from '../../system/task.js';
import { Editor, type Line } from './editor.js';
import { parseSed } from './parse.js';

/** Everything after the `i` is the suffix of the backup file, so `-ie` is not `-i -e`. */
const inPlaceWithSuffix = /^(-[nEr]*i|--in-place(?==))=?(.+)$/s;
const missingFileExitCode = 2;

/** The `sed` command of the simulated shell. It supports a subset of GNU sed. */
export async function sed(task: Task, args: readonly string[]): Promise<number> {
  const backupSuffix = args.map((word) => inPlaceWithSuffix.exec(word)?.[2]).findLast(Boolean);
  if (backupSuffix !== undefined && /[*/]/.test(backupSuffix))
    throw new UnsupportedError('* and / in the suffix of -i');
  // In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.
  const options = new Options(
    args.map((word) => word.replace(inPlaceWithSuffix, '$1')),
    'n|quiet|silent E|r|regexp-extended i|in-place e|expression=',
  );
  const scripts = options.has('e') ? options.all('e') : options.positionals.splice(0, 1);
  if (scripts.length === 0 || (options.has('i') && options.positionals.length === 0)) {
    throw new ProgramError("usage: sed [-nEi] 'SCRIPT' [FILE...]");
  }
  const commands = parseSed(scripts.join('\n'), { isExtended: options.has('E') });
  const { files } = task.system;
  const missingFiles = options.positionals.filter(
    (name) => name !== '-' && files.read(resolvePath(task, name)) === undefined,
  );
  for (const name of missingFiles) task.stderr(`sed: can't read ${name}: No such file or directory\n`);
  const fileNames =
    options.positionals.length === 0
      ? ['-']
      : options.positionals.filter((name) => !missingFiles.includes(name));
  const runScript = (inputs: readonly string[], write: (text: string) => void) =>
    new Editor({ commands, lines: readLines(task, inputs), write, isQuiet: options.has('n') }).run();
  if (options.has('i')) {
    for (const name of fileNames) {
      const path = resolvePath(task, name);
      let text = '';
      const hasQuit = await runScript([name], (piece) => {
        text = enforceLengthLimit(text + piece);
      });
      if (backupSuffix !== undefined) files.write(path + backupSuffix, files.read(path) ?? '');
      files.write(path, text);
      if (hasQuit) break;
    }
  } else {
    await runScript(fileNames, task.stdout);
  }
  return missingFiles.length > 0 ? missingFileExitCode : 0;
}

async function* readLines(task: Task, fileNames: readonly string[]): AsyncGenerator<Line> {
  for (const name of fileNames) {
    let partialLine = '';
    for await (const piece of readInputs(task, [name])) {
      const texts = enforceLengthLimit(partialLine + piece).split('\n');
      partialLine = texts.pop() ?? '';
      for (const text of texts) yield { text, hasNewline: true };
    }
    if (partialLine !== '') yield { text: partialLine, hasNewline: false };
  }
}
