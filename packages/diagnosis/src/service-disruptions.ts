import { type EndpointSlice, isKubeObject, type Pod, type Service, type ServicePort } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { addressesOf, isFinished } from '@kubelab/network-policy';
import { fallbackPortOffset, pluralize } from '@kubelab/world/helpers';
import type { Evidence, Finding } from './contract.js';
import { diagnoseClientsWithoutDns } from './denied-dns.js';
import {
  faultFinding,
  findComponentFailure,
  findKindFailure,
  findPodDisruption,
  instancesOf,
} from './disruptions.js';
import { countReadyEndpoints, serviceKeyOf } from './endpoints.js';
import { createFinding, mostSevere, prependSymptom, refOf } from './findings.js';
import { acceptsConnections, respondsToClients, trafficOfPort } from './observed-traffic.js';
import { isKind, serviceSelects } from './workload-state.js';

/** Only connections more recent than this count as evidence of a Service's current health. */
const recentMs = 5_000;

/** Limits a diagnosis to what matters for one client. */
export interface ServiceUse {
  readonly port?: ServicePort | undefined;
  /** The client is a pod, which needs no load balancer. */
  readonly isInternal?: boolean;
}

/**
 * Returns the pods behind a Service, even if the Service has no selector. `ready` is the subset that receives
 * traffic.
 */
export async function podsBehind(
  evidence: Evidence,
  service: Service,
): Promise<Record<'all' | 'ready', Pod[]>> {
  const { namespace } = refOf(service);
  const pods = await evidence.list('Pod', namespace, { labels: service.spec?.selector });
  const readyPodsIn = (slices: readonly EndpointSlice[]) => {
    const endpoints = slices
      .filter((slice) => serviceKeyOf(slice) === keyOf(service))
      .flatMap((slice) => slice.endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready !== false);
    const keys = new Set(endpoints.flatMap(({ targetRef, addresses }) => targetRef?.name ?? addresses));
    return pods.filter(
      (pod) => !isFinished(pod) && [pod.metadata.name, ...addressesOf(pod)].some((key) => keys.has(key)),
    );
  };
  const ready = readyPodsIn(await evidence.list('EndpointSlice', namespace));
  if (Object.keys(service.spec?.selector ?? {}).length > 0)
    return { ready, all: pods.filter((pod) => serviceSelects(service, pod)) };
  if (ready.length > 0) return { ready, all: ready };
  const edits = await evidence.edits({ kind: 'EndpointSlice', namespace });
  const formerPods = edits.map(({ before }) =>
    isKubeObject(before) && isKind('EndpointSlice', before) ? readyPodsIn([before]) : [],
  );
  return { ready, all: formerPods.findLast((listed) => listed.length > 0) ?? [] };
}

/** Looks for faults, failed components and stalled connections between a Service's clients and its pods. */
export async function serviceDisruptions(
  evidence: Evidence,
  service: Service,
  { port, isInternal = false }: ServiceUse,
): Promise<Finding[]> {
  const { nowMs } = evidence;
  const ref = refOf(service);
  if (service.spec?.type === 'ExternalName') return [];
  const { all, ready } = await podsBehind(evidence, service);
  const podDisruptions = async (pods: readonly Pod[], includesPeers: boolean) =>
    (await Promise.all(pods.map((pod) => findPodDisruption(evidence, pod, includesPeers)))).flatMap(
      (disruption) => disruption ?? [],
    );
  if (countReadyEndpoints(keyOf(service), await evidence.list('EndpointSlice', ref.namespace)) === 0) {
    const cause = mostSevere(
      await podDisruptions(
        all.filter((pod) => !isFinished(pod)),
        false,
      ),
    );
    return cause
      ? [{ ...prependSymptom(ref, 'has no ready pod', cause), state: 'broken', symptom: 'noPod' }]
      : [];
  }
  const totalTraffic = await evidence.traffic(keyOf(service));
  const traffic = port ? trafficOfPort(totalTraffic, port) : totalTraffic;
  const stalledCount = await countStalledConnections(evidence, service, ready, port);
  const podResponds = await Promise.all(
    ready.map((pod) => respondsToClients(evidence, pod, nowMs - recentMs)),
  );
  const isServing =
    podResponds.includes(true) || acceptsConnections(traffic, { nowMs, sinceMs: nowMs - recentMs });
  const isFailing = stalledCount > 0 || nowMs - (traffic.failures?.toMs ?? 0) < recentMs;
  const pathFindings = pathDisruptions(evidence, service, { isServing, isInternal });
  const findings: Finding[] = [];
  const causes = await podDisruptions(ready, isFailing && !isServing);
  const cause = mostSevere(causes);
  const stalledSuffix = stalledCount > 0 ? ` (${pluralize(stalledCount, 'stalled connection')})` : '';
  const failedCount = causes.filter(({ state }) => state === 'broken').length;
  if (cause !== undefined && failedCount > 0) {
    // A frozen pod's kernel still accepts connections, so only response data proves that a pod is serving.
    const affectsAll = failedCount === ready.length && !podResponds.includes(true);
    const text = affectsAll
      ? 'does not respond'
      : `sends traffic to failed pods: ${failedCount} of ${pluralize(ready.length, 'ready endpoint')}`;
    findings.push(prependSymptom(ref, `${text}${stalledSuffix}`, cause));
  } else if (cause !== undefined) {
    const affectsAll = causes.length === ready.length && !isServing;
    const observedText = affectsAll ? 'cannot be reached' : 'fails for some connections';
    const predictedText = affectsAll ? 'may be unreachable' : 'may fail for some connections';
    findings.push({
      ...prependSymptom(ref, `${isFailing ? observedText : predictedText}${stalledSuffix}`, cause),
      state: isFailing ? 'broken' : 'doubtful',
    });
  } else if (stalledCount > 0 && !isServing && pathFindings.length === 0) {
    findings.push({
      ...createFinding('doubtful', ref, `may be unreachable${stalledSuffix}`),
      symptom: 'unexplained',
    });
  }
  const lostClientsFinding = await diagnoseClientsWithoutDns(evidence, service);
  return [...findings, ...pathFindings, ...(lostClientsFinding ? [lostClientsFinding] : [])];
}

/**
 * Counts stalled connections on the client side, because a dead server reports nothing. The empty namespace
 * selects the sockets of all pods.
 */
async function countStalledConnections(
  evidence: Evidence,
  service: Service,
  pods: readonly Pod[],
  servicePort: ServicePort | undefined,
): Promise<number> {
  const isHeadless = service.spec?.clusterIP === 'None';
  const keys = new Set(pods.map(keyOf));
  return (await evidence.sockets(''))
    .flatMap(({ flows }) => flows)
    .filter(
      ({ direction, peerService, peerPod = '' }) =>
        direction === 'out' && (isHeadless ? keys.has(peerPod) : peerService === keyOf(service)),
    )
    .filter(
      ({ port }) =>
        isHeadless ||
        servicePort === undefined ||
        [port, port - fallbackPortOffset].includes(servicePort.port),
    )
    .reduce((count, { stalled }) => count + stalled, 0);
}

/** Finds failures on the way from clients to the pods: kube-proxy, the load balancer and DNS. */
function pathDisruptions(
  evidence: Evidence,
  service: Service,
  { isServing, isInternal }: Readonly<Record<'isServing' | 'isInternal', boolean>>,
): Finding[] {
  const ref = refOf(service);
  const { type, clusterIP } = service.spec ?? {};
  const findings: Finding[] = [];
  if (clusterIP !== 'None' && !evidence.isProxyInKernel) {
    const allProxiesFailure = findKindFailure(evidence, 'kube-proxy');
    // Ignore the kube-proxy of a failed node, because no clients are running there.
    const [proxyFailure] = instancesOf(evidence, 'kube-proxy')
      .filter((name) => !findComponentFailure(evidence, name.replace('kube-proxy', 'node')))
      .flatMap((name) => findComponentFailure(evidence, name) ?? []);
    if (allProxiesFailure)
      findings.push(prependSymptom(ref, 'cannot be reached: no kube-proxy is running', allProxiesFailure));
    else if (proxyFailure && !isServing)
      findings.push({
        ...prependSymptom(ref, 'may be unreachable from some nodes', proxyFailure),
        state: 'doubtful',
      });
  }
  const balancerFailure =
    type === 'NodePort' || type === 'LoadBalancer' ? findKindFailure(evidence, 'load-balancer') : undefined;
  if (balancerFailure && !isInternal)
    findings.push(prependSymptom(ref, 'cannot be reached from outside the cluster', balancerFailure));
  const dnsFinding = dnsDisruption(evidence, service);
  if (dnsFinding)
    findings.push(
      prependSymptom(
        ref,
        `${dnsFinding.state === 'broken' ? 'cannot' : 'may not'} be resolved by name`,
        dnsFinding,
      ),
    );
  return findings;
}

export function dnsDisruption(evidence: Evidence, { metadata }: Service): Finding | undefined {
  const host = `${metadata.name}.${metadata.namespace}.svc.cluster.local.`;
  const dnsFault = evidence.faults?.find(
    ({ fault }) =>
      fault.kind === 'dns' &&
      fault.answer !== undefined &&
      (!fault.names?.length || fault.names.some((name) => host.startsWith(`${name}.`))),
  );
  const affectsAll = instancesOf(evidence, 'dns').every((name) => dnsFault?.targets.includes(name));
  return (
    findKindFailure(evidence, 'dns') ??
    (dnsFault && faultFinding(dnsFault, affectsAll ? 'broken' : 'doubtful'))
  );
}
