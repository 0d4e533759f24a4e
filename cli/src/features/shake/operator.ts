import {
  type ProcessTree,
  type ProcessTreeOptions,
  startProcessTree,
} from '../test-run/process-tree.adapter.js';
import { isBusy } from './busy.adapter.js';

export interface OperatorOptions extends Pick<ProcessTreeOptions, 'command' | 'env' | 'directory'> {
  readonly onLine?: ((line: string) => void) | undefined;
}

/** Settings of the operator that differ from cluster to cluster. */
export interface OperatorEnvironment {
  /** Values for texts such as `{webhook-port}` in its arguments. */
  readonly placeholders?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** Only the most recent output lines are stored, and long lines are truncated. */
const outputLinesMax = 30;
const lineLengthMax = 500;

/** Starts and kills the operator that `kubelab shake` tests, and collects its output across restarts. */
export class Operator {
  readonly output: string[] = [];
  /** Set when the command has exited on its own, until the next start or kill. */
  exitCode: number | undefined;
  readonly #options: OperatorOptions;
  #processTree: ProcessTree | undefined;
  #exited: Promise<void> = Promise.resolve();
  readonly #partialLines = { stdout: '', stderr: '' };

  constructor(options: OperatorOptions, kubeconfig: string, { placeholders, env }: OperatorEnvironment) {
    const placeholderValues: OperatorEnvironment['placeholders'] = {
      '{kubeconfig}': kubeconfig,
      ...placeholders,
    };
    // Unsets these variables. If kubelab runs in a pod, clients would otherwise use that pod's cluster.
    const inClusterVariables = { KUBERNETES_SERVICE_HOST: undefined, KUBERNETES_SERVICE_PORT: undefined };
    this.#options = {
      ...options,
      command: options.command.map((word) =>
        word.replace(/\{[a-z-]+\}/g, (name) => placeholderValues[name] ?? name),
      ),
      env: { PYTHONUNBUFFERED: '1', ...options.env, ...inClusterVariables, ...env, KUBECONFIG: kubeconfig },
    };
  }

  get isStarted(): boolean {
    return this.#processTree !== undefined;
  }

  isBusy(): boolean {
    return this.#processTree?.pid !== undefined && isBusy(this.#processTree.pid);
  }

  async start(): Promise<void> {
    const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
    const tree = await startProcessTree({
      ...this.#options,
      onOutput: (bytes, stream) =>
        this.#recordOutput(stream, decoders[stream].decode(bytes, { stream: true })),
    });
    this.#processTree = tree;
    void tree.exited.then((code) => {
      if (this.#processTree === tree) this.exitCode = code;
    });
  }

  /** Sends SIGKILL immediately, and resolves when all processes are gone. Idempotent. */
  async kill(): Promise<void> {
    this.#exited = this.#processTree?.end(0) ?? this.#exited;
    this.#processTree = undefined;
    this.exitCode = undefined;
    await this.#exited;
    for (const stream of ['stdout', 'stderr'] as const) this.#recordOutput(stream, '\n');
  }

  #recordOutput(stream: 'stdout' | 'stderr', text: string): void {
    const lines = `${this.#partialLines[stream]}${text}`
      .split(/\r?\n/)
      .map((line) => line.slice(0, lineLengthMax));
    this.#partialLines[stream] = lines.pop() ?? '';
    for (const line of lines.filter((complete) => complete !== '')) {
      this.#options.onLine?.(line);
      if (this.output.push(line) > outputLinesMax) this.output.shift();
    }
  }
}
