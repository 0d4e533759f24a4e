// Commands of the simulated shell that run other commands, such as watch, xargs and time. A `Task` is a
// simulated process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that
// takes a value.
import type { Program } from '../system/contract.js';
import { enforceLengthLimit, ProgramError } from '../system/errors.js';
import { resolveEscapes } from '../system/escapes.js';
import { Options } from '../system/options.js';
import { Pipe, readAllText } from '../system/pipe.js';
import { findProgram, printLines, runProgram, sleep } from '../system/task.js';
import { Tty } from '../system/tty.js';

const watchSecondsMin = 0.1;
const xargsFailureExitCode = 123;

const watch: Program = async (task, args) => {
  const options = new Options(args, 'n|interval= t|no-title d', { endAtWord: true });
  const command = options.positionals.join(' ');
  if (command === '') throw new ProgramError('usage: watch [-n SECONDS] COMMAND');
  const intervalSeconds = Math.max(watchSecondsMin, options.number('n', 2));
  for (;;) {
    let text = options.has('t') ? '' : `Every ${intervalSeconds.toFixed(1)}s: ${command}\n\n`;
    const collectOutput = (piece: string) => {
      text = enforceLengthLimit(text + piece);
    };
    await runProgram({ ...task, stdin: Pipe.of(''), stdout: collectOutput, stderr: collectOutput }, [
      'sh',
      '-c',
      command,
    ]);
    clear(task, []);
    task.stdout(text);
    await sleep(task, intervalSeconds * 1000);
  }
};

const clear: Program = ({ stdin }) => {
  if (stdin instanceof Tty) stdin.screen?.clear();
  return 0;
};

/** Splits the input of xargs into one argument list per invocation. */
function splitIntoBatches(input: string, options: Options): string[][] {
  const splitWords = (text: string) =>
    (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
      word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'),
    );
  const delimiter = options.has('0') ? '\0' : resolveEscapes(options.text('d') ?? '');
  const lines = input.split(delimiter || '\n').filter((line) => line.trim() !== '');
  const rows = lines.map((line) => (delimiter === '' ? splitWords(line) : [line]));
  if (options.has('I') || options.has('i')) return rows;
  const items = options.has('L') ? rows : rows.flat().map((word) => [word]);
  const batchSize = Math.max(1, options.number('n', options.number('L', items.length)));
  const length = Math.max(Math.ceil(items.length / batchSize), options.has('r') ? 0 : 1);
  return Array.from({ length }, (_, at) => items.slice(at * batchSize, (at + 1) * batchSize).flat());
}

const xargs: Program = async (task, args) => {
  const options = new Options(args, 'r|no-run-if-empty t i 0 n= L= I= d= P=', { endAtWord: true });
  const words = options.positionals.length > 0 ? options.positionals : ['echo'];
  const placeholder = options.has('i') ? '{}' : options.text('I');
  let exitCode = 0;
  for (const batch of splitIntoBatches(await readAllText(task.stdin), options)) {
    const command = placeholder
      ? words.map((word) => word.split(placeholder).join(batch.join(' ')))
      : [...words, ...batch];
    if (options.has('t')) task.stderr(`${command.join(' ')}\n`);
    if ((await runProgram({ ...task, stdin: Pipe.of('') }, command)) !== 0) exitCode = xargsFailureExitCode;
  }
  return exitCode;
};

const time: Program = async (task, command) => {
  const { clock } = task.system.world;
  const startedAtMs = clock.monotonicMs();
  const exitCode = await runProgram(task, command);
  task.stderr(`real\t${((clock.monotonicMs() - startedAtMs) / 1000).toFixed(3)}s\n`);
  return exitCode;
};

const which: Program = (task, names) => {
  const knownNames = names.filter((name) => findProgram(task, name) !== undefined);
  printLines(
    task,
    knownNames.map((name) => `/bin/${name}`),
  );
  return knownNames.length === names.length ? 0 : 1;
};

export const commandRunners: Readonly<Record<string, Program>> = {
  watch,
  clear,
  xargs,
  time,
  which,
  sudo: runProgram,
  nohup: runProgram,
};
