import { counted, offsetText, spanText } from '@kubelab/history/story-words';
import type { BlindSpot } from '../availability/blind-spots.js';
import { spansIn, type TargetStates } from '../availability/states.js';
import type { ApiImpact } from '../inference/api-impact.js';
import type { Assessment } from '../inference/assessment.js';
import type { ServiceImpact } from '../inference/service-impact.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { isAbout } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isOneOf } from '../model/names.js';
import { joined, lengthOf, overlap, sharedBy } from '../model/spans.js';
import { sampleGapMs, simultaneousMs } from '../model/tolerances.js';
import { durationText, listText, servicesText } from './phrases.js';

const servicesNamedMax = 2;

/** The failures of the components behind these Services are reported directly. */
const builtInServices = new Set([
  'default/kubernetes',
  'kube-system/kube-dns',
  'kube-system/kubelab-ingress',
]);

const blindReasons: Readonly<Record<BlindSpot['reason'], string>> = {
  down: 'was down',
  unresponsive: 'was not responding',
  diskFull: 'cannot write to its disk',
  droppedRecords: 'dropped records',
};

const totalFailureEffects: Readonly<Record<string, string>> = {
  'load-balancer': 'Published Services were unreachable',
  'kube-proxy': 'Cluster IPs and node ports were unreachable',
  dns: 'Cluster DNS was unavailable',
  scheduler: 'No pod could be scheduled',
  'controller-manager': 'No pod could be replaced',
};

const unattributed = (outage: string) => `Not attributed to this incident: ${outage}`;

/** Says what could not be observed, then what failed, and last what is known to have worked. */
export function impactText(assessment: Assessment, model: ClusterModel): string {
  const { graph, api, services, failedChecks, observed } = assessment;
  const { nowMs } = model.evidence;
  const blind = observed.blindSpots
    .filter(({ hides }) => hides !== 'services')
    .map(({ observer, reason }) => `${observer} ${blindReasons[reason]}`);
  const unnamed = services.slice(servicesNamedMax).map(({ measured }) => measured.service);
  const retried = observed.services.reduce((sum, service) => sum + service.retried, 0);
  const others = otherServices(assessment, nowMs);
  const failures = [
    blind.length > 0 &&
      `Not fully observed: ${listText([...new Set(blind)])}, so outages may be missing here`,
    failedChecks.length > 0 && `A scenario's check failed for ${durationText(joined(failedChecks), nowMs)}`,
    api.writes.length > 0 && apiOutageText(assessment, model),
    ...(graph.has('cluster.ended')
      ? ['No Service was reachable until its proxies and pods were running again']
      : pathTexts(assessment, model)),
    ...services.slice(0, servicesNamedMax).map((impact) => serviceOutageText(impact, nowMs)),
    unnamed.length > 0 && `The incident also affected ${servicesText(unnamed)}`,
    ...symptomTexts(assessment, nowMs),
    ...others.failures,
    retried > 0 && `kube-proxy retried ${counted(retried, 'connection')} that Kubernetes would have failed`,
  ];
  // A scenario sees failures that are not measured here, such as HTTP errors, so nothing is called healthy.
  const rest =
    failedChecks.length > 0
      ? []
      : [api.writes.length === 0 && apiStateText(assessment, model), ...others.rest];
  return [...failures, ...rest].flatMap((text) => (text === false ? [] : `${text}.`)).join(' ');
}

/** Returns the stalls of single apiservers that clearly outlast those of the whole API. */
export function notableServerStalls({ api }: Assessment, model: ClusterModel): ApiImpact['ofServers'] {
  const { nowMs } = model.evidence;
  return api.ofServers.filter((span) => {
    const shared = model.api.writes.filter((outage) => overlap(outage, span));
    return lengthOf([span], nowMs) > lengthOf(shared, nowMs) + (shared.length === 0 ? 0 : simultaneousMs);
  });
}

function serverTexts(assessment: Assessment, model: ClusterModel): string[] {
  const byServer = Multimap.of(notableServerStalls(assessment, model), ({ server }) => [server]);
  return [...byServer].map(
    ([server, spans]) => `through ${server} for ${durationText(spans, model.evidence.nowMs)}`,
  );
}

function slowRequestTexts({ slow }: ApiImpact, overMs: number): string[] {
  return [...Multimap.of(slow, ({ request }) => [request])].flatMap(([request, spans]) => {
    const slowestMs = Math.max(...spans.map(({ fromMs, toMs }) => toMs - fromMs));
    return slowestMs > overMs ? `single ${request}s took up to ${spanText(slowestMs)}` : [];
  });
}

function apiOutageText(assessment: Assessment, model: ClusterModel): string {
  const { api, graph, servedMs } = assessment;
  const { nowMs } = model.evidence;
  const stalledMs = lengthOf(api.writes, nowMs);
  const includesReads = api.reads.length > 0 && stalledMs - lengthOf(api.reads, nowMs) < simultaneousMs;
  const relapses = api.writes.slice(1).filter(({ fromMs }) => servedMs !== undefined && fromMs > servedMs);
  const first = api.writes.slice(0, api.writes.length - relapses.length);
  const endMs = Math.max(...api.writes.map(({ toMs }) => toMs));
  const continues = model.api.writes.some(({ fromMs, toMs }) => fromMs < endMs && endMs < toMs);
  const remarks = [
    ...serverTexts(assessment, model),
    ...(continues ? [] : slowRequestTexts(api, stalledMs + simultaneousMs)),
  ];
  return [
    `API ${includesReads ? 'reads and writes' : 'writes'} stalled for ${durationText(first, nowMs)}`,
    relapses[0] &&
      `, and again from ${offsetText(relapses[0].fromMs - graph.startMs)} for ${durationText(relapses, nowMs)}`,
    continues && ', and then longer because of the next failure',
    remarks.length > 0 && ` (${remarks.join(', ')})`,
  ]
    .filter(Boolean)
    .join('');
}

/** For an incident that has caused no outage of the whole API. */
function apiStateText(assessment: Assessment, model: ClusterModel): string {
  const { graph, api, observed } = assessment;
  const servers = serverTexts(assessment, model);
  if (servers.length > 0) return `API writes stalled ${listText(servers)}`;
  const down = joined(spansIn(observed.api, 'down'));
  if (down.length > 0) {
    return unattributed(`API writes stalled for ${durationText(down, model.evidence.nowMs)}`);
  }
  if (spansIn(observed.api, 'not-observed').length > 0) return 'The impact on API clients was not observed';
  const failed = graph
    .events('component.ended', 'component.silent')
    .filter(({ name }) => isOneOf(name, 'apiserver', 'endpoint'));
  const flaws = [
    ...(failed.length === 0
      ? []
      : [`clients of ${listText([...new Set(failed.map(({ name }) => name))])} had to reconnect`]),
    ...slowRequestTexts(api, 0),
  ];
  return `The API stayed up${flaws.length === 0 ? '' : `, but ${flaws.join(', and ')}`}`;
}

/** Describes the failed components that clients depend on. */
function pathTexts({ graph, totalFailures, observed }: Assessment, { evidence }: ClusterModel): string[] {
  const { nowMs, isProxyInKernel } = evidence;
  const byKind = Multimap.of(totalFailures, ({ componentKind }) =>
    componentKind in totalFailureEffects && !(isProxyInKernel && componentKind === 'kube-proxy')
      ? [componentKind]
      : [],
  );
  const components = graph.components();
  const hops = observed.blindSpots.filter(
    ({ hides, observer }) =>
      hides === 'services' && components.includes(observer) && !isOneOf(observer, ...byKind.keys()),
  );
  const hopTexts = [...Multimap.of(hops, ({ reason }) => [reason])].map(([reason, spots]) => {
    const names = listText([...new Set(spots.map(({ observer }) => observer))]);
    if (isProxyInKernel && spots.every(({ observer }) => isOneOf(observer, 'kube-proxy'))) {
      return `Traffic at ${names} was not observed`;
    }
    const fate = reason === 'down' ? 'were cut' : `hung for up to ${durationText(joined(spots), nowMs)}`;
    return `Any connections through ${names} ${fate} (their number was not observed)`;
  });
  return [
    ...[...byKind].map(([kind, spans]) => `${totalFailureEffects[kind]} for ${durationText(spans, nowMs)}`),
    ...hopTexts,
  ];
}

function serviceOutageText(
  { measured, down, possiblyDown, noPod, failures, failed, succeeded }: ServiceImpact,
  nowMs: number,
): string {
  const operations = failures.reduce(
    (sum, sample) => sum + (sample.method === 'client' ? sample.failed : 0),
    0,
  );
  const findings = [
    noPod.length > 0 && 'it had no working pod',
    operations > 0 && `${counted(operations, 'client operation')} failed`,
    // The kernel may refuse or forward connections before a kube-proxy can count them.
    failed > 0 &&
      `at least ${counted(failed, 'connection')} failed${succeeded > 0 ? ` while ${succeeded} succeeded` : ''}`,
    failures.some(({ method }) => method === 'sockets') && 'TCP connections stalled',
  ].filter((text) => text !== false);
  const ports = measured.ports.filter((port) => sharedBy([spansIn(port, 'down'), down]).length > 0);
  const portNames = ports.length < measured.ports.length ? ports.flatMap(({ port }) => port ?? []) : [];
  const name = `${servicesText([measured.service])}${portNames.length > 0 ? ` (port ${listText(portNames)})` : ''}`;
  const partial = sharedBy([ports.flatMap(({ spans }) => spans.filter(({ isPartial }) => isPartial)), down]);
  const downMs = lengthOf(down, nowMs);
  const totalMs = downMs - lengthOf(partial, nowMs);
  if (downMs < 1) return `${name} had a brief failure: ${findings.join(', ')}`;
  // Samples at the edges of an outage contain successes too.
  const isDegraded = downMs - totalMs > Math.min(2 * sampleGapMs, totalMs);
  const core = isDegraded && totalMs > sampleGapMs ? `, and down for ${spanText(totalMs)} of that time` : '';
  const text = `${name} was ${isDegraded ? 'degraded' : 'down'} for ${durationText(down, nowMs)}${core}: ${findings.join(', ')}`;
  const unknownMs = lengthOf(possiblyDown, nowMs);
  if (unknownMs < 2 * simultaneousMs) return text;
  return `${text}. Counted from the last successful readiness probe, the outage lasted up to ${spanText(downMs + unknownMs)}`;
}

/** Describes the broken objects whose traffic is not measured. */
function symptomTexts({ symptoms, services }: Assessment, nowMs: number): string[] {
  const measured = services.map((impact) => `service/${impact.measured.service}`);
  const byTitle = Multimap.of(symptoms, ({ onset }) =>
    measured.includes(onset.subject) ? [] : [onset.wording?.title ?? onset.subject],
  );
  return [...byTitle]
    .slice(0, servicesNamedMax)
    .map(([title, spans]) => `${title} (${durationText(joined(spans), nowMs)})`);
}

/** Describes the Services on which the incident has no known effect. */
function otherServices({ graph, services, observed }: Assessment, nowMs: number) {
  const affected = new Set(services.map(({ measured }) => measured.service));
  const namespace = isAbout(graph.root, 'app', 'container') ? graph.root.name.split('/')[0] : undefined;
  const isBlind = observed.blindSpots.some(({ hides }) => hides !== 'api');
  const isReported = (service: string) => graph.eventsAbout(service).some((event) => isAbout(event, 'app'));
  const isUp = (port: TargetStates) =>
    spansIn(port, 'up').length > 0 &&
    spansIn(port, 'not-observed').every((span) => lengthOf([span], nowMs) <= sampleGapMs);
  const byVerdict = Multimap.of(observed.services, ({ service, ports }): string[] => {
    if (affected.has(service) || builtInServices.has(service)) return [];
    const down = ports.flatMap((port) => spansIn(port, 'down'));
    if (down.length === 0) return [!isBlind && !isReported(service) && ports.every(isUp) ? 'up' : 'unknown'];
    const methods = new Set(down.flatMap(({ evidence }) => evidence));
    if (!methods.has('endpoints')) return methods.size === 1 && methods.has('components') ? [] : ['failing'];
    // An unused Service that had no pod before is only news next to a broken workload.
    const isNews =
      methods.size > 1 ||
      service.startsWith(`${namespace}/`) ||
      down.some(({ fromMs }) => fromMs > graph.startMs);
    return isNews ? ['empty'] : [];
  });
  const failing = joined(byVerdict.list('failing').flatMap(({ outages }) => outages));
  const [longest = [], ...shorter] = byVerdict
    .list('empty')
    .map(({ outages }) => outages)
    .sort((a, b) => lengthOf(b, nowMs) - lengthOf(a, nowMs));
  const emptyFor = `${shorter.length > 0 ? 'up to ' : ''}${durationText(longest, nowMs)}`;
  const say = (verdict: string, sentence: (names: string) => string) =>
    byVerdict.has(verdict) && sentence(servicesText(byVerdict.list(verdict).map(({ service }) => service)));
  return {
    failures: [
      say('empty', (names) => unattributed(`${names} had no ready pod for ${emptyFor}`)),
      say('failing', (names) =>
        unattributed(`requests to ${names} failed for ${durationText(failing, nowMs)}`),
      ),
    ],
    rest: [
      say('unknown', (names) => `The impact on ${names} was not observed`),
      say('up', (names) => `Connections to ${names} succeeded, which does not rule out application errors`),
      byVerdict.size === 0 && affected.size === 0 && 'No Service traffic was observed',
    ],
  };
}
