import type { Task } from '../../system/contract.js';
import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import { linesOf } from '../../system/pipe.js';
import { readFile, readInputs, resolvePath } from '../../system/task.js';
import { requireSupportedName } from './awk-scanner.js';
import { AwkInterpreter, type Jump } from './interpreter.js';
import { parseAwk } from './parse.js';
import type { Rule } from './syntax.js';
import { parseInputValue, unescapeString } from './values.js';

const assignmentSyntax = /^([A-Za-z_]\w*)=(.*)$/s;

/**
 * The `awk` command of the simulated shell. It supports the subset that docs/reference/browser-shell.md
 * describes.
 */
export async function awk(task: Task, args: readonly string[]): Promise<number> {
  // In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.
  const options = new Options(args, 'F= v= f=', { endAtWord: true });
  const programTexts = options.all('f').map((name) => readFile(task, name));
  const programText = programTexts.length > 0 ? programTexts.join('\n') : options.positionals.shift();
  if (programText === undefined)
    throw new ProgramError("usage: awk [-F SEPARATOR] [-v NAME=VALUE] 'PROGRAM' [FILE...]", 2);
  if (options.positionals.some((word) => assignmentSyntax.test(word))) {
    throw new UnsupportedError('assignments after the program; use -v');
  }
  const { begin, rules, end } = parseAwk(programText);
  const interpreter = new AwkInterpreter(task.stdout);
  applyOptions(interpreter, options);
  const hasExited = interpreter.runAll(begin) === 'exit';
  if (!hasExited && rules.length + end.length > 0)
    await processInput(task, options.positionals, interpreter, rules);
  interpreter.runAll(end);
  return interpreter.exitCode;
}

function applyOptions({ memory }: AwkInterpreter, options: Options): void {
  const separator = options.text('F');
  if (separator !== undefined) {
    // `-F'\|'` is a common way to write a literal separator.
    memory
      .variable('FS')
      .set(/^\\[.|*+?^$()[\]]$/.test(separator) ? separator.slice(1) : unescapeString(separator));
  }
  for (const assignment of options.all('v')) {
    const [, name, value = ''] = assignmentSyntax.exec(assignment) ?? [];
    if (name === undefined) throw new ProgramError(`-v requires NAME=VALUE, not '${assignment}'`, 2);
    requireSupportedName(name);
    memory.variable(name).set(parseInputValue(unescapeString(value)));
  }
}

async function processInput(
  task: Task,
  fileNames: readonly string[],
  interpreter: AwkInterpreter,
  rules: readonly Rule[],
): Promise<void> {
  const { memory } = interpreter;
  const activeRangeRules = new Set<Rule>();
  for (const name of fileNames.length > 0 ? fileNames : ['-']) {
    if (name !== '-' && !task.system.files.exists(resolvePath(task, name))) {
      throw new ProgramError(`can't open '${name}': No such file or directory`, 2);
    }
    memory.variable('FILENAME').set(name);
    memory.variable('FNR').set(0);
    for await (const line of linesOf(readInputs(task, [name]))) {
      memory.readRecord(line);
      if (applyRules(interpreter, rules, activeRangeRules) === 'exit') return;
    }
  }
}

function applyRules(interpreter: AwkInterpreter, rules: readonly Rule[], activeRangeRules: Set<Rule>): Jump {
  for (const rule of rules) {
    const { pattern, endPattern, action } = rule;
    if (pattern !== undefined && !activeRangeRules.has(rule) && !interpreter.evaluateCondition(pattern))
      continue;
    if (endPattern === undefined || interpreter.evaluateCondition(endPattern)) activeRangeRules.delete(rule);
    else activeRangeRules.add(rule);
    const jump = interpreter.run(action);
    if (jump !== undefined) return jump;
  }
  return undefined;
}
