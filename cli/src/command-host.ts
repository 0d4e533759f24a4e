import type { WireContext } from '@kubelab/wire';
import type { TlsMaterial, World } from '@kubelab/world';
import type { Command } from 'commander';
import type { ClusterOptions } from './cluster-options.js';
import type { Terminal } from './output.js';

/** The parts of this process that commands may use. main.ts provides them. */
export interface CommandHost {
  readonly world: World;
  readonly terminal: Terminal;
  /** The path of the Node.js executable. */
  readonly node: string;
  /** The project's root directory. */
  readonly root: string;
  /** The version of this package. */
  readonly version: string;
  /** Returns the path of a file in examples/, relative to the user's directory. */
  example(name: string): string;
  /** The data directory if `--data` is not given. */
  readonly dataDirectory: string;
  /** In a browser tab, the cluster has no data directory. */
  readonly simulatedCluster?: { readonly cluster: ClusterOptions; readonly tls: TlsMaterial };
  readonly cliEntry: string;
  readonly pid: number;
  /** As Node.js names it: `linux`, `darwin`, `win32`. */
  readonly platform: string;
  /** The id of the user who runs this process. Undefined on Windows. */
  readonly uid: number | undefined;
  /** Resolves a path that is relative to the user's directory. */
  resolvePath(path: string): string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The environment for components and pods' supervisors. It has only the variables that they need. */
  readonly childEnv: Readonly<Record<string, string>>;
  /** Returns the wire context for this command. It logs to the file, or not at all. */
  wireContext(name: string, logPath?: string): WireContext;
  /** Registers a handler for the first SIGINT or SIGTERM. A second signal ends the process immediately. */
  onInterrupt(handler: () => Promise<void>): void;
  /** Reads standard input to its end, at most 16 MiB. */
  readStdin(): Promise<Uint8Array>;
  /** Reads the next line of standard input; undefined at its end. */
  readLine(): Promise<string | undefined>;
  /** Runs a command on this terminal and returns its exit code. */
  runForeground(
    command: string,
    args: readonly string[],
    env: Readonly<Record<string, string>>,
  ): Promise<number>;
}

/**
 * Adds commands to the command line. `data` returns the chosen cluster's folder. `withCode` makes the result
 * of its argument the exit code.
 */
export type AddCommands = (
  program: Command,
  host: CommandHost,
  data: () => string,
  withCode: (work: Promise<number>) => Promise<void>,
) => void;
