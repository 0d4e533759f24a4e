// Writes the lines of an incident report that describe the impact on each Service.

import { formatTimeSpan } from '@kubelab/history/incident-text';
import { systemServices } from '@kubelab/telemetry/connections';
import { pluralize } from '@kubelab/world/helpers';
import { type Extent, failedPortsIn } from '../availability/extent.js';
import type { ReadyEndpointCounts } from '../availability/readiness.js';
import { spansWithState, type TargetStates } from '../availability/states.js';
import type { Assessment } from '../inference/assessment.js';
import type { ObservedService } from '../inference/observed.js';
import { threatensTraffic } from '../inference/progress.js';
import type { ServiceImpact } from '../inference/service-impact.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { isAbout } from '../model/events.js';
import { carriesTraffic, isComponentKind, nameOf } from '../model/names.js';
import { mergeSpans, subtractSpans, totalDurationMs } from '../model/spans.js';
import { lateReportMs, sampleGapMs, simultaneousMs } from '../model/tolerances.js';
import { type ImpactLine, markUnattributed } from './impact-lines.js';
import { durationText, listText, servicesText } from './phrases.js';

/** The maximum number of "may have failed earlier" caveats in a report. */
const probeCaveatsMax = 3;

/**
 * Display names of the built-in Services. They get no readiness line, because failures of their components
 * are reported separately.
 */
const builtInNames: Readonly<Record<string, string>> = {
  [systemServices.api]: 'the API (Service kubernetes)',
  [systemServices.dns]: 'cluster DNS',
  [systemServices.ingress]: 'the Ingress controller',
};

/** Returns at most one line for each Service. */
export function serviceLines(assessment: Assessment, model: ClusterModel): ImpactLine[] {
  const { services, symptoms, observed } = assessment;
  const { nowMs } = model.evidence;
  const describedSubjects = new Set([
    ...services.map(({ measured }) => `service/${measured.service}`),
    ...symptoms.map(({ onset }) => onset.subject),
  ]);
  const otherServices = observed.services.filter(
    ({ service }) => !describedSubjects.has(`service/${service}`) && !(service in builtInNames),
  );
  return [
    ...services.map(
      (impact) => describeClientFailure(impact, assessment, nowMs) ?? describeOutage(impact, model),
    ),
    ...otherServices.flatMap((service) =>
      service.outages.length > 0
        ? describeUnattributed(service, assessment, nowMs)
        : describeReadiness(service, assessment, nowMs),
    ),
  ];
}

const hasLostLoadBalancer = ({ totalFailures, overlapsClusterCrash }: Assessment): boolean =>
  !overlapsClusterCrash && totalFailures.some(({ componentKind }) => componentKind === 'load-balancer');

const readinessText = ({ initial, lowest }: ReadyEndpointCounts): string =>
  initial === 1 && lowest === 1
    ? 'its only endpoint stayed ready'
    : `${lowest} of ${initial} endpoints stayed ready`;

/**
 * Returns a line for a failure that affected only some clients of a Service, or undefined for other failures.
 */
function describeClientFailure(
  { measured, callers, outages }: ServiceImpact,
  { overlapsClusterCrash }: Assessment,
  nowMs: number,
): ImpactLine | undefined {
  const builtInName = builtInNames[measured.service];
  if (callers.length === 0 && builtInName === undefined) return undefined;
  const subject = builtInName ?? servicesText([measured.service]);
  const lengthMs = totalDurationMs(outages, nowMs);
  const callerNames = callers.map((caller) => (caller.includes('/') ? `pod ${nameOf(caller)}` : caller));
  const connections =
    callerNames.length === 0 ? 'Some connections' : `Connections from ${listText(callerNames)}`;
  const duration = lengthMs < 1 ? 'briefly' : `for ${durationText(outages, nowMs)}`;
  const health = builtInName === undefined && !overlapsClusterCrash ? '; its endpoints stayed ready' : '';
  const text = `${connections} to ${subject} failed ${duration}${health}`;
  return { subject, severity: 'degraded', lengthMs, text };
}

/** If requests also failed while the Service had pods, says how long it had none, and what else failed. */
function noPodText(
  { noPod, outages }: ServiceImpact,
  { failures, evidence: { nowMs } }: ClusterModel,
): string {
  const withPods = subtractSpans(outages, noPod);
  if (totalDurationMs(withPods, nowMs) < lateReportMs) return 'it had no working pod';
  // Another kube-proxy can replace a dead one, but an unresponsive one keeps its addresses.
  const proxy = failures.find(
    (failure) =>
      isComponentKind(failure.component, 'kube-proxy') &&
      failure.mode === 'unresponsive' &&
      totalDurationMs(subtractSpans(withPods, [failure]), nowMs) < lateReportMs,
  );
  const rest = proxy === undefined ? '' : `, ${proxy.component} was not responding for the rest`;
  return `it had no working pod for ${durationText(noPod, nowMs)}${rest}`;
}

function findingsText(impact: ServiceImpact, model: ClusterModel): string {
  const { noPod, down, degraded, failures, failed, succeeded, hasUncountedFailures } = impact;
  const { nowMs } = model.evidence;
  // The first and the last sample of a total outage can include successes from outside it.
  const isPartial = down.length === 0 || totalDurationMs(degraded, nowMs) >= simultaneousMs;
  const successes = succeeded > 0 && isPartial ? ` while ${succeeded} succeeded` : '';
  const failedOperations = failures.reduce(
    (sum, sample) => sum + (sample.method === 'client' ? sample.failed - (sample.stalled ?? 0) : 0),
    0,
  );
  const findings = [
    noPod.length > 0 && noPodText(impact, model),
    failedOperations > 0 && `${pluralize(failedOperations, 'client operation')} failed`,
    failedOperations === 0 && failures.some(({ stalled = 0 }) => stalled > 0) && 'the client stalled',
    // The kernel may refuse or forward connections before a kube-proxy can count them.
    failed > 0 && !hasUncountedFailures && `at least ${pluralize(failed, 'connection')} failed${successes}`,
    failures.some(({ method }) => method === 'sockets') && 'TCP connections stalled',
  ];
  return findings.filter(Boolean).join(', ');
}

/** Returns `was down for 4.0 s, and degraded for another 2.5 s`, or undefined for single failures. */
function extentText({ down, degraded, mayBeDown }: Extent, nowMs: number): string | undefined {
  const [downMs = 0, degradedMs = 0] = [down, degraded].map((spans) => totalDurationMs(spans, nowMs));
  const state = mayBeDown ? 'degraded or down' : 'degraded';
  if (downMs < 1) return degradedMs < 1 ? undefined : `was ${state} for ${durationText(degraded, nowMs)}`;
  const addition =
    degradedMs < simultaneousMs ? '' : `, and ${state} for ${durationText(degraded, nowMs, 'another ')}`;
  return `was down for ${durationText(down, nowMs)}${addition}`;
}

function describeOutage(impact: ServiceImpact, model: ClusterModel): ImpactLine {
  const { nowMs } = model.evidence;
  const { measured, outages, down, rest } = impact;
  const ports = failedPortsIn(outages, measured);
  const portNames = ports.length < measured.ports.length ? ports.flatMap(({ port }) => port ?? []) : [];
  const subject = `${servicesText([measured.service])}${portNames.length > 0 ? ` (port ${listText(portNames)})` : ''}`;
  const whole =
    totalDurationMs(rest, nowMs) < simultaneousMs
      ? ''
      : `, within an outage of ${durationText(mergeSpans([...outages, ...rest]), nowMs)}`;
  const findings = findingsText(impact, model);
  return {
    subject,
    severity: down.length > 0 ? 'down' : 'degraded',
    lengthMs: totalDurationMs(down.length > 0 ? down : outages, nowMs),
    text: `${subject} ${extentText(impact, nowMs) ?? 'had a brief failure'}${whole}${findings && `: ${findings}`}`,
  };
}

/** Describes a Service that was down during the incident for another reason. */
function describeUnattributed(
  { service, ports, outages, extent, empty }: ObservedService,
  { graph, prolongedServices }: Assessment,
  nowMs: number,
): ImpactLine[] {
  const down = ports.flatMap((port) => spansWithState(port, 'down'));
  const failure = extentText(extent, nowMs) ?? 'had a brief failure';
  if (prolongedServices.includes(service)) {
    const subject = servicesText([service]);
    const text = `${subject} ${failure}: another incident caused that, and this one blocked the recovery`;
    return [{ subject, severity: 'degraded', lengthMs: totalDurationMs(outages, nowMs), text }];
  }
  const methods = new Set(down.flatMap(({ evidence }) => evidence));
  if (methods.size === 1 && methods.has('components')) return [];
  const hasNoEndpoints = methods.has('endpoints');
  const namespace = isAbout(graph.root, 'app', 'container') ? graph.root.name.split('/')[0] : undefined;
  // An unused Service that had no pod before is only reported if a workload in its namespace is broken.
  const isRelevant =
    methods.size > 1 ||
    service.startsWith(`${namespace}/`) ||
    down.some(({ fromMs }) => fromMs > graph.startMs);
  if (hasNoEndpoints && !isRelevant) return [];
  const subject = servicesText([service]);
  const lackedPods = hasNoEndpoints && totalDurationMs(subtractSpans(outages, empty), nowMs) < lateReportMs;
  const hadNoPod = lackedPods && extent.degraded.length === 0;
  const outage = `${subject} ${hadNoPod ? `had no ready pod for ${durationText(extent.down, nowMs)}` : failure}`;
  return [
    {
      subject,
      severity: 'unattributed',
      lengthMs: totalDurationMs(outages, nowMs),
      text: markUnattributed(outage),
    },
  ];
}

/** Describes a Service without an observed outage, if it had traffic or its pods were affected. */
function describeReadiness(service: ObservedService, assessment: Assessment, nowMs: number): ImpactLine[] {
  const readiness = assessment.overlapsClusterCrash ? undefined : service.readiness;
  const subject = servicesText([service.service]);
  const isUp = isKnownUp(service, assessment, nowMs);
  const risk = riskText(service, assessment);
  const { graph } = assessment;
  const isLossUnrelated =
    readiness?.lowest !== readiness?.initial &&
    isAbout(graph.root, 'component') &&
    !threatensTraffic(graph) &&
    graph.eventsAbout(service.service).length === 0;
  const endpoints = readiness && readinessText(readiness);
  const facts = [endpoints && isLossUnrelated ? markUnattributed(endpoints) : endpoints, risk]
    .filter(Boolean)
    .join(', but ');
  const success = service.isClientServed ? 'no client operation failed' : 'connections succeeded';
  const clientImpact = isUp ? success : 'the impact on clients is unknown';
  const text = `${subject}: ${[facts, service.hasTraffic && clientImpact].filter(Boolean).join('; ')}`;
  if (risk !== undefined || readiness?.lowest !== readiness?.initial)
    return [{ subject, severity: 'atRisk', text }];
  // The line about a lost load balancer already says what the clients of all published Services met.
  if (!service.hasTraffic || (!isUp && hasLostLoadBalancer(assessment))) return [];
  return [{ subject, severity: isUp ? 'up' : 'unknown', text }];
}

/** Describes what has happened to pods that still counted as ready. */
function riskText(
  { readiness, nodes, disturbed }: ObservedService,
  { graph, proxyOutages }: Assessment,
): string | undefined {
  const nodesWithoutProxy = nodes.filter((name) => proxyOutages.some(({ node }) => node === name));
  if (nodesWithoutProxy.length > 0)
    return `its pods on ${listText(nodesWithoutProxy)} lost access to DNS and Services`;
  const disturbances = disturbed.filter(({ onset }) => graph.links.has(onset));
  if (disturbances.length === 0 || readiness?.lowest !== readiness?.initial) return undefined;
  const pod = readiness?.initial === 1 ? 'the pod' : 'at least one pod';
  return disturbances.some(({ stopsPods }) => stopsPods)
    ? `${pod} was dead or unresponsive`
    : `the fault disrupted the network of ${pod}`;
}

function isKnownUp(
  { service, ports, isClientServed, wasQueued }: ObservedService,
  { graph, observed, failedChecks, throttling }: Assessment,
  nowMs: number,
): boolean {
  const isUp = (port: TargetStates) =>
    spansWithState(port, 'up').length > 0 &&
    spansWithState(port, 'not-observed').every((span) => totalDurationMs([span], nowMs) <= sampleGapMs);
  // A client sees the failures that a failed or throttled proxy or node cannot report.
  const isProxySlow = wasQueued || throttling?.components.some(carriesTraffic);
  const hasBlindSpot =
    !isClientServed && (isProxySlow || observed.blindSpots.some(({ hides }) => hides !== 'api'));
  const isReported = graph.eventsAbout(service).some((event) => isAbout(event, 'app'));
  // A scenario sees failures that are not measured here, such as HTTP errors.
  return !hasBlindSpot && !isReported && failedChecks.length === 0 && ports.every(isUp);
}

/** Returns caveats about what the Service measurements cannot show. */
export function serviceCaveats({ services }: Assessment, nowMs: number): string[] {
  const queueCaveats = services.some(({ mayBeDown }) => mayBeDown)
    ? ['A proxy was short of CPU time, so connections that it counts as succeeded may have timed out']
    : [];
  const uncounted = services.flatMap(({ hasUncountedFailures, measured }) =>
    hasUncountedFailures ? measured.service : [],
  );
  const countCaveats =
    uncounted.length === 0
      ? []
      : [
          `An unknown number of connections to ${servicesText(uncounted)} hung or timed out in the network fault`,
        ];
  const probeCaveats = services
    .filter(({ possiblyDown }) => totalDurationMs(possiblyDown, nowMs) >= 2 * simultaneousMs)
    .slice(0, probeCaveatsMax)
    .map(({ measured, possiblyDown }) => {
      const lead = formatTimeSpan(totalDurationMs(possiblyDown, nowMs));
      return `${servicesText([measured.service])} may have failed earlier: it last passed a readiness probe ${lead} before the outage`;
    });
  return [...countCaveats, ...queueCaveats, ...probeCaveats];
}
