import { gapText, type LogEntry } from '@kubelab/history/log-gaps';
import type { LogLine } from '@kubelab/history/logs';
import { formatLogLine, printable } from '@kubelab/telemetry';
import { renderLine, styled, type Terminal } from '@kubelab/terminal';

export type LogFormat = 'text' | 'raw' | 'json';

const podColours = ['green', 'yellow', 'blue', 'magenta'] as const;
const encoder = new TextEncoder();

const dayOf = (timeMs: number) => new Date(timeMs).toISOString().slice(0, 10);
const timeOfDay = (timeMs: number) => new Date(timeMs).toISOString().slice(11, 23);

/**
 * Prints the output of `kubelab logs`. Notices about dropped lines and date changes go to stderr, so that
 * stdout contains only log lines.
 */
export class LogPrinter {
  readonly #terminal: Terminal;
  readonly #format: LogFormat;
  #currentDay: string;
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
      if ('gap' in entry) this.printNotice(`${timeOfDay(entry.gap.timeMs)} ${gapText(entry.gap)}`);
      else this.#bufferLine(entry.line);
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
    if (day !== this.#currentDay) this.printNotice(`${day} (UTC)`);
    this.#currentDay = day;
    const source = `${line.namespace}/${line.pod}/${line.container} ${line.stream}`;
    if (this.#partialLineSource !== undefined && this.#partialLineSource !== source) {
      this.#buffer += '\n';
      this.printNotice(`the last line from ${this.#partialLineSource} is incomplete and continues later`);
    }
    this.#partialLineSource = this.#format === 'raw' && line.partial ? source : undefined;
    this.#buffer += `${this.#formatLine(line)}${this.#partialLineSource === undefined ? '\n' : ''}`;
  }

  /**
   * The line's text must not go through `renderLine`, which would turn any style markers in it into
   * colours.
   */
  #formatLine(line: LogLine): string {
    if (this.#format === 'json')
      return printable(JSON.stringify({ time: new Date(line.timeMs).toISOString(), ...line }));
    if (this.#format === 'raw') return printable(line.text);
    const terminal = this.#terminal;
    if (line.component !== undefined) return formatLogLine(line.text, { colour: terminal.colour });
    const { namespace, pod = '', container } = line;
    const nameHash = [...pod].reduce((total, letter) => total + letter.charCodeAt(0), 0);
    const source = styled(
      terminal,
      podColours[nameHash % podColours.length] ?? 'green',
      `${namespace}/${pod}`,
    );
    const prefix = `${styled(terminal, 'dim', timeOfDay(line.timeMs))} ${source} ${styled(terminal, 'dim', `${container}`)}`;
    return `${renderLine(prefix)} ${printable(line.text)}${line.partial ? ' [continues]' : ''}`;
  }

  #flush(): void {
    if (this.#buffer !== '') this.#terminal.write(encoder.encode(this.#buffer));
    this.#buffer = '';
  }
}
