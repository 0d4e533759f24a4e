/** Half of what a kubelet keeps at least, so that the log can always be read again from its start. */
const logBytesMax = 20 * 2 ** 20;
const outcomes = ['ok', 'fail', 'unknown'] as const;

export interface Operation {
  /** When the container runtime received the line. */
  readonly timeMs: number;
  readonly outcome: (typeof outcomes)[number];
  readonly latencyMs: number | undefined;
  readonly message: string;
}

/**
 * Parses a client's log, as `kubectl logs --timestamps` prints it. Other lines than these are only kept:
 *
 *     kubelab ok|fail|unknown [write=VALUE] [ms=LATENCY] [MESSAGE]
 *     kubelab read [VALUE ...]
 */
export class ClientLog {
  readonly lines: string[] = [];
  readonly operations: Operation[] = [];
  readonly acknowledged = new Set<string>();
  /** The values that were read after the last acknowledged write, and when that read began. */
  readBack: { readonly timeMs: number; readonly values: Set<string> } | undefined;
  /** The first reason why the log cannot be trusted. */
  defect: string | undefined;
  bytes = 0;
  readonly #decoder = new TextDecoder();
  #partialLine = '';

  get isFull(): boolean {
    return this.bytes > logBytesMax;
  }

  append(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    if (this.isFull) {
      this.defect ??= 'the client printed more than 20 MiB';
      return;
    }
    const [first = '', ...others] = this.#decoder.decode(bytes, { stream: true }).split('\n');
    this.#partialLine += first;
    for (const next of others) {
      this.endLine();
      this.#partialLine = next;
    }
  }

  /** Also call this at the end of the log, whose last line may lack its line break. */
  endLine(): void {
    const line = this.#partialLine.trimEnd();
    this.#partialLine = '';
    if (line === '') return;
    this.lines.push(line);
    const [time = '', marker, verb, ...words] = line.split(/\s+/);
    if (marker !== 'kubelab') return;
    const timeMs = Math.max(Date.parse(time), this.operations.at(-1)?.timeMs ?? 0);
    const outcome = outcomes.find((known) => known === verb);
    if (outcome !== undefined) this.#addOperation(timeMs, outcome, words);
    else if (verb === 'read') this.#addRead(timeMs, words);
    else this.#reject("'kubelab' must be followed by ok, fail, unknown or read");
  }

  #addRead(timeMs: number, values: readonly string[]): void {
    this.readBack ??= { timeMs, values: new Set() };
    for (const value of values) this.readBack.values.add(value);
  }

  #addOperation(timeMs: number, outcome: Operation['outcome'], words: readonly string[]): void {
    const fieldOf = (prefix: string) => words.find((word) => word.startsWith(prefix))?.slice(prefix.length);
    const message = words.filter((word) => !/^(write|ms)=/.test(word)).join(' ');
    const latency = fieldOf('ms=');
    const latencyMs =
      latency && Number(latency) >= 0 && Number.isFinite(Number(latency)) ? Number(latency) : undefined;
    this.operations.push({ timeMs, outcome, latencyMs, message });
    if (outcome !== 'ok') return;
    // A misspelled write= would otherwise turn off the check for lost writes.
    if (message !== '') this.#reject("'kubelab ok' takes only write=VALUE and ms=NUMBER");
    if (latency !== undefined && latencyMs === undefined) this.#reject('ms= must be a number');
    const value = fieldOf('write=');
    if (value === undefined) return;
    if (value === '' || this.acknowledged.has(value)) this.#reject('each write needs a unique value');
    this.acknowledged.add(value);
    this.readBack = undefined;
  }

  #reject(reason: string): void {
    this.defect ??= `line ${this.lines.length} of the client's output: ${reason}`;
  }
}
