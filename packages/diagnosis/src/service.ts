import { controllerOf, type Service, type ServicePort } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { isFinished } from '@kubelab/network-policy';
import { pluralize } from '@kubelab/world/helpers';
import { findSuspectedChanges, type Suspect } from './blame.js';
import type { Evidence, Finding, ObjectChange, Traffic } from './contract.js';
import { countReadyEndpoints, serviceKeyOf } from './endpoints.js';
import { diagnoseExternalName } from './external-name.js';
import { createFinding, prependSymptom, refOf } from './findings.js';
import { backendsOf, findBackendPort, hasPort } from './ingress-backends.js';
import {
  acceptsConnections,
  keepsFailing,
  respondsToClients,
  timingToleranceMs,
  trafficAgeMaxMs,
  trafficOfPort,
} from './observed-traffic.js';
import { diagnosePolicies } from './policies.js';
import { diagnoseClosedPort, diagnoseTargetPort, type ServiceDiagnosisInput } from './ports.js';
import { diagnoseNoReadyPods } from './selection.js';
import { isKind, isReady, serviceSelects } from './workload-state.js';

/**
 * Diagnoses a Service. Returns one finding for each problem, or a single `works` finding. The state
 * `doubtful` marks an unconfirmed problem, and `off` a Service that is inactive without a failure. With
 * `usedPort`, the other ports are ignored.
 */
export async function diagnoseService(
  evidence: Evidence,
  fullService: Service,
  usedPort?: ServicePort,
): Promise<Finding[]> {
  const service = usedPort
    ? { ...fullService, spec: { ...fullService.spec, ports: [usedPort] } }
    : fullService;
  const ref = refOf(service);
  const { type, selector = {}, ports = [] } = service.spec ?? {};
  if (type === 'ExternalName') return [await diagnoseExternalName(evidence, service)];
  const readyEndpointCount = countReadyEndpoints(
    keyOf(service),
    await evidence.list('EndpointSlice', ref.namespace),
  );
  const withNoPodSymptom = (cause: Finding): Finding => ({
    ...prependSymptom(ref, 'has no ready pod', cause),
    symptom: 'noPod',
  });
  if (readyEndpointCount === 0 && Object.keys(selector).length === 0) {
    const changes = await findSuspectedChanges(evidence, { ...ref, fields: /^spec.selector/ });
    const text = 'has no selector, and its EndpointSlices list no ready endpoint';
    return [withNoPodSymptom(createFinding(changes.length > 0 ? 'broken' : 'off', ref, text, changes))];
  }
  const pods = (await evidence.list('Pod', ref.namespace, { labels: selector })).filter(
    (pod) => serviceSelects(service, pod) && !isFinished(pod),
  );
  const traffic = await getRelevantTraffic(evidence, fullService, usedPort);
  const serviceInput = {
    evidence,
    service,
    pods: pods.filter(isReady),
    traffic: readyEndpointCount === 0 ? {} : traffic,
  };
  const portFindings = await Promise.all(ports.map((port) => diagnoseTargetPort(serviceInput, port)));
  const policyFinding = await diagnosePolicies(evidence, service, pods, traffic);
  if (readyEndpointCount === 0) {
    const wrongPort = portFindings.find((portFinding) => portFinding?.state === 'broken');
    const causes = wrongPort ? [wrongPort] : await diagnoseNoReadyPods(evidence, service);
    return [
      ...causes.map(withNoPodSymptom),
      ...(policyFinding ? [await withConnectionSymptom(serviceInput, policyFinding)] : []),
    ];
  }
  const findings: Finding[] = [];
  const closedPortFinding = usedPort ? undefined : await diagnoseClosedPort(evidence, service, traffic);
  for (const cause of [policyFinding, closedPortFinding]) {
    if (cause !== undefined) findings.push(await withConnectionSymptom(serviceInput, cause));
  }
  const localPolicyFinding = await diagnoseTrafficPolicy(serviceInput);
  if (localPolicyFinding !== undefined)
    return [...findings, await withConnectionSymptom(serviceInput, localPolicyFinding)];
  for (const [index, { port, protocol = 'TCP' }] of ports.entries()) {
    const cause = portFindings[index];
    if (cause === undefined) continue;
    if (fullService.spec?.ports?.length === 1)
      findings.push(await withConnectionSymptom(serviceInput, cause));
    else
      findings.push(
        prependSymptom(
          ref,
          `${symptomText(cause, cause.isPartial === true)} on port ${port}/${protocol}`,
          cause,
        ),
      );
  }
  if (findings.length > 0) return findings;
  const { count = 0, denied = 0, toMs = 0 } = traffic.failures ?? {};
  if (serviceInput.pods.length === 0 && keepsFailing(traffic) && count > denied) {
    const isStale = evidence.nowMs - toMs > trafficAgeMaxMs;
    const cause = createFinding(
      isStale ? 'doubtful' : 'broken',
      ref,
      'has ready endpoints that did not accept connections',
      await findEndpointPortEdit(serviceInput),
    );
    if (!isStale || (traffic.succeededMs ?? 0) < toMs)
      return [await withConnectionSymptom(serviceInput, { ...cause, symptom: 'unexplained' })];
  }
  return [createFinding('works', ref, `has ${pluralize(readyEndpointCount, 'ready endpoint')}`)];
}

/**
 * For a Service without a selector, returns the edits that changed an endpoint's port at the time when
 * connections began to fail.
 */
async function findEndpointPortEdit({
  evidence,
  service,
  traffic,
}: ServiceDiagnosisInput): Promise<ObjectChange[]> {
  const { namespace, name } = refOf(service);
  const fromMs = traffic.failures?.fromMs ?? 0;
  const portEditFilter: Omit<Suspect, 'kind'> = {
    namespace,
    fields: /ports\[[^\]]*\]\.port$/,
    matchesField: (change) => change.old !== undefined && change.new !== undefined,
    sinceMs: Math.min(traffic.succeededMs ?? fromMs, fromMs) - timingToleranceMs,
    untilMs: fromMs + timingToleranceMs,
    creation: 'never',
    isInferred: true,
  };
  // Skip controller-managed EndpointSlices, because they only mirror an edit of another object.
  const matchesEdit: Suspect['matchesEdit'] = (_before, after) =>
    isKind('EndpointSlice', after) &&
    serviceKeyOf(after) === keyOf(service) &&
    controllerOf(after) === undefined;
  const isManual = Object.keys(service.spec?.selector ?? {}).length === 0;
  return isManual
    ? findSuspectedChanges(
        evidence,
        { ...portEditFilter, kind: 'EndpointSlice', matchesEdit },
        { ...portEditFilter, kind: 'Endpoints', name },
      )
    : [];
}

/**
 * Returns the traffic to use for the diagnosis. The ingress controller does not count connections by port, so
 * its failures are ignored if an Ingress routes to a port that does not exist, or to a port other than
 * `usedPort`.
 */
async function getRelevantTraffic(
  evidence: Evidence,
  service: Service,
  usedPort: ServicePort | undefined,
): Promise<Traffic> {
  const serviceTraffic = await evidence.traffic(keyOf(service));
  const traffic = usedPort ? trafficOfPort(serviceTraffic, usedPort) : serviceTraffic;
  if (traffic.failures === undefined) return traffic;
  if (usedPort?.name && serviceTraffic.ports?.some(({ name }) => name === usedPort.name)) return traffic;
  const isAmbiguous = (await evidence.list('Ingress', service.metadata.namespace))
    .flatMap(backendsOf)
    .filter(({ name }) => name === service.metadata.name)
    .some(
      (backend) =>
        !hasPort(service, backend) || (usedPort && findBackendPort(service, backend)?.name !== usedPort.name),
    );
  return isAmbiguous ? { succeededMs: traffic.succeededMs } : traffic;
}

/**
 * Adds the symptom that clients see to a cause. A Service that is observed to serve any client is reported as
 * partly failing, not as unreachable.
 */
async function withConnectionSymptom(
  { evidence, service, pods, traffic }: ServiceDiagnosisInput,
  cause: Finding,
): Promise<Finding> {
  const sinceMs = Math.max(cause.changes.at(-1)?.timeMs ?? 0, traffic.failures?.fromMs ?? 0);
  const isRespondingByPod = await Promise.all(pods.map((pod) => respondsToClients(evidence, pod, sinceMs)));
  const isServing =
    isRespondingByPod.includes(true) || acceptsConnections(traffic, { nowMs: evidence.nowMs, sinceMs });
  return prependSymptom(refOf(service), symptomText(cause, isServing || cause.isPartial === true), cause);
}

function symptomText({ state }: Finding, isPartial: boolean): string {
  if (isPartial) return state === 'broken' ? 'fails for some connections' : 'may fail for some connections';
  return state === 'broken' ? 'cannot be reached' : 'may be unreachable';
}

async function diagnoseTrafficPolicy({
  evidence,
  service,
  traffic,
}: ServiceDiagnosisInput): Promise<Finding | undefined> {
  const field = (['internalTrafficPolicy', 'externalTrafficPolicy'] as const).find(
    (name) => service.spec?.[name] === 'Local',
  );
  if (field === undefined || !keepsFailing(traffic)) return undefined;
  const hadNoEndpoint = (await evidence.failedConnections()).some(
    (connection) =>
      connection.service === keyOf(service) &&
      connection.backend === undefined &&
      evidence.nowMs - connection.timeMs < trafficAgeMaxMs,
  );
  if (!hadNoEndpoint) return undefined;
  const ref = refOf(service);
  const text = `has ${field} set to Local, and clients connect through a node that runs none of its pods`;
  return createFinding(
    'broken',
    ref,
    text,
    await findSuspectedChanges(evidence, {
      ...ref,
      fields: /TrafficPolicy$/,
      matchesField: (change) => change.new === '"Local"',
    }),
  );
}
