import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { Socket } from 'node:net';
import { codeOf } from '@kubelab/world/helpers';
import { countLines, encodeEntries, formatLogTime, type LogStream } from './entry.js';
import { decodeRemovedParts, encodeRemovedParts, removedPartsPath } from './removed-parts.js';

const { O_APPEND, O_CREAT, O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;
/** Kubernetes' defaults of containerLogMaxSize and containerLogMaxFiles. */
const logPartBytesMax = 10 * 2 ** 20;
export const logPartsMax = 5;
/**
 * How often the writer checks that the node's data directory still exists. If it is gone, the writer exits.
 */
const directoryCheckIntervalMs = 1_000;
const countChunkBytes = 64 * 1024;
const streams: readonly LogStream[] = ['stdout', 'stderr'];

/**
 * A container's log, stored as numbered files called parts. Output is appended to the newest; the oldest are
 * deleted.
 */
class RotatingLog {
  readonly #folder: string;
  #part: number;
  #fd: number;
  #partBytes: number;

  constructor(folder: string) {
    this.#folder = folder;
    if (!existsSync(folder)) mkdirSync(folder);
    this.#part = Math.max(0, ...readdirSync(folder).map(Number));
    this.#fd = this.#open(this.#part);
    this.#partBytes = fstatSync(this.#fd).size;
  }

  append(entries: readonly Uint8Array[]): void {
    if (this.#partBytes >= logPartBytesMax) this.#rotate();
    const data = Buffer.concat(entries);
    for (let offset = 0; offset < data.length; ) offset += writeSync(this.#fd, data, offset);
    this.#partBytes += data.length;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #open(part: number): number {
    return openSync(`${this.#folder}/${part}`, O_WRONLY | O_APPEND | O_CREAT, 0o600);
  }

  #rotate(): void {
    const fd = this.#open(this.#part + 1);
    this.close();
    this.#part += 1;
    this.#fd = fd;
    this.#partBytes = 0;
    if (this.#part >= logPartsMax) removePart(this.#folder, this.#part - logPartsMax);
  }
}

/** Deletes the oldest file of a log after counting its lines, like removePart in parts.ts. */
function removePart(folder: string, part: number): void {
  const [path, recordPath] = [`${folder}/${part}`, removedPartsPath(folder)];
  if (!existsSync(path)) return;
  const fd = openSync(path, O_RDONLY);
  try {
    let { lines } = decodeRemovedParts(existsSync(recordPath) ? readFileSync(recordPath, 'utf8') : '');
    const chunk = new Uint8Array(countChunkBytes);
    for (let offset = 0; ; ) {
      const chunkCounts = countLines(chunk.subarray(0, readSync(fd, chunk, 0, chunk.length, offset)));
      if (chunkCounts.bytes === 0) break;
      lines += chunkCounts.lines;
      offset += chunkCounts.bytes;
    }
    writeFileSync(`${recordPath}.tmp`, encodeRemovedParts({ part: part + 1, lines }), { mode: 0o600 });
    renameSync(`${recordPath}.tmp`, recordPath);
  } finally {
    // Delete the file even if the disk is too full to write the count.
    closeSync(fd);
    rmSync(path, { force: true });
  }
}

interface Pipe {
  readonly stream: LogStream;
  readonly path: string;
  /** The key contains the inode, because a recreated container has new pipes with the same path. */
  readonly key: string;
  readonly fd: number;
}

/**
 * Writes the containers' output to log files. It is a separate process (log-writer-main.ts), so that
 * containers neither exit nor block when the kubelet exits. Their outputs are named pipes, which the
 * containers themselves hold open for reading and writing.
 *
 * When a container's pipes exist, its shim writes the container's directory path to the control pipe
 * (assets/shim.sh). A restarted writer searches the folders for earlier containers. The pipes are deleted
 * when all output has been written.
 */
export class LogWriter {
  readonly #dataDirectory: string;
  readonly #openPipeKeys = new Set<string>();

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory;
  }

  /** Runs until the node's folder is removed, then calls `onEnd`. */
  start(onEnd: () => void): void {
    const controlPath = `${this.#dataDirectory}/logs/control`;
    // Scan before opening the control pipe, to unblock shims that are waiting for a log writer. Scan again
    // afterwards to find shims that wrote to the pipe while no writer was reading it.
    this.#scanContainers();
    // Open the pipe read-write, so that it does not report EOF when a shim closes it.
    const fd = openSync(controlPath, O_RDWR | O_NONBLOCK);
    let partialLine = '';
    new Socket({ fd, readable: true, writable: false }).on('data', (chunk: Buffer) => {
      const lines = (partialLine + chunk.toString()).split('\n');
      partialLine = lines.pop() ?? '';
      for (const directory of lines) this.#openPipes(directory);
    });
    this.#scanContainers();
    setInterval(() => {
      if (!existsSync(controlPath)) onEnd();
    }, directoryCheckIntervalMs);
  }

  #scanContainers(): void {
    const podsDirectory = `${this.#dataDirectory}/pods`;
    const listFolder = (folder: string) => (existsSync(folder) ? readdirSync(folder) : []);
    for (const uid of listFolder(podsDirectory))
      for (const name of listFolder(`${podsDirectory}/${uid}/containers`)) {
        const directory = `${podsDirectory}/${uid}/containers/${name}`;
        // The shim creates the marker file `piped` once the container's pipes exist.
        if (existsSync(`${directory}/piped`)) this.#openPipes(directory);
      }
  }

  #openPipes(directory: string): void {
    const pipes: Pipe[] = [];
    try {
      for (const stream of streams) {
        const path = `${directory}/${stream}`;
        const inode = statSync(path, { throwIfNoEntry: false })?.ino;
        if (inode === undefined || this.#openPipeKeys.has(`${path} ${inode}`)) continue;
        pipes.push({ stream, path, key: `${path} ${inode}`, fd: openSync(path, O_RDONLY | O_NONBLOCK) });
        // Linux reports EOF on a pipe only after it has had a writer. The container may be gone, so open the
        // pipe for writing once here.
        closeSync(openSync(path, O_WRONLY | O_NONBLOCK));
      }
      if (pipes.length === 0) return; // The pipes are already being read, or have been read to their end.
      // The shim waits for the `log` folder: once it exists, no output is lost when the shim exits.
      this.#copyToLog(pipes, new RotatingLog(`${directory}/log`));
    } catch (error) {
      for (const { fd } of pipes) closeSync(fd);
      if (!isNotFoundError(error)) throw error; // The container was removed in the meantime.
    }
  }

  #copyToLog(pipes: readonly Pipe[], log: RotatingLog): void {
    let openPipeCount = pipes.length;
    for (const { stream, path, key, fd } of pipes) {
      this.#openPipeKeys.add(key);
      const socket = new Socket({ fd, readable: true, writable: false });
      socket.on('data', (chunk: Buffer) => appendOutput(log, stream, chunk));
      socket.on('error', () => socket.destroy());
      socket.on('close', () => {
        const inode = statSync(path, { throwIfNoEntry: false })?.ino;
        if (key === `${path} ${inode}`) rmSync(path, { force: true });
        this.#openPipeKeys.delete(key);
        openPipeCount -= 1;
        if (openPipeCount === 0) log.close();
      });
    }
  }
}

function isNotFoundError(error: unknown): boolean {
  return codeOf(error) === 'ENOENT';
}

/**
 * Appends output to the log. If the write fails, the output is lost and the container continues, as with
 * other runtimes.
 */
function appendOutput(log: RotatingLog, stream: LogStream, chunk: Buffer): void {
  try {
    log.append(encodeEntries(stream, formatLogTime(Date.now()), chunk));
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    process.stderr.write(`${error.message}\n`);
  }
}
