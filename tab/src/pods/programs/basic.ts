// Basic commands of the simulated shell, such as sh, env, date, seq and sleep. A `Task` is a simulated
// process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a
// value.

import { evaluateArithmetic } from '../sh/arithmetic.js';
import { evaluateTest } from '../sh/conditions.js';
import { runInteractiveShell } from '../sh/interactive.js';
import { Interpreter } from '../sh/interpreter.js';
import { assignVariable, type ShellOption, takeOptions } from '../sh/state.js';
import type { Program } from '../system/contract.js';
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { Options, parseNumber } from '../system/options.js';
import { readAllText } from '../system/pipe.js';
import {
  printLines,
  readFile,
  requireContainer,
  runKillable,
  runProgram,
  sigtermExitCode,
  sleep,
  waitForever,
} from '../system/task.js';
import { Tty } from '../system/tty.js';
import { recordData, reverseLookupName } from './network-tools.js';
import { echo, printf } from './printf.js';

const sequenceLengthMax = 10_000;
const secondsPerUnit = new Map([
  ['m', 60],
  ['h', 3_600],
  ['d', 86_400],
]);

function parseDurationMs(text = ''): number {
  return parseNumber(text.replace(/[smhd]$/, '')) * (secondsPerUnit.get(text.slice(-1)) ?? 1) * 1000;
}

const sh: Program = async (task, args) => {
  const words = args.map((word, index) => (index === 0 && word === '--login' ? '-l' : word));
  const options = new Set<ShellOption>();
  // Removes the leading options from `words`, and returns which of -c, -i, -l and -s were given.
  const flags = takeOptions(words, options, 'cils');
  const inlineScript = flags.includes('c') ? words.shift() : undefined;
  if (flags.includes('c') && inlineScript === undefined) throw new ProgramError('-c requires an argument', 2);
  const scriptPath = inlineScript === undefined && !flags.includes('s') ? words[0] : undefined;
  // A shell never inherits IFS.
  task.env.delete('IFS');
  if ((inlineScript ?? scriptPath) === undefined && task.stdin instanceof Tty)
    return runInteractiveShell(task, task.stdin);
  const script =
    inlineScript ?? (scriptPath === undefined ? await readAllText(task.stdin) : readFile(task, scriptPath));
  const hasScriptName = (inlineScript ?? scriptPath) !== undefined && words.length > 0;
  const [firstTask] = task.system.tasks;
  const isInitProcess = task.system.container !== undefined && firstTask === task;
  const shell = new Interpreter({
    args: hasScriptName ? words : ['sh', ...words],
    options,
    ...(isInitProcess && { pid: 1 }),
  });
  return shell.runScript(task, script);
};

const test: Program = (task, args) => (evaluateTest(task, args) ? 0 : 1);

const bracketTest: Program = (task, args) => {
  if (args.at(-1) !== ']') throw new ProgramError('missing ]', 2);
  return test(task, args.slice(0, -1));
};

const expr: Program = (task, args) => {
  const tokens = args.map((word) => {
    if (/^-?\d{1,18}$/.test(word)) return String(BigInt(word));
    if (!/^([-+*/%()=<>]|[<>!=]=)$/.test(word)) throw new UnsupportedError(`the argument '${word}'`);
    return word === '=' ? '==' : word;
  });
  const value = evaluateArithmetic(tokens.join(' '), { get: () => '', set: () => {} });
  printLines(task, [String(value)]);
  return value === 0n ? 1 : 0;
};

const env: Program = (task, args) => {
  const command = [...args];
  while (command[0]?.includes('=')) assignVariable(task, command.shift() ?? '');
  if (command.length > 0) return runProgram(task, command);
  return printLines(
    task,
    [...task.env].map(([name, value]) => `${name}=${value}`),
  );
};

const printenv: Program = (task, names) => {
  if (names.length === 0) return env(task, []);
  printLines(
    task,
    names.flatMap((name) => task.env.get(name) ?? []),
  );
  return names.every((name) => task.env.has(name)) ? 0 : 1;
};

/** Formats a time in UTC like strftime(3). */
export function formatTime(format: string, timeMs: number): string {
  const time = new Date(timeMs);
  // Each variable is named after its strftime conversion.
  const [Y, m, d = '', H, M, S] = time.toISOString().split(/\D/);
  const [a, , b] = time.toUTCString().split(/,? /);
  const [F, T, s, e] = [
    `${Y}-${m}-${d}`,
    `${H}:${M}:${S}`,
    String(Math.floor(timeMs / 1000)),
    d.replace(/^0/, ' '),
  ];
  const fields = new Map(
    Object.entries({ Y, m, d, H, M, S, a, b, F, T, s, e, y: Y?.slice(2), Z: 'UTC', z: '+0000' }),
  );
  return format.replace(/%(.)/g, (specifier, letter: string) => fields.get(letter) ?? specifier);
}

const date: Program = (task, args) => {
  const [format = '+%a %b %e %T UTC %Y'] = new Options(
    args.map((word) => word.replace(/^-Is\w*/, '+%FT%T+00:00').replace(/^-I$/, '+%F')),
    'u',
  ).positionals;
  return printLines(task, [formatTime(format.slice(1), task.system.world.clock.nowMs())]);
};

const seq: Program = (task, args) => {
  const first = args.length > 1 ? parseNumber(args[0]) : 1;
  const step = args.length > 2 ? parseNumber(args[1]) : 1;
  const length = Math.floor((parseNumber(args.at(-1)) - first) / step) + 1;
  if (length > sequenceLengthMax)
    throw new ProgramError(`a sequence may have at most ${sequenceLengthMax} numbers`);
  return printLines(
    task,
    Array.from({ length }, (_, at) => String(first + at * step)),
  );
};

const timeout: Program = (task, [time, ...command]) => {
  const abortController = new AbortController();
  const timer = task.system.world.timers.setTimeout(() => abortController.abort(), parseDurationMs(time));
  return runKillable(task, abortController, sigtermExitCode, (child) => runProgram(child, command)).finally(
    () => timer.cancel(),
  );
};

const hostname: Program = async (task, args) => {
  const options = new Options(args, 'i|I f|fqdn s');
  const { client } = task.system;
  const hostname = task.env.get('HOSTNAME') ?? '';
  if (!options.has('f')) return printLines(task, [options.has('i') ? client.ip : hostname]);
  const lookup = await client.lookup(reverseLookupName(client.ip), 'PTR');
  const names = lookup.outcome === 'found' ? lookup.answers.map(recordData) : [];
  return printLines(task, [names.find((name) => name.startsWith(`${hostname}.`))?.slice(0, -1) ?? hostname]);
};

export const kill: Program = (task, args) => {
  if (!/^(-(15|TERM) )?1$/.test(args.join(' '))) throw new ProgramError("only 'kill 1' is simulated");
  requireContainer(task).terminate();
  return 0;
};

export const basicPrograms: Readonly<Record<string, Program>> = {
  sh,
  bash: sh,
  ash: sh,
  zsh: sh,
  echo,
  printf,
  env,
  printenv,
  date,
  seq,
  timeout,
  true: () => 0,
  false: () => 1,
  sleep: (task, [time]) =>
    /^inf(inity)?$/.test(time ?? '') ? waitForever() : sleep(task, parseDurationMs(time)).then(() => 0),
  hostname,
  expr,
  test,
  '[': bracketTest,
  yes: (task, [text = 'y']) => sh(task, ['-c', 'while :; do echo "$0"; done', text]),
};
