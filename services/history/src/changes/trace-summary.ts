import type { TraceSummary } from '@kubelab/history/changes';
import type { SpanRecord } from '@kubelab/telemetry';

/** Limit of components in a summary. A trace may reach thousands of hollow nodes. */
const componentsMax = 50;

/** Returns a summary for each trace that the spans belong to. */
export function summariesOf(spans: readonly SpanRecord[]): TraceSummary[] {
  const summaries = new Map<string, TraceSummary>();
  for (const { traceId, startMs, endMs, instance, name, attributes } of spans) {
    const about = attributes['k8s.object'] ?? attributes['url.path'] ?? attributes['k8s.pod.name'] ?? '';
    const user = attributes['http.request.method'] === undefined ? '' : (attributes['enduser.id'] ?? '');
    const first = { name, instance, about: String(about), user: String(user) };
    addSummary(summaries, { traceId, startMs, lastMs: endMs, spans: 1, components: [instance], first });
  }
  return [...summaries.values()];
}

/** Joins the summary of some spans with that of the trace's other spans. */
export function addSummary(summaries: Map<string, TraceSummary>, part: TraceSummary): void {
  const known = summaries.get(part.traceId);
  if (known === undefined) {
    summaries.set(part.traceId, part);
    return;
  }
  // Of two spans that start together, the outer one ends later.
  const isEarlier = (part.startMs - known.startMs || known.lastMs - part.lastMs) < 0;
  const [early, late] = isEarlier ? [part, known] : [known, part];
  summaries.set(part.traceId, {
    ...early,
    lastMs: Math.max(early.lastMs, late.lastMs),
    spans: early.spans + late.spans,
    components: [...new Set([...early.components, ...late.components])].slice(0, componentsMax),
  });
}
