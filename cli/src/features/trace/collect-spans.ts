import { type ComponentSpec, components, type KnownCluster } from '@kubelab/supervisor/cluster';
import type { SpanRecord } from '@kubelab/telemetry';
import { noBytes, type QueryOptions } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import { withQueries } from '../../cluster/component-queries.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Longer timeouts for collecting the trace of an apply. The user cannot simply rerun the apply if spans are
 * missing.
 */
const applyTimeouts: QueryOptions = { timeoutMs: 5_000, connectedTimeoutMs: 10_000 };

export interface CollectedSpans {
  readonly spans: readonly SpanRecord[];
  /** The components that did not respond. */
  readonly unresponsiveNames: readonly string[];
}

/** Collects a trace's spans from all components, adds `localSpans`, and removes duplicates. */
export async function collectSpans(
  host: CommandHost,
  cluster: KnownCluster,
  traceId: string,
  localSpans: readonly SpanRecord[] = [],
): Promise<CollectedSpans> {
  const { spans, unresponsiveNames } = await collectTraces(host, cluster, [traceId], applyTimeouts);
  const byId = new Map([...localSpans, ...spans].map((span) => [span.spanId, span]));
  return { spans: [...byId.values()].sort((a, b) => a.startMs - b.startMs), unresponsiveNames };
}

/** Collects the spans of several traces over one connection to each component. */
export async function collectTraces(
  host: CommandHost,
  knownCluster: KnownCluster,
  traceIds: readonly string[],
  {
    isQueried = () => true,
    ...timeouts
  }: QueryOptions & { isQueried?: (spec: ComponentSpec) => boolean } = {},
): Promise<CollectedSpans> {
  const specs = traceIds.length === 0 ? [] : components(knownCluster.cluster).filter(isQueried);
  const { values, missing } = await withQueries(
    host.createWireContext('kubelab-trace'),
    knownCluster,
    (queries) =>
      queries.queryAll(
        specs,
        (client, callOptions) =>
          Promise.all(
            traceIds.map((traceId) =>
              client.request('debug.spans', { head: { traceId }, payload: noBytes }, callOptions),
            ),
          ),
        timeouts,
      ),
  );
  const spans = values.flatMap(({ value }) => value.flatMap(({ head }) => head)).filter(isSpan);
  return { spans, unresponsiveNames: missing.map(({ name }) => name) };
}

function isSpan(value: unknown): value is SpanRecord {
  return isRecord(value) && typeof value.spanId === 'string' && typeof value.startMs === 'number';
}
