#!/usr/bin/env node
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { collectGarbageWhenIdle } from '@kubelab/component/idle-collection';
import { assembleTelemetry } from '@kubelab/telemetry';
import { renderLine, UsageError } from '@kubelab/terminal';
import { isExportFileVariable, logExportVariables, traceExportVariables } from '@kubelab/topology';
import { createLinks, release } from '@kubelab/wire';
import {
  createRealWorld,
  DiskError,
  installContainerNameLookup,
  NetworkError,
  UserFileError,
} from '@kubelab/world';
import { recordProcessedBytes } from '@kubelab/world/garbage-collector';
import { messageOf } from '@kubelab/world/helpers';
import { defaultDataDirectory } from './cluster/data-directory.js';
import type { CommandHost } from './host/command-host.js';
import { diskErrorText } from './host/disk-error.js';
import { OwnerRecords } from './host/owner.adapter.js';
import { mountPoint, toContainerPath } from './host/shared-directory.js';
import { handleOutputFailure, keyboardSignals, onInterrupt, withCleanUp } from './host/signals.adapter.js';
import { loadCommands } from './load-commands.js';
import { createProgram } from './program.js';

const entryFile = fileURLToPath(import.meta.url);
const root = resolve(dirname(entryFile), '../../..');
/** npm runs scripts in the project's root directory. INIT_CWD has the user's directory. */
const workingDirectory = process.env.INIT_CWD ?? process.cwd();
/** `./kubelab` sets the variable to the folder of the Compose cluster. */
const dataDirectory =
  process.env.KUBELAB_DEFAULT_DATA ?? defaultDataDirectory({ root, home: homedir(), exists: existsSync });
const world = createRealWorld({ host: 'kubelab' });
/** The environment variables that are passed on to the cluster's components. */
const inheritedVariables = [
  // For image pulls.
  'HTTP_PROXY',
  'HTTPS_PROXY',
  'NO_PROXY',
  'http_proxy',
  'https_proxy',
  'no_proxy',
  'SSL_CERT_FILE',
  'XDG_CONFIG_HOME',
  'XDG_STATE_HOME',
  'KUBELAB_DEBUG',
  ...traceExportVariables,
  ...logExportVariables,
  'KUBELAB_PLANTED',
  'KUBELAB_SHORT_LIVED',
  'KUBELAB_TEST_ONLY',
  'KUBELAB_BENCH_NODE_FLAGS',
];

function runForeground(...[command, args, env]: Parameters<CommandHost['runForeground']>): Promise<number> {
  const child = spawn(command, args, { env, stdio: 'inherit' });
  const forwardSignal = (signal: NodeJS.Signals = 'SIGTERM') => {
    if (!(keyboardSignals.includes(signal) && [0, 1, 2].some(isatty))) child.kill(signal);
  };
  const exitCode = new Promise<number>((done, reject) => {
    child.on('error', reject);
    child.on('exit', (code, signal) => done(signal === null ? (code ?? 1) : 130));
  });
  return withCleanUp(forwardSignal, () => exitCode);
}

/** Limit for standard input. Manifests are smaller than this. */
const stdinBytesMax = 16 * 2 ** 20;

async function readStdin(): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of process.stdin) {
    const bytes = Buffer.from(chunk);
    size += bytes.byteLength;
    if (size > stdinBytesMax)
      throw new UsageError(`standard input is larger than ${stdinBytesMax} bytes: apply it in parts`);
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}

let stdinLines: AsyncIterator<string> | undefined;

async function readLine(): Promise<string | undefined> {
  // Set `terminal: false`, because otherwise readline would handle Ctrl-C itself.
  const { createInterface } = await import('node:readline');
  stdinLines ??= createInterface({ input: process.stdin, terminal: false })[Symbol.asyncIterator]();
  const { done, value } = await stdinLines.next();
  return done === true ? undefined : value;
}

const owners = new OwnerRecords();
process.on('exit', () => owners.restore());

function resolvePath(userPath: string): string {
  const hostDirectory = process.env.KUBELAB_SHARED_DIRECTORY;
  if (hostDirectory === undefined) return resolve(workingDirectory, userPath);
  const path = toContainerPath({ hostDirectory, workingDirectory }, userPath);
  if (!isAbsolute(path)) owners.remember(path);
  return path;
}

/**
 * Returns the path of an example file. If a wrapper has mounted the checkout into the container, uses the
 * checkout's examples, which the user can edit. Otherwise uses the examples shipped with kubelab.
 */
function example(name: string): string {
  const { KUBELAB_SHARED_DIRECTORY: shared, KUBELAB_HOST_DIRECTORY: checkout } = process.env;
  const isMounted = shared !== undefined && shared === checkout?.replaceAll('\\', '/');
  return relative(workingDirectory, join(isMounted ? mountPoint : root, 'examples', name));
}

/** The real environment in which the `kubelab` executable runs its commands. */
const host: CommandHost = {
  world,
  terminal: {
    print: (line) => void process.stdout.write(`${renderLine(line)}\n`),
    write: (bytes) => {
      process.stdout.write(bytes);
      // Formatting allocates several times the output, which would grow V8's young generation to 128 MiB.
      recordProcessedBytes(4 * bytes.length);
    },
    drained: () => new Promise((done) => void process.stdout.write('', () => done())),
    progress: (line) => void process.stderr.write(`${renderLine(line)}\n`),
    colour: process.stdout.isTTY === true && process.env.NO_COLOR === undefined,
    columns: process.stdout.columns,
  },
  node: process.execPath,
  root,
  version: release,
  example,
  dataDirectory,
  cliEntry: process.argv[1] ?? entryFile,
  pid: process.pid,
  platform: process.platform,
  uid: process.getuid?.(),
  resolvePath,
  env: process.env,
  childEnv: {
    PATH: process.env.PATH ?? '/usr/bin:/bin',
    HOME: process.env.HOME ?? '/',
    LANG: process.env.LANG ?? 'C.UTF-8',
    ...Object.fromEntries(
      inheritedVariables.flatMap((name) => {
        const value = process.env[name];
        if (value === undefined) return [];
        // The components have another working directory.
        return [
          [name, value !== '' && isExportFileVariable(name) ? resolve(workingDirectory, value) : value],
        ];
      }),
    ),
  },
  createWireContext: (name, createLogger) => {
    const identity = { component: 'cli', instance: name, world, keepsJournal: name === 'supervisor' };
    const telemetry = assembleTelemetry(identity, createLogger);
    if (name === 'supervisor' && process.env.KUBELAB_SHORT_LIVED === undefined)
      collectGarbageWhenIdle(world, telemetry);
    return { world, telemetry, links: createLinks() };
  },
  readStdin,
  readLine,
  onInterrupt,
  runForeground,
};

let hasLostOutput = false;
// A reader that closes the pipe (`kubelab trace | head`) is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  hasLostOutput ||= error.code !== 'EPIPE';
  handleOutputFailure(hasLostOutput ? 1 : 0);
});
process.stderr.on('error', () => handleOutputFailure(1));

async function main(): Promise<void> {
  installContainerNameLookup();
  try {
    // Exits explicitly, because a cluster started in the background is a child process that would keep the
    // CLI process alive.
    const args = process.argv.slice(2);
    const code = await createProgram(
      host,
      (exitCode) => process.exit(exitCode),
      await loadCommands(args),
    ).run(args);
    // Writes to a pipe are asynchronous. Without this, long output would be truncated.
    await new Promise<void>((flushed) => void process.stdout.write('', () => flushed()));
    process.exit(code === 0 && hasLostOutput ? 1 : code);
  } catch (error) {
    exitWithError(error);
  }
}

/** Prints no stack trace, unless KUBELAB_DEBUG is set. */
function exitWithError(error: unknown): never {
  const isExpected = [UsageError, UserFileError, DiskError, NetworkError].some(
    (kind) => error instanceof kind,
  );
  const message = error instanceof DiskError ? diskErrorText(error) : messageOf(error);
  const stack = process.env.KUBELAB_DEBUG && error instanceof Error ? `\n${error.stack}` : '';
  const hint = isExpected || stack ? '' : ' (unexpected; KUBELAB_DEBUG=1 shows where it happened)';
  process.stderr.write(`kubelab: ${renderLine(`${message}${hint}${stack}`)}\n`);
  process.exit(error instanceof UsageError ? error.exitCode : 1);
}

process.on('uncaughtException', exitWithError);
void main();
