import { fileURLToPath } from 'node:url';
import type { Logger } from '@kubelab/telemetry';
import type { ProcessReference, World } from '@kubelab/world';
import { RuntimeError } from './cri.js';
import { readRecord, writeRecord } from './process/files.js';

const writerScript = fileURLToPath(new URL('../log-writer-main.js', import.meta.url));
const searchPath = '/usr/local/bin:/usr/bin:/bin';
const toolTimeoutMs = 10_000;
/** Shrinks V8's young generation to save memory. The log writer only passes data through. */
const nodeFlags = ['--max-semi-space-size=1'];
const startTimeoutMs = 2_000;
const startPollMs = 10;
const drainTimeoutMs = 1_000;
const drainPollMs = 2;

const controlPathOf = (dataDirectory: string) => `${dataDirectory}/logs/control`;
const recordPathOf = (dataDirectory: string) => `${dataDirectory}/logs/writer.json`;

/**
 * Starts and monitors the node's log writer (writer.adapter.ts), a separate process that copies container
 * output to log files and keeps running when the kubelet exits.
 */
export class LogWriterProcess {
  readonly #world: World;
  readonly #log: Logger;
  readonly #dataDirectory: string;
  readonly #nodePath: string;
  #writer: ProcessReference | undefined;
  #pendingStart: Promise<void> | undefined;

  constructor(options: {
    readonly world: World;
    readonly log: Logger;
    readonly dataDirectory: string;
    readonly nodePath: string;
  }) {
    this.#world = options.world;
    this.#log = options.log;
    this.#dataDirectory = options.dataDirectory;
    this.#nodePath = options.nodePath;
  }

  /** The named pipe through which shims announce their containers. */
  get controlPipe(): string {
    return controlPathOf(this.#dataDirectory);
  }

  /**
   * Resolves when the log writer runs. If it had exited, it is restarted, and output that is
   * still in the pipes is not lost.
   */
  ensureRunning(): Promise<void> {
    this.#pendingStart ??= this.#startIfNeeded().finally(() => {
      this.#pendingStart = undefined;
    });
    return this.#pendingStart;
  }

  async #startIfNeeded(): Promise<void> {
    const { disk, processes } = this.#world;
    const recordedWriter =
      this.#writer ?? (await readRecord<ProcessReference>(this.#world, recordPathOf(this.#dataDirectory)));
    this.#writer = recordedWriter;
    if (recordedWriter !== undefined && (await processes.isAlive(recordedWriter))) {
      if (await disk.exists(this.controlPipe)) return;
      // Without its pipe, the log writer would not learn of new containers.
      await processes.signal(recordedWriter, 'SIGKILL');
    }
    if (recordedWriter !== undefined)
      this.#log.warn({ pid: recordedWriter.pid }, 'the log writer exited and is being restarted');
    await disk.makeDirectory(`${this.#dataDirectory}/logs`);
    if (!(await disk.exists(this.controlPipe))) await makePipe(this.#world, this.controlPipe);
    const child = await processes.spawn({
      command: this.#nodePath,
      args: [...nodeFlags, writerScript, this.#dataDirectory],
      env: { PATH: searchPath },
      workingDirectory: '/',
      outputPath: `${this.#dataDirectory}/logs/writer.err`,
      detached: true,
    });
    this.#writer = await processes.referenceOf(child.pid);
    if (this.#writer !== undefined)
      await writeRecord(this.#world, recordPathOf(this.#dataDirectory), this.#writer);
  }
}

/** The log writer starts with a node's first container, and runs until the node or the machine stops. */
export async function isLogWriterAlive(world: World, dataDirectory: string): Promise<boolean> {
  const writer = await readRecord<ProcessReference>(world, recordPathOf(dataDirectory));
  return writer !== undefined && world.processes.isAlive(writer);
}

/** Stops the log writer after the node's pods have stopped permanently. Idempotent. */
export async function stopLogWriter(world: World, dataDirectory: string): Promise<void> {
  const writer = await readRecord<ProcessReference>(world, recordPathOf(dataDirectory));
  if (writer === undefined) return;
  await world.processes.signal(writer, 'SIGKILL');
  while (await world.processes.isAlive(writer)) await world.timers.sleep(drainPollMs);
  await world.disk.remove(recordPathOf(dataDirectory));
}

/** Waits for the log's folder. The first container of a node may write output before the log writer runs. */
export async function waitForLogStart({ disk, clock, timers }: World, logPath: string): Promise<void> {
  const deadlineMs = clock.monotonicMs() + startTimeoutMs;
  while (!(await disk.exists(logPath)) && clock.monotonicMs() < deadlineMs) await timers.sleep(startPollMs);
}

/**
 * Waits until the log of an exited container is complete, which is when its pipes are gone. Gives up after
 * `drainTimeoutMs`, because a leftover process may hold the pipes open.
 */
export async function waitForLogDrain({ disk, clock, timers }: World, directory: string): Promise<void> {
  const deadlineMs = clock.monotonicMs() + drainTimeoutMs;
  const hasPipes = async () =>
    (await disk.exists(`${directory}/stdout`)) || disk.exists(`${directory}/stderr`);
  while ((await hasPipes()) && clock.monotonicMs() < deadlineMs) await timers.sleep(drainPollMs);
}

/** Creates a named pipe that only its owner can use. */
export async function makePipe(world: World, pipePath: string): Promise<void> {
  const { exitCode, stderr } = await world.processes.run({
    command: 'mkfifo',
    args: ['-m', '600', pipePath],
    env: { PATH: searchPath },
    workingDirectory: '/',
    timeoutMs: toolTimeoutMs,
    outputBytesMax: 1_000,
  });
  if (exitCode !== 0)
    throw new RuntimeError(`cannot create the log pipe ${pipePath}: ${new TextDecoder().decode(stderr)}`);
}
