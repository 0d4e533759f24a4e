import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const execFileAsync = promisify(execFile);

/**
 * Pipes for a child's stdin, stdout and stderr: the child's descriptors, and this process's ends of the same
 * pipes.
 */
export interface ChildPipes {
  readonly descriptors: readonly [number, number, number];
  readonly stdin: Socket;
  readonly stdout: Socket;
  readonly stderr: Socket;
  /**
   * Closes this process's copies of the child's ends. Call it after the start
   * of the child, successful or not.
   */
  closeDescriptors(): void;
}

/**
 * Creates real pipes. Node.js connects children by socket pairs, and a socket cannot be opened by its name:
 * `echo >/dev/stderr` and `psql </dev/stdin` would fail. The child's ends are blocking, as programs expect.
 */
export function openPipes(): Promise<ChildPipes> {
  return process.platform === 'linux' ? openAnonymousPipes('/bin/sh') : openNamedPipes();
}

/** Node.js cannot call pipe(2), so a shell does. `shellPath` is any POSIX shell. Needs /proc. */
export async function openAnonymousPipes(shellPath: string): Promise<ChildPipes> {
  const script = fileURLToPath(new URL('../../../assets/hold-pipes.sh', import.meta.url));
  const shell = spawn(shellPath, [script], { argv0: 'sh', env: {}, cwd: '/' });
  const exited = once(shell, 'close');
  let output = '';
  let errorOutput = '';
  const reportedPaths = () => output.split('\n').slice(0, -1);
  const shellResponse = new Promise<void>((resolve) => {
    shell.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString();
      if (reportedPaths().length === 3) resolve();
    });
    // Stops waiting at any error output, because a shell whose pipeline partly failed does not exit.
    shell.stderr.on('data', (chunk: Buffer) => {
      errorOutput += chunk.toString();
      resolve();
    });
  });
  await Promise.race([shellResponse, exited]);
  try {
    if (reportedPaths().length < 3)
      throw new Error(`${shellPath} cannot create pipes: ${errorOutput.trim() || 'it ended'}`);
    return openPipeEnds(reportedPaths());
  } finally {
    // Wait for the shell to exit: until then it also holds the pipes.
    shell.stdin.destroy();
    await exited;
  }
}

/**
 * Creates the pipes as FIFOs, for systems without /proc. Unlike with anonymous pipes, a program that opens
 * such a pipe by its name waits for the other end, forever if the input has already ended.
 */
async function openNamedPipes(): Promise<ChildPipes> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-pipes-'));
  const paths = ['0', '1', '2'].map((name) => join(folder, name));
  const heldDescriptors: number[] = [];
  try {
    await execFileAsync('mkfifo', ['-m', '600', ...paths]);
    // Opening a FIFO for both reading and writing never blocks, and while it is open,
    // other opens do not block either.
    for (const path of paths) heldDescriptors.push(openSync(path, O_RDWR | O_NONBLOCK));
    return openPipeEnds(paths);
  } finally {
    for (const descriptor of heldDescriptors) closeSync(descriptor);
    await rm(folder, { recursive: true, force: true });
  }
}

function openPipeEnds([stdinPath = '', stdoutPath = '', stderrPath = '']: readonly string[]): ChildPipes {
  const openedDescriptors: number[] = [];
  const openTracked = (path: string, flags: number): number => {
    const descriptor = openSync(path, flags);
    openedDescriptors.push(descriptor);
    return descriptor;
  };
  try {
    const descriptors: [number, number, number] = [
      openTracked(stdinPath, O_RDONLY),
      openTracked(stdoutPath, O_WRONLY),
      openTracked(stderrPath, O_WRONLY),
    ];
    const openReader = (path: string) =>
      new Socket({ fd: openTracked(path, O_RDONLY | O_NONBLOCK), readable: true, writable: false });
    return {
      descriptors,
      stdin: new Socket({
        fd: openTracked(stdinPath, O_WRONLY | O_NONBLOCK),
        readable: false,
        writable: true,
      }),
      stdout: openReader(stdoutPath),
      stderr: openReader(stderrPath),
      closeDescriptors: () => {
        for (const descriptor of descriptors) closeSync(descriptor);
      },
    };
  } catch (error) {
    for (const descriptor of openedDescriptors) closeSync(descriptor);
    throw error;
  }
}
