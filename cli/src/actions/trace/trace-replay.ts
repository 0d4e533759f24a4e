import type { RecordingEntry } from '@kubelab/telemetry';
import { styled, type Terminal } from '@kubelab/terminal';
import { sleepUnlessAborted } from '../../features/trace/component-feed.js';
import { matchesFilter, type TraceFilter } from '../../features/trace/message-filter.js';
import { readRecordingFile } from '../../features/trace/recording-file.js';
import { RoutineMessages } from '../../features/trace/routine-messages.js';
import type { CommandHost } from '../../host/command-host.js';
import { formatRecord } from './message-lines.js';

/**
 * Entries that are due within this time are printed without waiting, because so short a delay is
 * imperceptible.
 */
const batchWindowMs = 5;

export interface ReplayOptions extends Omit<TraceFilter, 'follow'> {
  readonly path: string;
  /** The speed relative to the original. Infinity prints everything immediately. */
  readonly speed: number;
}

/**
 * Replays a file written by `kubelab trace record`, in the format of `trace --follow`. Without a filter, it
 * also prints changes of roles, states and faults, and notes.
 */
export async function traceReplay(host: CommandHost, options: ReplayOptions): Promise<number> {
  const { header, entries, truncated } = await readRecordingFile(host.world.disk, options.path);
  const abortController = new AbortController();
  host.onInterrupt(async () => abortController.abort());
  // Routine messages, such as heartbeats, are hidden by default.
  const routineFilter = new RoutineMessages();
  for (const entry of entries) if ('message' in entry) routineFilter.observe(entry.message);
  const formatter = new EntryFormatter(host.terminal, header.startedAtMs, { ...options, routineFilter });
  const { clock, timers } = host.world;
  const replayStartMs = clock.monotonicMs();
  const [firstEntry] = entries;
  for (const entry of entries) {
    const lines = formatter.formatEntry(entry);
    if (lines.length === 0) continue;
    // `entry.t` is the time since the recording began, in milliseconds.
    const dueAtMs = replayStartMs + (entry.t - (firstEntry?.t ?? 0)) / options.speed;
    const waitMs = dueAtMs - clock.monotonicMs();
    if (waitMs > batchWindowMs) await sleepUnlessAborted(timers, waitMs, abortController.signal);
    if (abortController.signal.aborted) return 0;
    for (const line of lines) host.terminal.print(line);
    if (formatter.isLimitReached) return 0;
  }
  if (truncated) host.terminal.progress('the recording is incomplete and ends here');
  return 0;
}

type FormatterOptions = ReplayOptions & { readonly routineFilter: RoutineMessages };

class EntryFormatter {
  readonly #terminal: Terminal;
  readonly #startedAtMs: number;
  readonly #options: FormatterOptions;
  readonly #hasFilter: boolean;
  /** The last printed state of each component, member and fault, by name. */
  readonly #lastTextByKey = new Map<string, string>();
  #messageCount = 0;

  constructor(terminal: Terminal, startedAtMs: number, options: FormatterOptions) {
    this.#terminal = terminal;
    this.#startedAtMs = startedAtMs;
    this.#options = options;
    this.#hasFilter = [options.from, options.to, options.kind].some((option) => option !== undefined);
  }

  get isLimitReached(): boolean {
    return this.#messageCount >= (this.#options.limit ?? Number.POSITIVE_INFINITY);
  }

  formatEntry(entry: RecordingEntry): string[] {
    if ('message' in entry) {
      const { routineFilter } = this.#options;
      if (!matchesFilter(entry.message, this.#options)) return [];
      if (routineFilter.hides(entry.message, this.#options)) return [];
      this.#messageCount += 1;
      return [
        this.#options.output === 'json'
          ? JSON.stringify(entry.message)
          : formatRecord(this.#terminal, entry.message),
      ];
    }
    if (this.#hasFilter || this.#options.output === 'json') return [];
    return this.#describeChanges(entry).map((text) => this.#formatChange(entry.t, text));
  }

  /** Returns what has changed since the last printed state. */
  #describeChanges(entry: Exclude<RecordingEntry, { message: unknown }>): string[] {
    if ('note' in entry) return [entry.note];
    if ('span' in entry) return [];
    if ('fault' in entry) {
      const { id, state, text, error } = entry.fault;
      return this.#emitIfChanged(
        id,
        `fault ${id} ${state}: ${text}${error === undefined ? '' : ` (${error})`}`,
      );
    }
    if ('status' in entry)
      return entry.status.flatMap(({ name, state, role }) =>
        this.#emitIfChanged(
          `status ${name}`,
          `${name} is ${[state, role].filter((word) => word !== '').join(', ')}`,
        ),
      );
    return entry.raft.flatMap(({ name, role, term }) =>
      this.#emitIfChanged(`raft ${name}`, `${name} is ${role} in term ${term}`),
    );
  }

  #emitIfChanged(key: string, text: string): string[] {
    if (this.#lastTextByKey.get(key) === text) return [];
    this.#lastTextByKey.set(key, text);
    return [text];
  }

  #formatChange(offsetMs: number, text: string): string {
    const time = new Date(this.#startedAtMs + offsetMs).toISOString().slice(11, 23);
    return `${styled(this.#terminal, 'dim', time)}  ${styled(this.#terminal, 'yellow', `-- ${text}`)}`;
  }
}
