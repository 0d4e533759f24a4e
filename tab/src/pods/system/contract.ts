import type { World } from '@kubelab/world';
import type { NetworkClient } from '../network/client.js';
import type { Server } from '../network/contract.js';
import type { Files } from './files.js';

export const nodeSize = { cores: 4, memoryBytes: 8 * 2 ** 30 };

/**
 * A simulated program. It returns its exit code or throws ProgramError. To stay deterministic, it may await
 * only simulated operations. It must not start anything after the task's signal has aborted; sleep() and the
 * network reject then.
 */
export type Program = (task: Task, args: readonly string[]) => number | Promise<number>;

/** A simulated process: one run of a program. */
export interface Task {
  readonly system: System;
  /** `PWD` is the working directory. */
  readonly env: Map<string, string>;
  readonly stdin: AsyncIterable<string>;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Aborts when the program is killed. */
  readonly signal: AbortSignal;
  /** The command line, for `ps`. */
  readonly title?: string;
}

/** The environment in which programs run: a container, or the user's machine. */
export interface System {
  readonly world: World;
  readonly files: Files;
  readonly client: Pick<NetworkClient, 'ip' | 'nameservers' | 'connect' | 'request' | 'lookup'>;
  /** Default: root. */
  readonly user?: { readonly uid: number; readonly gid: number; readonly groups: readonly number[] };
  readonly programs: ReadonlyMap<string, Program>;
  /** The running processes. fork() limits their number. */
  readonly tasks: Set<Task>;
  /** A hint that is printed after `NAME: not found`. */
  readonly notFoundHint: string;
  /** Undefined on the user's machine. */
  readonly container?: ContainerControl;
}

export interface ContainerControl {
  /** The ports on which the container listens. */
  readonly ports: ReadonlySet<number>;
  usage(): { readonly cpuNanoCores: number; readonly memoryBytes: number };
  /** The SIGHUP handler of the container's main process. */
  reload?: () => void;
  /** Returns a function that closes the port, or undefined if the pod already uses it. */
  listen(port: number, server: Server): (() => void) | undefined;
  /** Adds to the simulated memory usage. Kills the container if its memory exceeds the limit. */
  allocate(bytes: number): void;
  /** Counts CPU time for the container's usage. No simulated time passes. */
  addCpuTime(cpuMs: number): void;
  /** Without a handler, a container ignores SIGTERM, as PID 1 does on Linux. */
  onTerminate(handler: () => void): void;
  /** Sends SIGTERM to the container's main process. */
  terminate(): void;
  exit(code: number): void;
}
