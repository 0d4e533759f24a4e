import { propertiesOf } from '@kubelab/world/helpers';
import { printable } from './printable.js';

const standardFields = new Set(['level', 'time', 'component', 'instance', 'traceId', 'msg', 'error']);
/** Each level's letter and ANSI colour code. The code 90 is grey, and 36 is cyan. */
const levelStyles: Readonly<Record<string, { readonly mark: string; readonly colour: number }>> = {
  debug: { mark: 'D', colour: 90 },
  info: { mark: 'I', colour: 32 },
  warn: { mark: 'W', colour: 33 },
  error: { mark: 'E', colour: 31 },
};

/**
 * Formats a log line for people: `10:04:05.678 I etcd-raft-0 raft state role=leader term=3
 * trace=0af76519`. Lines in other formats are printed unchanged, except for control characters. The stack
 * of an error follows on separate lines.
 */
export function formatLogLine(line: string, options: { readonly colour: boolean }): string {
  const fields = parseLogLine(line);
  if (fields === undefined) return printable(line.trimEnd());
  const colourize = (colour: number, text: string) =>
    options.colour ? `\u001b[${colour}m${text}\u001b[0m` : text;
  const { mark, colour } = levelStyles[String(fields.level)] ?? { mark: '?', colour: 0 };
  const time = String(fields.time).slice(11, 23);
  const extraFields = Object.entries(fields)
    .filter(([name]) => !standardFields.has(name))
    .map(([name, value]) => `${colourize(90, `${printable(name)}=`)}${formatValue(value)}`);
  const traceField =
    fields.traceId === undefined
      ? []
      : [colourize(90, `trace=${printable(String(fields.traceId).slice(0, 8))}`)];
  const instance = printable(String(fields.instance)).padEnd(20);
  const parts = [
    colourize(90, time),
    colourize(colour, mark),
    colourize(36, instance),
    printable(String(fields.msg ?? '')),
    ...extraFields,
    ...traceField,
  ];
  return [parts.join(' '), ...formatErrorLines(fields.error)].join('\n');
}

function parseLogLine(line: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(line);
    const isLogRecord =
      typeof value === 'object' && value !== null && 'instance' in value && 'level' in value;
    return isLogRecord ? { ...value } : undefined;
  } catch {
    return undefined; // Not JSON: another program wrote to the same output.
  }
}

function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return printable(text !== undefined && /^[^\s"]+$/.test(text) ? text : JSON.stringify(value));
}

function formatErrorLines(error: unknown): string[] {
  if (error === undefined) return [];
  const { stack } = propertiesOf(error);
  const text = typeof stack === 'string' ? stack : formatValue(error);
  return text.split('\n').map((line) => `    ${printable(line.trim())}`);
}
