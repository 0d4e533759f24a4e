import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { linesOf } from '../system/pipe.js';
import { compilePosix, compileRe2, escapeRegex, translateRegex } from '../system/regex.js';
import { printLines, readInputs, resolvePath } from '../system/task.js';

const contextLinesMax = 1_000;
/** In this notation, `|` separates aliases, and `=` marks an option that takes a value. */
const optionSpec =
  'i|ignore-case v|invert-match c|count q|quiet n o w x l h H r|R E P F line-buffered e= m= A|after-context= B|before-context= C|context=';

function compilePattern(options: Options) {
  const patterns = options.has('e') ? options.all('e') : options.positionals.splice(0, 1);
  if (patterns.length === 0) throw new ProgramError('specify a pattern', 2);
  const sources = patterns.map((text) => {
    if (options.has('F')) return escapeRegex(text);
    if (options.has('P')) return text;
    return translateRegex(text, { program: 'grep', isExtended: options.has('E') }).source;
  });
  const wordBoundary = options.has('w') ? '\\b' : '';
  const source = `${options.has('i') ? '(?i)' : ''}${wordBoundary}(?:${sources.join('|')})${wordBoundary}`;
  const compile = options.has('P') ? compileRe2 : compilePosix;
  return compile(options.has('x') ? `^${source}$` : source);
}

/**
 * Returns a function that takes each line, and prints the matches with their context. That function returns
 * how many lines of trailing context remain to be printed.
 */
function createPrinter(task: Task, options: Options, prefixParts: readonly string[]) {
  const contextSize = (name: string) =>
    Math.min(contextLinesMax, options.number(name, options.number('C', 0)));
  const leadingContext: string[] = [];
  let lineNumber = 0;
  let lastPrintedLine = 0;
  let afterContextLeft = 0;
  return (texts: readonly string[], isMatch: boolean) => {
    lineNumber += 1;
    const outputLines = texts.map((text) =>
      [...prefixParts, ...(options.has('n') ? [lineNumber] : []), text].join(isMatch ? ':' : '-'),
    );
    if (isMatch || afterContextLeft > 0) {
      if (
        lastPrintedLine > 0 &&
        lineNumber - leadingContext.length > lastPrintedLine + 1 &&
        contextSize('A') + contextSize('B') > 0
      )
        task.stdout('--\n');
      printLines(task, [...leadingContext.splice(0), ...outputLines]);
      lastPrintedLine = lineNumber;
    } else if (leadingContext.push(...outputLines) > contextSize('B')) leadingContext.shift();
    afterContextLeft = isMatch ? contextSize('A') : afterContextLeft - 1;
    return afterContextLeft;
  };
}

function listInputFiles(task: Task, options: Options): string[] {
  const { files } = task.system;
  if (!options.has('r')) return options.positionals.length > 0 ? options.positionals : ['-'];
  return (options.positionals.length > 0 ? options.positionals : ['.'])
    .flatMap((name) =>
      files.walk(resolvePath(task, name)).map((subpath) => name.replace(/\/$/, '') + subpath),
    )
    .filter((name) => files.list(resolvePath(task, name)) === undefined);
}

/** The `grep` command of the simulated shell. */
export const grep: Program = async (task, args) => {
  const options = new Options(
    args.filter((word) => !/^--colou?r/.test(word)),
    optionSpec,
  );
  const pattern = compilePattern(options);
  const fileNames = listInputFiles(task, options);
  const stopsAtFirstMatch = options.has('q') || options.has('l');
  const matchesMax = stopsAtFirstMatch ? 1 : options.number('m', Number.POSITIVE_INFINITY);
  const showsNames = (fileNames.length > 1 || options.has('H') || options.has('r')) && !options.has('h');
  const searchFile = async (name: string, prefixParts: readonly string[]) => {
    const print = stopsAtFirstMatch || options.has('c') ? () => 0 : createPrinter(task, options, prefixParts);
    let matchCount = 0;
    for await (const line of linesOf(readInputs(task, [name]))) {
      const isMatch = matchCount < matchesMax && pattern.test(line) !== options.has('v');
      matchCount += Number(isMatch);
      const texts = options.has('o') ? pattern.findAll(line, -1).filter(Boolean) : [line];
      if (print(texts, isMatch) <= 0 && matchCount >= matchesMax) break;
    }
    return matchCount;
  };
  let exitCode = 1;
  for (const name of fileNames) {
    const prefixParts = showsNames ? [name] : [];
    const matchCount = await searchFile(name, prefixParts);
    if (options.has('c')) printLines(task, [[...prefixParts, matchCount].join(':')]);
    // `printLines` returns the exit code 0.
    if (matchCount > 0) exitCode = printLines(task, options.has('l') ? [name] : []);
  }
  return exitCode;
};
