import { Multimap } from '../model/multimap.js';
import { listText } from './phrases.js';

/**
 * The severities of impact lines, worst first. Lines beyond `linesMax` are replaced by one line that begins
 * with `overflowPrefix`.
 */
const severities = [
  { name: 'down', linesMax: 10, overflowPrefix: 'Also down' },
  { name: 'degraded', linesMax: 10, overflowPrefix: 'Also affected' },
  { name: 'atRisk', linesMax: 5, overflowPrefix: 'Also at risk' },
  { name: 'unattributed', linesMax: 5, overflowPrefix: 'Also failing, but not attributed to this incident' },
  { name: 'unknown', linesMax: 5, overflowPrefix: 'Also with an unknown impact' },
  { name: 'up', linesMax: 5, overflowPrefix: 'Also reachable' },
] as const;

/**
 * One line of an incident report, which describes the impact on a Service, the API or another cluster
 * function.
 */
export interface ImpactLine {
  /** The affected part of the cluster, such as "Service web" or "the API". */
  readonly subject: string;
  readonly severity: (typeof severities)[number]['name'];
  /** Within a severity, the longest outage comes first. */
  readonly lengthMs?: number;
  /** A sentence without its full stop. */
  readonly text: string;
}

export const markUnattributed = (outage: string): string => `${outage} (not attributed to this incident)`;

export function formatBySeverity(lines: readonly ImpactLine[]): string[] {
  const bySeverity = Multimap.of(lines, ({ severity }) => [severity]);
  return severities.flatMap(({ name, linesMax, overflowPrefix }) => {
    const sortedLines = bySeverity.list(name).toSorted((a, b) => (b.lengthMs ?? 0) - (a.lengthMs ?? 0));
    const texts = sortedLines.map(({ text }) => text);
    if (sortedLines.length <= linesMax + 1) return texts;
    const overflowSubjects = sortedLines.slice(linesMax).map(({ subject }) => subject);
    return [...texts.slice(0, linesMax), `${overflowPrefix}: ${listText(overflowSubjects)}`];
  });
}
