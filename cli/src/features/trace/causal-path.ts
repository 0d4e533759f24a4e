// Extracts the causal path through a trace's spans, and attributes the time along it to components, for
// `kubelab trace`.

import type { SpanRecord } from '@kubelab/telemetry';

/** A child span becomes a separate step if it takes at least this fraction of the total time. */
const stepShareMin = 0.02;
export const barWidth = 10;

/**
 * A step on the path from the first cause to an effect, with the time until the next step began. For
 * the last step, its own duration.
 */
export interface PathStep {
  readonly span: SpanRecord;
  readonly tookMs: number;
}

/**
 * Returns the span that marks the end of a traced apply: the latest of the Services' `first proxied byte`
 * spans. If there is none, the last write of an object.
 */
export function findLastEffect(spans: readonly SpanRecord[]): SpanRecord | undefined {
  const firstByteSpans = spans.filter(({ name }) => name === 'first proxied byte');
  const effects = firstByteSpans.length > 0 ? firstByteSpans : spans.filter(isWrite);
  return effects.toSorted((a, b) => a.endMs - b.endMs).at(-1);
}

/**
 * Reports whether the span is the write of an object. Events do not count, because
 * they only describe other objects.
 */
function isWrite({ name, attributes }: SpanRecord): boolean {
  return name === 'store txn' && !/\/events\//.test(String(attributes['kubelab.store.key'] ?? ''));
}

/**
 * Returns the path from the first known cause to `effect`. Each step's parent is the step before it. Slow
 * work that a step did before the next step began, such as starting a container before reporting its status,
 * is inserted as an extra step.
 */
export function causalPathTo(spans: readonly SpanRecord[], effect: SpanRecord): PathStep[] {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const causes: SpanRecord[] = [];
  for (
    let ancestor: SpanRecord | undefined = effect;
    ancestor !== undefined && !causes.includes(ancestor);
  ) {
    causes.unshift(ancestor);
    ancestor = byId.get(ancestor.parentSpanId);
  }
  const startMs = causes[0]?.startMs ?? 0;
  const stepMsMin = (effect.endMs - startMs) * stepShareMin;
  const steps = causes.flatMap((span, index) => {
    const nextSpan = causes[index + 1];
    if (nextSpan === undefined) return [span];
    return isFromUntracedClient(nextSpan)
      ? [span, untracedClientStep(span, nextSpan)]
      : [span, ...stepsBetween(spans, span, nextSpan, stepMsMin)];
  });
  return steps.map((span, index) => {
    const untilMs = steps[index + 1]?.startMs ?? span.endMs;
    return { span, tookMs: Math.max(0, untilMs - span.startMs) };
  });
}

/**
 * Reports whether the apiserver has added the request to this trace, because the request had no trace
 * context.
 */
export function isFromUntracedClient({ attributes }: SpanRecord): boolean {
  return attributes['kubelab.trace.continued'] === true;
}

/** A synthetic span for the time spent in a client that reports no spans, such as a user's scheduler. */
function untracedClientStep(cause: SpanRecord, request: SpanRecord): SpanRecord {
  const user = String(request.attributes['enduser.id']);
  const startMs = Math.min(cause.endMs, request.startMs);
  return { ...request, name: 'choosing a node (inferred)', component: user, instance: user, startMs };
}

/** Spans that are not on the path: Raft is part of the store's step, and nothing waits for an Event. */
const isOffPath = ({ name }: SpanRecord) => name.startsWith('raft ') || /^(POST|PATCH) events$/.test(name);

/**
 * Returns the child spans of `cause` that ran one after another before `nextSpan` began. Searches from the
 * end, so that the spans do not overlap.
 */
function stepsBetween(
  spans: readonly SpanRecord[],
  cause: SpanRecord,
  nextSpan: SpanRecord,
  stepMsMin: number,
): SpanRecord[] {
  const extraSteps: SpanRecord[] = [];
  const finishedChildren = spans
    .filter(
      (span) => span.parentSpanId === cause.spanId && span.endMs <= nextSpan.startMs && !isOffPath(span),
    )
    .toSorted((a, b) => b.endMs - a.endMs);
  let untilMs = nextSpan.startMs;
  for (const span of finishedChildren) {
    if (span.endMs > untilMs || span.endMs - span.startMs < stepMsMin) continue;
    extraSteps.unshift(span);
    untilMs = span.startMs;
  }
  return extraSteps;
}

export function formatTimeShares(steps: readonly PathStep[], totalMs: number): string {
  const msByComponent = new Map<string, number>();
  for (const { span, tookMs } of steps) {
    const owner = responsibleComponentOf(span);
    msByComponent.set(owner, (msByComponent.get(owner) ?? 0) + tookMs);
  }
  const shares = [...msByComponent]
    .map(([owner, ms]) => ({ owner, percent: Math.round((100 * ms) / Math.max(totalMs, 1)) }))
    .filter(({ percent }) => percent > 0)
    .toSorted((a, b) => b.percent - a.percent);
  return shares.map(({ owner, percent }) => `${owner} ${percent} %`).join(', ');
}

/**
 * Returns the component to which a span's time belongs. Waiting for a transaction belongs to the store, and
 * the time between an event and the reaction to it belongs to the watch.
 */
function responsibleComponentOf({ name, component }: SpanRecord): string {
  if (name === 'store txn') return 'etcd';
  if (name.startsWith('watch ')) return 'watches';
  return component === 'cli' ? 'the command itself' : component;
}

/** Returns the subject of a span as users name it: `default/web`, not the API path or the store's key. */
export function spanSubject({ name, attributes }: SpanRecord): string {
  const attributeText = (key: string) => (attributes[key] === undefined ? '' : String(attributes[key]));
  const object =
    attributeText('k8s.object') || attributeText('k8s.pod.name') || attributeText('kubelab.service');
  if (object !== '') return object.replace(/^\//, '');
  const key = attributeText('kubelab.store.key');
  if (key.startsWith('/registry/')) return key.split('/').slice(4).join('/');
  const path = attributeText('url.path');
  if (name.startsWith('apply ')) return '';
  const [, namespace, objectName] = /\/namespaces\/([^/]+)\/[^/]+\/([^/]+)/.exec(path) ?? [];
  return objectName === undefined ? key : `${namespace}/${objectName}`;
}
