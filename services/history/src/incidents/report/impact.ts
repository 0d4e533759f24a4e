import type { IncidentImpact } from '@kubelab/history/availability';
import { groupBy } from '@kubelab/world/helpers';
import type { BlindSpot } from '../availability/blind-spots.js';
import type { Assessment } from '../inference/assessment.js';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Condition } from '../model/conditions.js';
import { type Event, is, mayBeDatedLate, roleOf } from '../model/events.js';
import type { Disturbance } from '../model/failures.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind } from '../model/names.js';
import { isInDockerRecord } from '../model/periods/starvation.js';
import { intersectSpans, mergeSpans, overlap, type Span, totalDurationMs } from '../model/spans.js';
import { reactionMs } from '../model/tolerances.js';
import { apiCaveats, describeApiImpact, slownessLines } from './api-line.js';
import { formatBySeverity, type ImpactLine } from './impact-lines.js';
import { leaderLines } from './leader-line.js';
import { conditionText } from './open-problems.js';
import { durationText, listText } from './phrases.js';
import { serviceCaveats, serviceLines } from './service-lines.js';

/** The reasons for a blind spot, which is a period in which a component could not report measurements. */
const blindSpotTexts: Readonly<Record<BlindSpot['reason'], string>> = {
  down: 'was down',
  unresponsive: 'was not responding',
  diskFull: 'cannot write to its disk',
  droppedRecords: 'dropped records',
  dataLost: 'lacks its records of this time',
};

/** The impact of losing every instance of a component kind. */
const totalFailureLines: Readonly<Record<string, ImpactLine>> = {
  'load-balancer': {
    subject: 'published ports',
    severity: 'down',
    text: 'Published Services were unreachable',
  },
  'kube-proxy': {
    subject: 'cluster IPs',
    severity: 'down',
    text: 'Cluster IPs and node ports were unreachable',
  },
  dns: { subject: 'cluster DNS', severity: 'down', text: 'Cluster DNS was unavailable' },
};

/**
 * Writes the sentences of an incident report that describe the impact on clients, and caveats about what was
 * not measured.
 */
export function describeImpact(
  assessment: Assessment,
  model: ClusterModel,
): Pick<IncidentImpact, 'impact' | 'caveats'> {
  const { nowMs } = model.evidence;
  const toSentence = (text: string) => `${text}.`;
  const apiImpactLine = describeApiImpact(assessment, model);
  const impact = formatBySeverity([
    ...componentOutageLines(assessment, model),
    ...uncountedLines(assessment, model),
    ...throttlingLines(assessment, nowMs),
    // Do not say that the API stayed up if a scenario's check failed, because the check may have been an API
    // request.
    ...(apiImpactLine.severity === 'up' && assessment.failedChecks.length > 0 ? [] : [apiImpactLine]),
    ...slownessLines(assessment, nowMs),
    ...serviceLines(assessment, model),
    ...symptomLines(assessment, nowMs),
    ...dnsFaultLines(assessment),
  ]).map(toSentence);
  const caveats = [
    ...(assessment.graph.omission?.hidesImpact
      ? ['Durations and counts are lower bounds, because they omit the middle of this long crash loop']
      : []),
    ...dockerCaveats(assessment, model),
    ...observerCaveats(assessment),
    ...lostConnectionCaveats(assessment, model),
    ...apiCaveats(assessment, model),
    ...serviceCaveats(assessment, nowMs),
  ].map(toSentence);
  return { impact, caveats };
}

function withDuration(
  line: ImpactLine,
  spans: readonly (Span & { onset?: Event })[],
  nowMs: number,
  isEndUnknown = false,
): ImpactLine {
  const isLowerBound =
    isEndUnknown || spans.some(({ onset }) => onset !== undefined && mayBeDatedLate(onset)) || undefined;
  const periods = mergeSpans(spans).map((span) => ({ ...span, isLowerBound }));
  return {
    ...line,
    lengthMs: totalDurationMs(periods, nowMs),
    text: `${line.text} for ${durationText(periods, nowMs)}`,
  };
}

/** Describes problems by the titles that their reporters have given them. */
function titledLines(problems: readonly Condition[], nowMs: number): ImpactLine[] {
  return [...groupBy(problems, conditionText)].map(([title, spans]) => ({
    subject: spans[0].name,
    severity: 'degraded',
    lengthMs: totalDurationMs(mergeSpans(spans), nowMs),
    text: `${title} (${durationText(mergeSpans(spans), nowMs)})`,
  }));
}

const noReplacementLine: ImpactLine = {
  subject: 'controllers',
  severity: 'degraded',
  text: 'No pod could be replaced',
};

/** After a pause or on a busy machine, a proxy returns to a queue, behind which new connections wait. */
export const hasBacklog = ({ onset, ...downtime }: Disturbance, { cpuShortages }: ClusterModel): boolean =>
  isComponentKind(onset.name, 'load-balancer', 'kube-proxy') &&
  (onset.untilMs !== undefined || cpuShortages.some((shortage) => overlap(shortage, downtime)));

function throttlingLines({ throttling }: Assessment, nowMs: number): ImpactLine[] {
  if (throttling === undefined) return [];
  const subject = listText(throttling.components);
  const duration = durationText([{ ...throttling, isLowerBound: true }], nowMs);
  const text = `${subject} got too little CPU time for ${duration}, so requests may have been slow or timed out`;
  return [{ subject, severity: 'down', lengthMs: totalDurationMs([throttling], nowMs), text }];
}

/** No component counts this traffic while the last instance of its kind is down. */
const uncountedTraffic: Readonly<Record<string, string>> = {
  endpoint: 'API requests',
  'load-balancer': 'connections to published Services',
  'kube-proxy': 'connections to cluster IPs',
};

function uncountedLines({ graph, totalFailures }: Assessment, model: ClusterModel): ImpactLine[] {
  const traffic = totalFailures
    .filter(({ onset }) => !model.briefPauses.has(onset))
    .filter(({ componentKind }) => componentKind !== 'kube-proxy' || !model.evidence.isProxyInKernel)
    .flatMap(({ componentKind }) => uncountedTraffic[componentKind] ?? []);
  if (traffic.length === 0 || graph.has('cluster.ended')) return [];
  const subject = listText([...new Set(traffic)]);
  return [{ subject, severity: 'down', text: `An unknown number of ${subject} could not be served` }];
}

/** DNS queries are not measured, and a DNS server that gives wrong responses stays ready. */
function dnsFaultLines({ graph: { root }, totalFailures }: Assessment): ImpactLine[] {
  const isDnsFault = root.targets.length > 0 && root.targets.every((name) => isComponentKind(name, 'dns'));
  if (!is(root, 'fault.injected') || !isDnsFault || root.sendsSignals || totalFailures.length > 0) return [];
  return [{ subject: 'cluster DNS', severity: 'atRisk', text: 'The impact on DNS queries is unknown' }];
}

/** Describes the failed components that clients depend on. */
function componentOutageLines(assessment: Assessment, model: ClusterModel): ImpactLine[] {
  const { graph, services, totalFailures, proxyOutages } = assessment;
  const { nowMs, isProxyInKernel } = model.evidence;
  // After a stop of the whole cluster, a component is listed only if it came back later than the pods.
  const outageEndTimesMs = services.flatMap(({ outages }) => outages.at(-1)?.toMs ?? []);
  const firstServedAtMs = outageEndTimesMs.length === 0 ? 0 : Math.min(...outageEndTimesMs);
  const isNotable = ({ toMs }: Span) => !graph.has('cluster.ended') || toMs > firstServedAtMs;
  const stalls = graph.conditionsOf('stalled');
  const byKind = Multimap.of(totalFailures.filter(isNotable), ({ componentKind }) => [componentKind]);
  const componentLines = [...byKind].flatMap(([kind, spans]) => {
    const line = isProxyInKernel && kind === 'kube-proxy' ? undefined : totalFailureLines[kind];
    if (line === undefined) return [];
    // A client's measurement of the same outage is better, and a second duration would differ from it.
    const isOnPath = ['load-balancer', 'kube-proxy'].includes(kind);
    const isMeasured =
      isOnPath &&
      services.some(
        ({ down, noPod, rest }) =>
          noPod.length + rest.length === 0 &&
          intersectSpans([down, spans]).length > 0 &&
          Math.abs(totalDurationMs(down, nowMs) - totalDurationMs(spans, nowMs)) < reactionMs,
      );
    const isEndUnknown = spans.some((span) => hasBacklog(span, model));
    return isMeasured
      ? { ...line, text: `${line.text} during that outage` }
      : withDuration(line, spans, nowMs, isEndUnknown);
  });
  const nodeLines = [...Multimap.of(proxyOutages.filter(isNotable), ({ node }) => [node])].map(
    ([node, spans]) => {
      const text = `Pods on ${node} could not reach cluster DNS or any Service IP`;
      return withDuration({ subject: `DNS and Services on ${node}`, severity: 'down', text }, spans, nowMs);
    },
  );
  const replacementStalls = stalls.filter(({ onset }) => onset.controllers?.includes('replicaset'));
  return [
    ...componentLines,
    ...leaderLines(assessment, model, isNotable),
    ...(replacementStalls.length === 0
      ? []
      : [withDuration(noReplacementLine, mergeSpans(replacementStalls), nowMs)]),
    ...titledLines(stalls, nowMs),
    ...nodeLines,
  ];
}

/** Describes the failed checks of a scenario, and the broken objects whose traffic is not measured. */
function symptomLines({ symptoms, services, failedChecks }: Assessment, nowMs: number): ImpactLine[] {
  const measuredSubjects = services.map((impact) => `service/${impact.measured.service}`);
  const lines = titledLines(
    symptoms.filter(({ name }) => !measuredSubjects.includes(name)),
    nowMs,
  );
  const failedCheckLine: ImpactLine = {
    subject: "a scenario's check",
    severity: 'down',
    text: "A scenario's check failed",
  };
  return failedChecks.length === 0 ? lines : [withDuration(failedCheckLine, failedChecks, nowMs), ...lines];
}

/** Says so if Docker may have caused the incident, and its events of that time are not known. */
function dockerCaveats({ graph }: Assessment, { evidence }: ClusterModel): string[] {
  const { root } = graph;
  const mayBeDocker =
    roleOf(root) === 'symptom' ||
    is(root, 'component.ended', 'component.stopping', 'component.silent', 'machine.ended', 'machine.silent');
  const isKnown =
    root.dockerAction !== undefined || graph.has('machine.overloaded') || isInDockerRecord(root, evidence);
  if (evidence.dockerCoverage === undefined || !mayBeDocker || isKnown) return [];
  return evidence.dockerCoverage.some(({ fromMs }) => fromMs > root.earliestMs)
    ? ["Docker's events of this time are lost, so the cause is inferred"]
    : ["The cause is inferred until a ./kubelab command forwards Docker's events"];
}

function observerCaveats({ observed }: Assessment): string[] {
  const reasons = observed.blindSpots
    .filter(({ hides }) => hides !== 'services')
    .map(({ observer, reason }) => `${observer} ${blindSpotTexts[reason]}`);
  return reasons.length === 0
    ? []
    : [`Not fully observed: ${listText([...new Set(reasons)])}, so outages may be missing here`];
}

/**
 * Warns that the number of failed connections is unknown, because a failed proxy or node cannot count the
 * connections that it has lost.
 */
function lostConnectionCaveats(
  { graph, throttling, totalFailures, observed }: Assessment,
  { evidence }: ClusterModel,
): string[] {
  if (graph.has('cluster.ended')) return [];
  const { nowMs, isProxyInKernel } = evidence;
  const components = graph.components();
  const isDescribed = (name: string) =>
    totalFailures.some(
      ({ componentKind }) => componentKind in totalFailureLines && isComponentKind(name, componentKind),
    );
  const isBypassed = (name: string) => isProxyInKernel && isComponentKind(name, 'kube-proxy');
  const proxyBlindSpots = observed.blindSpots.filter(
    ({ hides, observer }) =>
      hides === 'services' &&
      components.includes(observer) &&
      !throttling?.components.includes(observer) &&
      (isBypassed(observer) || !isDescribed(observer)),
  );
  return [...Multimap.of(proxyBlindSpots, ({ reason }) => [reason])].map(([reason, spots]) => {
    const componentNames = listText([...new Set(spots.map(({ observer }) => observer))]);
    if (spots.every(({ observer }) => isBypassed(observer))) {
      return `Without ${componentNames}, the nftables rules were not updated, and the number of failed connections is unknown`;
    }
    const exitOutcome = graph.root.isPowerOff ? 'hung' : 'were cut';
    const outcome =
      reason === 'down' ? exitOutcome : `hung for up to ${durationText(mergeSpans(spots), nowMs)}`;
    return `An unknown number of connections through ${componentNames} ${outcome}`;
  });
}
