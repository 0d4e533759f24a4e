import { gapText, type LogEntry } from '@kubelab/history/log-gaps';
import type { LogLine } from '@kubelab/history/logs';
import { formatLogLine, printable } from '@kubelab/telemetry';
import { renderLine, styled, type Terminal } from '@kubelab/terminal';
import { setBounded } from '@kubelab/world/helpers';

export type LogFormat = 'text' | 'raw' | 'json';

const podColours = ['green', 'yellow', 'blue', 'magenta'] as const;
const encoder = new TextEncoder();

const dayMs = 86_400_000;
const labelsMax = 1_000;
/** The output is written in pieces of about this length, which are cheaper to build than a whole page. */
const bufferLengthMax = 32 * 1024;

const dayOf = (timeMs: number) => Math.floor(timeMs / dayMs);

/**
 * Prints the output of `kubelab logs`. Notices about dropped lines and date changes go to stderr, so that
 * stdout contains only log lines.
 */
export class LogPrinter {
  readonly #terminal: Terminal;
  readonly #format: LogFormat;
  #currentDay: number;
  /** The second that was formatted last. `toISOString` is too slow to call for each line. */
  #second = { startMs: Number.NaN, text: '' };
  /** The rendered names of containers, by source. */
  readonly #labels = new Map<string, string>();
  #buffer = '';
  /** In the format `raw`, the container and stream whose incomplete line was printed last. */
  #partialLineSource: string | undefined;

  constructor(terminal: Terminal, format: LogFormat, nowMs: number) {
    this.#terminal = terminal;
    this.#format = format;
    this.#currentDay = dayOf(nowMs);
  }

  async print(entries: readonly LogEntry[]): Promise<void> {
    for (const entry of entries) {
      if ('gap' in entry) this.printNotice(`${this.#timeOfDay(entry.gap.timeMs)} ${gapText(entry.gap)}`);
      else this.#bufferLine(entry.line);
      if (this.#buffer.length > bufferLengthMax) this.#flush();
    }
    this.#flush();
    await this.#terminal.drained?.();
  }

  printNotice(text: string): void {
    this.#flush();
    this.#terminal.progress(`-- ${text}`);
  }

  #bufferLine(line: LogLine): void {
    const day = this.#format === 'text' ? dayOf(line.timeMs) : this.#currentDay;
    if (day !== this.#currentDay) this.printNotice(`${this.#isoTime(line.timeMs).slice(0, 10)} (UTC)`);
    this.#currentDay = day;
    const source = `${line.namespace}/${line.pod}/${line.container} ${line.stream}`;
    if (this.#partialLineSource !== undefined && this.#partialLineSource !== source) {
      this.#buffer += '\n';
      this.printNotice(`the last line from ${this.#partialLineSource} is incomplete and continues later`);
    }
    this.#partialLineSource = this.#format === 'raw' && line.partial ? source : undefined;
    this.#buffer += `${this.#formatLine(line, source)}${this.#partialLineSource === undefined ? '\n' : ''}`;
  }

  /**
   * The line's text must not go through `renderLine`, which would turn any style markers in it into
   * colours.
   */
  #formatLine(line: LogLine, source: string): string {
    if (this.#format === 'json')
      return printable(JSON.stringify({ time: this.#isoTime(line.timeMs), ...line }));
    if (this.#format === 'raw') return printable(line.text);
    const terminal = this.#terminal;
    if (line.component !== undefined) return formatLogLine(line.text, { colour: terminal.colour });
    const time = renderLine(styled(terminal, 'dim', this.#timeOfDay(line.timeMs)));
    const label = this.#labels.get(source) ?? this.#createLabel(line, source);
    return `${time} ${label} ${printable(line.text)}${line.partial ? ' [continues]' : ''}`;
  }

  #createLabel({ namespace, pod = '', container }: LogLine, source: string): string {
    const nameHash = [...pod].reduce((total, letter) => total + letter.charCodeAt(0), 0);
    const podName = styled(
      this.#terminal,
      podColours[nameHash % podColours.length] ?? 'green',
      `${namespace}/${pod}`,
    );
    const label = renderLine(`${podName} ${styled(this.#terminal, 'dim', `${container}`)}`);
    setBounded(this.#labels, labelsMax, source, label);
    return label;
  }

  #isoTime(timeMs: number): string {
    const startMs = Math.floor(timeMs / 1000) * 1000;
    if (startMs !== this.#second.startMs)
      this.#second = { startMs, text: new Date(startMs).toISOString().slice(0, -4) };
    return `${this.#second.text}${String(Math.floor(timeMs - startMs)).padStart(3, '0')}Z`;
  }

  #timeOfDay(timeMs: number): string {
    return this.#isoTime(timeMs).slice(11, 23);
  }

  #flush(): void {
    if (this.#buffer !== '') this.#terminal.write(encoder.encode(this.#buffer));
    this.#buffer = '';
  }
}
