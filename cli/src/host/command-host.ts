import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import type { SupervisorHost } from '@kubelab/supervisor/control';
import type { TlsMaterial } from '@kubelab/world';

/**
 * The interface through which CLI commands access the terminal, the environment and the operating system.
 * main.ts provides the real implementation.
 */
export interface CommandHost extends SupervisorHost {
  /** The version of this package. */
  readonly version: string;
  /** Returns the path of a file in examples/, relative to the user's directory. */
  example(name: string): string;
  /** The data directory if `--data` is not given. */
  readonly dataDirectory: string;
  /**
   * Set when the CLI runs in a browser tab, where there is no data directory to read the cluster's options
   * from.
   */
  readonly simulatedCluster?: {
    readonly cluster: ClusterOptions;
    readonly tls: TlsMaterial;
    /** The namespace of the current kubectl context in the browser's terminal. */
    readonly namespace?: string | undefined;
  };
  /** As Node.js names it: `linux`, `darwin`, `win32`. */
  readonly platform: string;
  /** Resolves a path that is relative to the user's directory. */
  resolvePath(path: string): string;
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
