import type { ConnectionCount, ServiceAvailability } from '@kubelab/history/availability';
import { covers, joined, type Span } from './spans.js';
import type { Story } from './story.js';

/** Proxies follow a change of endpoints within this time. */
const routesMs = 2_000;
/** The end of a node is noticed this much later than its connections fail. */
const noticeMs = 500;
/** Failed connections that are closer than this form one period, which is not over before. */
const failingGapMs = 2_500;
/** Connections that failed this long before a failure show that the Service was broken already. */
const alreadyMs = 10_000;

/** The effect of one story on one Service. */
export interface ServiceLoss {
  readonly service: string;
  readonly noPod: readonly Span[];
  readonly failing: readonly Span[];
  readonly failed: number;
  readonly succeeded: number;
}

type Owned = Span & { readonly story: Story | undefined };

const failuresOf = (count: ConnectionCount): Span => ({
  fromMs: count.failedFromMs ?? count.fromMs,
  toMs: count.failedToMs ?? count.toMs,
});

/** Gives each period without pods, and each failed connection, to the story that caused it, or to none. */
export function serviceEffects(
  stories: readonly Story[],
  services: readonly ServiceAvailability[],
  nowMs: number,
): Map<Story, ServiceLoss[]> {
  const effects = new Map<Story, ServiceLoss[]>();
  for (const measured of services) {
    const { service, connections } = measured;
    const failures = connections.filter(({ failed }) => failed > 0);
    const empty = emptySpans(measured).map((span) => ownedEmpty(span, stories, measured));
    if (failures.length === 0 && empty.length === 0) continue;
    const threats = threatsTo(service, stories, failures);
    const owners = failures.map((count) => {
      const { fromMs, toMs } = failuresOf(count);
      const holds = (span: Span) => span.fromMs <= toMs && fromMs <= span.toMs;
      const lagging = ({ toMs: endMs }: Span) => holds({ fromMs: endMs, toMs: endMs + routesMs });
      return (empty.find(holds) ?? threats.findLast(holds) ?? empty.findLast(lagging))?.story;
    });
    for (const story of new Set([...owners, ...empty.map((span) => span.story)])) {
      if (story === undefined) continue;
      const own = failures.filter((_, at) => owners[at] === story);
      const failing = joined(own.map(failuresOf), failingGapMs).map((span) =>
        nowMs - span.toMs < failingGapMs ? { ...span, toMs: Number.POSITIVE_INFINITY } : span,
      );
      const meanwhile = connections.filter(({ fromMs, toMs }) =>
        failing.some((span) => covers(span, fromMs) && covers(span, toMs)),
      );
      const loss = {
        service,
        noPod: joined(empty.filter((span) => span.story === story)),
        failing,
        failed: own.reduce((sum, { failed }) => sum + failed, 0),
        succeeded: meanwhile.reduce((sum, { succeeded }) => sum + succeeded, 0),
      };
      effects.set(story, [...(effects.get(story) ?? []), loss]);
    }
  }
  return effects;
}

function emptySpans({ endpoints }: ServiceAvailability): Span[] {
  return joined(
    endpoints.flatMap(({ timeMs, ready, isDeleted }, at) =>
      ready > 0 || isDeleted === true
        ? []
        : [{ fromMs: timeMs, toMs: endpoints[at + 1]?.timeMs ?? Number.POSITIVE_INFINITY }],
    ),
  );
}

/** Finds the story that took the last endpoint. Pods of a dead node count as ready until it is given up. */
function ownedEmpty(
  span: Span,
  stories: readonly Story[],
  { service, connections }: ServiceAvailability,
): Owned {
  const distances = stories.flatMap((story) =>
    story.stepsAbout(service).flatMap(({ record: { kind }, timeMs }) => {
      const distance = Math.abs(timeMs - span.fromMs);
      const isCause = kind === 'endpoint.removed' && distance < routesMs;
      const isSymptom = kind === 'app.failing' && (distance < routesMs || covers(span, timeMs));
      return isCause || isSymptom ? [{ story, distance }] : [];
    }),
  );
  const story = distances.sort((a, b) => a.distance - b.distance)[0]?.story;
  if (story === undefined) return { ...span, story };
  const routed = story
    .stepsAbout(service)
    .find(({ record, timeMs }) => record.kind === 'proxy.added' && Math.abs(timeMs - span.toMs) < routesMs);
  // A Service that is scaled to zero gets no endpoint again.
  const over = story
    .stepsAbout(service)
    .find((step) => step.record.kind === 'app.recovered' && step.timeMs > span.fromMs);
  const toMs =
    over !== undefined && over.timeMs + routesMs < span.toMs ? over.timeMs : (routed?.timeMs ?? span.toMs);
  const before = connections.filter(
    (count) => count.toMs >= story.startMs - routesMs && count.fromMs < span.fromMs,
  );
  const served = before.findLast(({ succeeded }) => succeeded > 0);
  const refused = before.find(({ failed, toMs: endMs }) => failed > 0 && endMs >= (served?.toMs ?? 0));
  const deadMs = story.killsPods ? Math.max(story.startMs, served?.toMs ?? 0) : span.fromMs;
  const fromMs = Math.min(span.fromMs, deadMs, refused === undefined ? deadMs : failuresOf(refused).fromMs);
  return { story, fromMs: Math.max(fromMs, story.startMs - routesMs), toMs };
}

/** Returns the periods in which stories can make connections fail. Later ones in the list are more likely. */
function threatsTo(
  service: string,
  stories: readonly Story[],
  failures: readonly ConnectionCount[],
): Owned[] {
  const vague: Owned[] = [];
  const known: Owned[] = [];
  for (const story of stories) {
    const fromMs = story.earliestMs - (story.isOfApplication ? routesMs : noticeMs);
    const last = story.stepsAbout(service).findLast(({ record }) => !record.kind.endsWith('.added'));
    if (last !== undefined) {
      const isOpen = story.since(`app service/${service}`) !== undefined;
      known.push({ story, fromMs, toMs: isOpen ? Number.POSITIVE_INFINITY : last.timeMs + routesMs });
    }
    const wasBroken = () =>
      failures.some((count) => covers({ fromMs: fromMs - alreadyMs, toMs: fromMs }, failuresOf(count).toMs));
    if (story.touchesTraffic && !wasBroken())
      vague.push({ story, fromMs, toMs: story.troubledUntilMs + routesMs });
  }
  return [...vague, ...known];
}
