import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { UsageError } from '@kubelab/terminal';
import { assetPath } from './assets.js';
import { bundledUnsharePath, systemPath } from './contract.js';
import { findIdMappings, type IdMappings, mapIds } from './ids.adapter.js';

export interface NamespaceSpawnOptions {
  /**
   * The UID and GID mappings of a new user namespace. If undefined, no user namespace is created, which
   * requires root.
   */
  readonly idMappings: IdMappings | undefined;
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  /**
   * The absolute path of the file for the command's stdout and stderr. If undefined, the output is discarded.
   */
  readonly outputPath?: string;
  /**
   * If set, the command gets a new network namespace, which init.sh configures. Otherwise the command uses
   * the host network.
   */
  readonly cluster?: { readonly dataDirectory: string; readonly ranges: readonly string[] };
  /** A command prefix for the program that creates the namespaces. It must exec that program. */
  readonly launcher?: readonly string[];
  /** Called with the pid of the child before it executes the command. */
  readonly beforeExec?: (pid: number) => Promise<void>;
}

/**
 * Runs a command as root of new namespaces that belong to this user. The child is a program that waits for
 * the command and exits with the same exit code. The command has an IPC channel to this process. Rejects with
 * UsageError.
 */
export async function spawnInNamespaces(options: NamespaceSpawnOptions): Promise<ChildProcess> {
  const { idMappings, env, workingDirectory, outputPath } = options;
  const [program = '', ...args] = buildCommandLine(options);
  const outputFd = outputPath === undefined ? undefined : openSync(outputPath, 'a', 0o600);
  const outputTarget = outputFd ?? 'ignore';
  const child = spawn(program, args, {
    cwd: workingDirectory,
    env: { ...env, PATH: `${env.PATH ?? ''}:${systemPath}` },
    detached: true, // Ctrl-C at the terminal reaches only this process, which ends the cluster gracefully.
    stdio: ['ignore', outputTarget, outputTarget, 'ipc', 'pipe'],
  });
  if (outputFd !== undefined) closeSync(outputFd);
  // enter.sh writes to this pipe once it runs, and then waits for the reply that its IDs are mapped.
  const handshakePipe = child.stdio[4] as Duplex;
  handshakePipe.on('error', () => undefined); // The child exited; `waitForNamespaces` rejects.
  await waitForNamespaces(child, handshakePipe);
  try {
    if (idMappings !== undefined) await mapIds(child.pid ?? 0, idMappings);
  } catch (error) {
    child.kill('SIGKILL');
    throw error;
  }
  await options.beforeExec?.(child.pid ?? 0);
  handshakePipe.end('mapped\n');
  return child;
}

function buildCommandLine({ idMappings, command, cluster, launcher = [] }: NamespaceSpawnOptions): string[] {
  const userNamespaceArgs =
    idMappings === undefined
      ? []
      : [existsSync(bundledUnsharePath) ? bundledUnsharePath : 'unshare', '--user', '--'];
  // The script is passed as text: before its ids are mapped, root's shell cannot read other users' folders.
  const script = readFileSync(assetPath('enter.sh'), 'utf8');
  const networkArgs =
    cluster === undefined
      ? ['--']
      : ['--net', '--', '/bin/sh', assetPath('init.sh'), cluster.dataDirectory, cluster.ranges.join(' ')];
  return [...launcher, ...userNamespaceArgs, '/bin/sh', '-c', script, 'kubelab', ...networkArgs, ...command];
}

/** Deletes a folder with files that belong to users of the cluster's containers. */
export async function removeInUserNamespace(directory: string): Promise<void> {
  const child = await spawnInNamespaces({
    idMappings: await findIdMappings(),
    command: ['rm', '-rf', '--', directory],
    env: { LC_ALL: 'C' },
    workingDirectory: '/',
  });
  await new Promise<void>((resolve) => void child.once('exit', () => resolve()));
}

function waitForNamespaces(child: ChildProcess, handshakePipe: Duplex): Promise<void> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', () => reject(new UsageError('user namespaces cannot be created on this machine')));
    handshakePipe.once('data', () => resolve());
  });
}
