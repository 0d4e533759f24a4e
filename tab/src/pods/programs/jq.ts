// The `jq` and `yq` commands of the simulated shell. Both use the WebAssembly build of jq.

import { ApiError, jsonText, parseExact, parseYaml } from '@kubelab/api';
import { yamlOutput } from '@kubelab/kubectl';
import { loadJq } from 'jq-wasm';
import type { Task } from '../system/contract.js';
import { enforceLengthLimit, ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { readAllText } from '../system/pipe.js';
import { readInputs, resolvePath } from '../system/task.js';
import { jqBinary } from './jq-binary.adapter.js';
import { stepsLeftExport, withStepLimit } from './wasm-step-limit.js';

interface JqInstance {
  readonly exports: { readonly [stepsLeftExport]: { readonly value: number } };
}

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: unknown) => JqInstance;
  readonly RuntimeError: new () => Error;
};

const resultsMax = 100_000;
/** jq shares its thread with the cluster, so this limit ends a filter that loops without output. */
const stepsMax = 100_000_000;
const forwardedFlags = ['c', 's', 'n', 'e', 'S', 'R'];
/** The accepted options. `|` separates aliases. */
const jqOptions =
  'r|raw-output j|join-output c|compact-output s|slurp n|null-input e|exit-status S|sort-keys R|raw-input M|C';
/** The cached WebAssembly module. Each invocation creates a new instance, so no state is shared. */
let compiledModule: object | undefined;

/** Runs the real jq. It is compiled synchronously, so that no virtual time passes. */
async function runJq(task: Task, filter: string, { input, flags }: { input: string; flags: string[] }) {
  let instance: JqInstance | undefined;
  const program = await loadJq({
    instantiateWasm: (imports, done) => {
      compiledModule ??= new WebAssembly.Module(withStepLimit(jqBinary(), stepsMax));
      instance = new WebAssembly.Instance(compiledModule, imports);
      done(instance, compiledModule);
    },
  });
  // The clock, the time zone and the environment must come from the simulation, not from the browser, to keep
  // runs deterministic. The jq function `few` fails a filter that produces too many results.
  const prelude = [
    `def now: ${task.system.world.clock.nowMs() / 1000}; def localtime: gmtime; def strflocaltime(f): strftime(f);`,
    `def env: ${JSON.stringify(Object.fromEntries(task.env))};`,
    `def few(f): foreach f as $x (0; . + 1; if . > ${resultsMax} then error("more than ${resultsMax} results") else $x end);`,
  ].join(' ');
  try {
    const { stdout, stderr, exitCode } = program.raw(
      input,
      `${prelude} env as $ENV | few(\n${filter || '.'}\n)`,
      flags,
    );
    if (stderr !== '') task.stderr(`${stderr}\n`);
    return { lines: stdout === '' ? [] : enforceLengthLimit(stdout).split('\n'), exitCode };
  } catch (error) {
    if ((instance?.exports[stepsLeftExport].value ?? 0) < 0)
      throw new ProgramError(`a filter may take at most ${stepsMax} steps; check it for an endless loop`, 2);
    if (error instanceof WebAssembly.RuntimeError || error instanceof RangeError)
      throw new ProgramError('out of memory', 2);
    throw error;
  }
}

export async function jq(task: Task, args: readonly string[]): Promise<number> {
  const [remainingArgs, otherArgs, flags]: [string[], string[], string[]] = [[...args], [], []];
  while (remainingArgs.length > 0)
    if (/^--arg(json)?$/.test(remainingArgs[0] ?? '')) flags.push(...remainingArgs.splice(0, 3));
    else otherArgs.push(...remainingArgs.splice(0, 1));
  const options = new Options(otherArgs, jqOptions);
  const [filter = '.', ...fileNames] = options.positionals;
  flags.push(...forwardedFlags.filter((name) => options.has(name)).map((name) => `-${name}`));
  const input =
    options.has('n') && !filter.includes('input') ? '' : await readAllText(readInputs(task, fileNames));
  const { lines, exitCode } = await runJq(task, filter, { input, flags });
  // Raw output (-r) is implemented here, because the library would trim whitespace from unquoted strings.
  const isRaw = options.has('r') || options.has('j');
  const outputLines = lines.map((line) => (isRaw && line.startsWith('"') ? JSON.parse(line) : line));
  task.stdout(outputLines.map((text) => (options.has('j') ? text : `${text}\n`)).join(''));
  return exitCode;
}

/** jq for YAML, with the options of Mike Farah's yq. It keeps neither comments nor the order of keys. */
export async function yq(task: Task, args: readonly string[]): Promise<number> {
  const options = new Options(
    args.slice(/^e(val)?$/.test(args[0] ?? '') ? 1 : 0),
    'i|inplace r P|y o|output-format=',
  );
  const { files } = task.system;
  const [firstWord = '.'] = options.positionals;
  const [filter = '.', ...fileNames] =
    files.read(resolvePath(task, firstWord)) === undefined
      ? options.positionals
      : ['.', ...options.positionals];
  if (options.has('i') && fileNames.length !== 1) throw new ProgramError('-i takes exactly one file');
  const documents = (await readAllText(readInputs(task, fileNames)))
    .split(/^---\s*$/m)
    .filter((text) => text.trim() !== '');
  const isJson = options.text('o')?.includes('j') === true;
  const input = documents.map(yamlToJson).join('\n');
  const { lines, exitCode } = await runJq(task, filter, { input, flags: isJson ? [] : ['-c'] });
  const jsonToYaml = (line: string, at: number) =>
    line.startsWith('"')
      ? JSON.parse(line)
      : `${at > 0 && line.startsWith('{') ? '---\n' : ''}${yamlOutput(parseExact(line))}`;
  const text = (isJson ? lines : lines.map(jsonToYaml)).map((piece) => `${piece}\n`).join('');
  if (!options.has('i')) task.stdout(text);
  else if (exitCode === 0) files.write(resolvePath(task, fileNames[0] ?? ''), text);
  return exitCode;
}

function yamlToJson(document: string): string {
  try {
    return jsonText(parseYaml(document) ?? null);
  } catch (error) {
    throw error instanceof ApiError ? new ProgramError(error.message) : error;
  }
}
