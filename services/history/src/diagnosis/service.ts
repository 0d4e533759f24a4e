import type { Pod, Service } from '@kubelab/api';
import { blame } from './blame.js';
import type { Evidence, Finding, Traffic } from './contract.js';
import { readyCount } from './endpoints.js';
import { because, conditionOf, finding, refOf, timeOf } from './findings.js';
import { diagnosePolicies } from './policies.js';
import { diagnoseClosedPort, diagnoseTargetPorts } from './ports.js';
import { diagnoseSelection } from './selection.js';
import { isReady, selects } from './workload-state.js';

/** A pod without a readiness probe gets connections before it listens. It has this long to begin. */
const listenMs = 10_000;

/** Failures are forgotten this long after the last one, unless a wrong port explains them. */
const staleMs = 30_000;

export const hasNoPod = 'has no ready pod';

/** A few failed connections, or a short burst, are part of many good rollouts. */
export function keepsFailing({ failures }: Traffic): boolean {
  return failures !== undefined && failures.count >= 3 && failures.toMs - failures.fromMs >= 2_000;
}

/** Returns a finding for each cause, and at least one. */
export async function diagnoseService(evidence: Evidence, service: Service): Promise<Finding[]> {
  const ref = refOf(service);
  const key = `${ref.namespace}/${ref.name}`;
  const { type, externalName, selector = {} } = service.spec ?? {};
  if (type === 'ExternalName') return [finding('works', ref, `is a DNS alias of ${externalName}`)];
  const ready = readyCount(key, await evidence.list('EndpointSlice', ref.namespace));
  if (ready === 0 && Object.keys(selector).length === 0) {
    const changes = await blame(evidence, { ...ref, fields: /^spec.selector/ });
    const cause = finding(
      changes.length > 0 ? 'broken' : 'off',
      ref,
      'has no selector, and nobody has written a ready endpoint for it',
      changes,
    );
    return [because(ref, hasNoPod, cause)];
  }
  const pods = (await evidence.list('Pod', ref.namespace)).filter((pod) => selects(service, pod));
  const traffic = await evidence.traffic(key);
  const { failures } = traffic;
  const isRefused = ready > 0 && failures !== undefined && failures.count > failures.denied;
  const isStale = failures !== undefined && evidence.nowMs - failures.toMs > staleMs;
  const ofPorts = await diagnoseTargetPorts(
    evidence,
    service,
    pods.filter(isReady),
    traffic,
    isRefused ? failures.fromMs : undefined,
  );
  const port = isRefused && isStale && ofPorts?.changes.length === 0 ? undefined : ofPorts;
  const policy = await diagnosePolicies(evidence, service, pods, isStale ? {} : traffic);
  const failing = (cause: Finding) =>
    because(ref, cause.state === 'broken' ? 'cannot be reached' : 'may be unreachable', cause);
  if (ready === 0) {
    const causes = port?.state === 'broken' ? [port] : await diagnoseSelection(evidence, service);
    return [...causes.map((cause) => because(ref, hasNoPod, cause)), ...(policy ? [failing(policy)] : [])];
  }
  const isUnsure =
    isRefused &&
    port !== undefined &&
    (!keepsFailing(traffic) || (port.changes[0]?.kind !== 'Service' && areNew(pods, failures.toMs)));
  const causes = [
    policy ?? [],
    isUnsure ? { ...port, state: 'doubtful' as const } : (port ?? []),
    (await diagnoseClosedPort(evidence, service, traffic)) ?? [],
  ].flat();
  if (causes.length > 0) return causes.map(failing);
  if (keepsFailing(traffic) && !isStale)
    return [failing(finding('broken', ref, 'has ready endpoints, but connections fail'))];
  return [finding('works', ref, `has ${ready} ready ${ready === 1 ? 'endpoint' : 'endpoints'}`)];
}

function areNew(pods: readonly Pod[], atMs: number): boolean {
  return pods.some((pod) => atMs - timeOf(conditionOf(pod, 'Ready')?.lastTransitionTime) < listenMs);
}
