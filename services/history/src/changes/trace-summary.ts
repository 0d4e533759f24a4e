import { findResourceByName } from '@kubelab/api';
import type { TraceRequest, TraceSummary } from '@kubelab/history/changes';
import type { SpanRecord } from '@kubelab/telemetry';

/**
 * The maximum length of a summary's `components` and `mentions` (the objects and users in its requests). A
 * trace may reach thousands of simulated (hollow) nodes.
 */
const namesMax = 50;
/** Write conflicts are common and are retried, so they do not count as errors. */
const conflictPattern = /^(a condition did not hold|Operation cannot be fulfilled)/;
/** The span attributes that can name the object that a span is about, in order of preference. */
const subjectAttributes = ['k8s.object', 'url.path', 'k8s.pod.name', 'kubelab.store.key'];

/** Returns a summary for each trace that the spans belong to. */
export function summarizeTraces(spans: readonly SpanRecord[]): TraceSummary[] {
  const summaries = new Map<string, TraceSummary>();
  for (const span of spans) addSummary(summaries, summarizeSpan(span));
  return [...summaries.values()];
}

function summarizeSpan(span: SpanRecord): TraceSummary {
  const { traceId, startMs, endMs, instance, name, attributes } = span;
  const readAttribute = (attribute: string) => String(attributes[attribute] ?? '');
  const about = subjectAttributes.map(readAttribute).find((value) => value !== '') ?? '';
  const user = readAttribute('http.request.method') === '' ? '' : readAttribute('enduser.id');
  const first = { name, instance, about, user, isRoot: span.parentSpanId === '' };
  const summary = {
    traceId,
    startMs,
    lastMs: endMs,
    spans: 1,
    components: [instance],
    first,
    error: errorOf(span),
  };
  if (user === '') return summary;
  const [action, object] = [readAttribute('kubelab.request') || name, readAttribute('k8s.object')];
  // An action is a verb and a kind, such as `create Pod`.
  const [, kind] = action.split(/[ /]/);
  const request = { startMs, action, object, user, code: Number(readAttribute('http.response.status_code')) };
  return { request, mentions: kind === 'Event' ? [] : [`${kind} ${object}`, user], ...summary };
}

/**
 * Returns a span's error. Warning Events count as errors, except for failed probes (Unhealthy), which are
 * common while pods start.
 */
function errorOf({ error, attributes }: SpanRecord): string | undefined {
  if (error !== '' && !conflictPattern.test(error)) return error;
  const reason = attributes['kubelab.warning'];
  return reason === undefined || reason === 'Unhealthy' ? undefined : `Warning ${reason}`;
}

/** Merges the summary of part of a trace into that trace's entry in `summaries`. */
export function addSummary(summaries: Map<string, TraceSummary>, partialSummary: TraceSummary): void {
  const existingSummary = summaries.get(partialSummary.traceId);
  if (existingSummary === undefined) {
    summaries.set(partialSummary.traceId, partialSummary);
    return;
  }
  // Break ties by depth, because in a simulation a span and its children have the same start time.
  const isEarlier =
    (partialSummary.startMs - existingSummary.startMs ||
      depthOf(partialSummary) - depthOf(existingSummary) ||
      existingSummary.lastMs - partialSummary.lastMs) < 0;
  const [earlierPart, laterPart] = isEarlier
    ? [partialSummary, existingSummary]
    : [existingSummary, partialSummary];
  const union = (a: readonly string[] = [], b: readonly string[] = []) =>
    [...new Set([...a, ...b])].slice(0, namesMax);
  summaries.set(partialSummary.traceId, {
    ...earlierPart,
    lastMs: Math.max(earlierPart.lastMs, laterPart.lastMs),
    spans: earlierPart.spans + laterPart.spans,
    components: union(earlierPart.components, laterPart.components),
    mentions: union(earlierPart.mentions, laterPart.mentions),
    request: primaryRequest(earlierPart.request, laterPart.request),
    error: earlierPart.error ?? laterPart.error,
  });
}

/**
 * Estimates the depth of a summary's first span: 0 for the root, 1 for an API request, 2 for anything else.
 */
function depthOf({ first }: TraceSummary): number {
  return first.isRoot === true ? 0 : first.user === '' ? 2 : 1;
}

/**
 * Chooses the request that represents a trace: the earlier of the two, except that reads and Event requests
 * rank last.
 */
function primaryRequest(a: TraceRequest | undefined, b: TraceRequest | undefined): TraceRequest | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const rankOf = ({ action }: TraceRequest) => Number(/^(get|list) | Event$/i.test(action));
  return (rankOf(a) - rankOf(b) || a.startMs - b.startMs) <= 0 ? a : b;
}

/**
 * Returns a filter that matches the summaries containing every word of `search`. A word can also name an
 * object as in kubectl, such as `deploy/web`.
 */
export function createTraceFilter(search: string, onlyFailed: boolean): (trace: TraceSummary) => boolean {
  const words = search
    .toLowerCase()
    .split(/\s+/)
    .map((word) => {
      const [resource = '', name] = word.split('/');
      return { word, name, kind: findResourceByName(resource)?.kind.toLowerCase() ?? resource };
    });
  return ({ traceId, first, request, components, mentions = [], error }) => {
    const hasFailed = error !== undefined || (request?.code ?? 0) >= 400;
    if (onlyFailed && !hasFailed) return false;
    const failure = hasFailed ? `failed ${request?.code ?? ''} ${error ?? ''}` : '';
    const searchableText = [
      first.name,
      first.about,
      first.user,
      request?.action,
      failure,
      ...components,
      ...mentions,
    ]
      .join(' ')
      .toLowerCase();
    const objects = mentions.map((mention) => mention.toLowerCase().split(/[ /]/));
    return words.every(
      ({ word, kind, name }) =>
        searchableText.includes(word) ||
        traceId.startsWith(word) ||
        objects.some((parts) => parts[0] === kind && (name === undefined || parts.at(-1)?.startsWith(name))),
    );
  };
}
