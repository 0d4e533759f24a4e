import type { ClusterModel } from '../model/cluster-model.js';
import { covers, forever, mergeSpans } from '../model/spans.js';
import { detectionMs, lateReportMs } from '../model/tolerances.js';
import { originOf, overloadOf } from './episodes.js';
import type { IncidentGraph } from './graph.js';

/** A component reports its CPU limit at least this often while the limit throttles it. */
const reportGapMs = detectionMs + lateReportMs;

export interface Throttling {
  readonly component: string;
  /** When it was last throttled. Infinite while it still is. */
  readonly toMs: number;
}

/** Returns for how long the CPU limit that caused an incident has kept throttling its container. */
export function throttlingOf(graph: IncidentGraph, model: ClusterModel): Throttling | undefined {
  const first = overloadOf(graph);
  if (first?.cpuLimit === undefined || originOf(graph, model) !== 'failure') return undefined;
  const reports = model.cpuShortages.filter(
    ({ onset }) => onset.instance === first.instance && onset.cpuLimit === first.cpuLimit,
  );
  const { toMs = first.timeMs } =
    mergeSpans(reports, reportGapMs).find((span) => covers(span, first.timeMs)) ?? {};
  return { component: first.instance, toMs: model.evidence.nowMs - toMs < reportGapMs ? forever : toMs };
}
