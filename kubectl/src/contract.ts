import type { Status } from '@kubelab/api';
import type { ApiTransport } from '@kubelab/client';
import type { Terminal } from '@kubelab/terminal';
import type { Clock, Timers } from '@kubelab/world';

/** Everything that the built-in kubectl needs from its environment. Nothing here depends on Node.js. */
export interface KubectlContext {
  /** Returns a connection to the cluster's endpoint, or to the apiserver at the URL of `--server`. */
  connectionTo(server: string | undefined): ServerConnection;
  /** kubelab's version. */
  readonly version: string;
  /**
   * How the user calls kubelab, such as `./kubelab`. Undefined in a browser tab, where the user types plain
   * `kubectl`.
   */
  readonly kubelabCommand: string | undefined;
  /** The namespace to use if `-n` is not given. Default: `default`. */
  readonly namespace?: string;
  readonly terminal: Terminal;
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Reads a file, or the regular files directly in a directory whose names match `namePattern`. Returns
   * undefined if the path does not exist. `isRecursive` includes subdirectories.
   */
  readFiles(path: string, namePattern?: RegExp, isRecursive?: boolean): Promise<UserFile[] | undefined>;
  /** Returns the manifest at a URL, or throws KubectlError. Without this function, URLs are refused. */
  readUrl?(url: string): Uint8Array;
  /** Reads standard input to its end. */
  readStdin(): Promise<Uint8Array>;
  /** Opens the user's editor. Returns the saved file, or undefined if the user cancels. */
  edit(name: string, text: string): Promise<Uint8Array | undefined>;
}

export interface ServerConnection {
  /** Rejects with ConnectionError if the server cannot be reached. */
  readonly transport: ApiTransport;
  /** The server's URL, for `cluster-info`. */
  readonly server: string;
  readonly inputIsTerminal: boolean;
  /**
   * Connects the user's input and output to a container, and resolves with the Status that ends the stream.
   * Rejects with ApiError if the server refuses.
   */
  openStream(request: StreamRequest): Promise<Status>;
}

export interface UserFile {
  /** The path as given. For a file in a directory, its name is appended. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

export interface StreamRequest {
  /** The path and query of `exec` or `attach`. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string[]>>;
  readonly stdin: boolean;
  readonly tty: boolean;
  /** Aborts the stream. */
  readonly signal?: AbortSignal;
}

/** An error that kubectl prints as `error: MESSAGE`, or without that prefix. */
export class KubectlError extends Error {
  override readonly name = 'KubectlError';
  readonly text: string;
  /** The text to print instead of `text` if the command reports several errors. */
  readonly amongOthers: string;
  readonly exitCode: number;
  constructor(message: string, { prefix = 'error: ', exitCode = 1, amongOthers = '' } = {}) {
    super(message);
    this.text = prefix === 'error: ' && message.startsWith(prefix) ? message : `${prefix}${message}`;
    this.amongOthers = amongOthers || (prefix === 'error: ' ? message : this.text);
    this.exitCode = exitCode;
  }
}

/**
 * Thrown for a command line that the built-in kubectl does not support although stock kubectl accepts it. In
 * many such cases, stock kubectl silently ignores part of the command.
 */
export class UnsupportedUsageError extends KubectlError {
  constructor(description: string) {
    super(`the built-in kubectl refuses ${description}`);
  }
}

/** The server cannot be reached, or the connection broke. */
export class ConnectionError extends KubectlError {
  constructor(message: string) {
    super(message, { prefix: '' });
  }
}
