/** Advice and manifest patches that the detectors suggest for a failed failover test case (`Row`). */
import { type Container, matchesSelector, type Probe } from '@kubelab/api';
import type { ObjectId, WorkloadRecord } from '../evidence/contract.js';
import type { Cause, Change } from './contract.js';
import type { Row } from './model.js';
import { slowestRequestSeconds } from './row.js';
import { findServedPath } from './served-paths.js';
import { dependenciesOf, servicesOf } from './timeline.js';
import {
  findServingContainer,
  graceSeconds,
  hasPersistentVolume,
  isSingleStore,
  preStopSeconds,
  servesPlainHttp,
  statefulReason,
} from './workload-settings.js';

export const hostnameKey = 'kubernetes.io/hostname';
/** The suggested preStop sleep, which is long enough for every kube-proxy to remove the endpoint. */
const shutdownDelaySeconds = 5;
const exitAllowanceSeconds = 10;

export type Remedy = Pick<Cause, 'advice' | 'changes'>;

export function specChange({ kind, namespace, name }: ObjectId, spec: Change['spec']): Change {
  return { target: { kind, namespace, name }, spec };
}

function podChange(workload: ObjectId, spec: object): Change {
  return specChange(workload, { template: { spec } });
}

export function containerChange(workload: ObjectId, { name }: Container, fields: object): Change {
  return podChange(workload, { containers: [{ name, ...fields }] });
}

/** A probe or a hook has exactly one handler, so a patch has to delete the old handler. */
export function replaceHandler(oldHandler: object | undefined, fields: object): object {
  const handlers = ['exec', 'httpGet', 'tcpSocket', 'grpc'].filter((name) => name in (oldHandler ?? {}));
  return { ...Object.fromEntries(handlers.map((name) => [name, null])), ...fields };
}

/** Delays SIGTERM until the endpoint is removed and the last requests are complete. */
export function suggestShutdownDelay(row: Row, workload: WorkloadRecord, hasHookFailed: boolean): Remedy {
  const { container } = findServingContainer(row, workload);
  const currentSleepSeconds = preStopSeconds(container);
  const sleepSeconds = Math.ceil(
    Math.max(currentSleepSeconds ?? 0, shutdownDelaySeconds + slowestRequestSeconds(row)),
  );
  const advice: string[] = [];
  const changes: Change[] = [];
  if (currentSleepSeconds === undefined) {
    advice.push(`Make the preStop hook wait ${sleepSeconds} s before it does anything else.`);
  } else if (hasHookFailed || currentSleepSeconds < sleepSeconds) {
    const preStop = replaceHandler(container.lifecycle?.preStop, { sleep: { seconds: sleepSeconds } });
    advice.push(`${currentSleepSeconds === 0 ? 'Add' : 'Use'} a preStop sleep of ${sleepSeconds} s.`);
    changes.push(containerChange(workload, container, { lifecycle: { preStop } }));
  }
  if (graceSeconds(workload) < sleepSeconds + exitAllowanceSeconds) {
    const newGraceSeconds = Math.max(30, sleepSeconds + exitAllowanceSeconds);
    advice.push(`Raise terminationGracePeriodSeconds, which includes the hook, to ${newGraceSeconds}.`);
    changes.push(podChange(workload, { terminationGracePeriodSeconds: newGraceSeconds }));
  }
  return { advice: [...advice, 'On SIGTERM, finish open requests before exiting.'].join(' '), changes };
}

/** Keeps sidecars running until the server has had its shutdown delay, and has finished its requests. */
export function sidecarDelayChanges(
  row: Row,
  workload: WorkloadRecord,
  sidecars: readonly Container[],
): Change[] {
  const serverSeconds = preStopSeconds(findServingContainer(row, workload).container);
  if (serverSeconds === undefined) return [];
  const seconds = Math.ceil(
    Math.max(serverSeconds, shutdownDelaySeconds) + shutdownDelaySeconds + slowestRequestSeconds(row),
  );
  const changes = sidecars.map((sidecar) => {
    const preStop = replaceHandler(sidecar.lifecycle?.preStop, { sleep: { seconds } });
    return containerChange(workload, sidecar, { lifecycle: { preStop } });
  });
  const terminationGracePeriodSeconds = seconds + exitAllowanceSeconds;
  return graceSeconds(workload) < terminationGracePeriodSeconds
    ? [...changes, podChange(workload, { terminationGracePeriodSeconds })]
    : changes;
}

/** Returns a request that the server is known to handle, taken from another probe or from its callers. */
export function findKnownRequest(
  row: Row,
  workload: WorkloadRecord,
  preferredSource: 'probe' | 'caller',
): Probe | undefined {
  const { container, port } = findServingContainer(row, workload);
  const { readinessProbe, livenessProbe, startupProbe } = container;
  const probeRequests = [livenessProbe?.httpGet, startupProbe?.httpGet].filter(
    (request) => !request?.httpHeaders,
  );
  const callerRequests = servicesOf(row, workload).flatMap(({ httpPath: path }) =>
    path && port ? { path, port } : [],
  );
  const httpGet = (preferredSource === 'probe' ? [...probeRequests, ...callerRequests] : callerRequests).find(
    (request) =>
      request &&
      (request.path !== readinessProbe?.httpGet?.path || request.port !== readinessProbe?.httpGet?.port),
  );
  return httpGet && { httpGet };
}

/** A request for a probe that sends none yet. Unless a path is known, the advice says that `/` is a guess. */
function chooseRequest(
  row: Row,
  workload: WorkloadRecord,
  preferredSource: 'probe' | 'caller',
): { handler: Probe | undefined; note: string } {
  const handler = findKnownRequest(row, workload, preferredSource);
  const { container, port } = findServingContainer(row, workload);
  const hasRequest = container.readinessProbe !== undefined && !container.readinessProbe.tcpSocket;
  if (handler !== undefined || hasRequest || port === undefined || !servesPlainHttp(row, workload))
    return { handler, note: '' };
  const path = findServedPath(row, workload);
  if (path !== undefined) return { handler: { httpGet: { path, port } }, note: '' };
  return {
    handler: { httpGet: { path: '/', port } },
    note: ' The path is a guess. Check that the server responds to GET / with a status below 400, or choose another path.',
  };
}

export function readinessProbeChanges(
  row: Row,
  workload: WorkloadRecord,
  handler: Probe | undefined,
): Change[] {
  if (handler === undefined || isSingleStore(row, workload)) return [];
  const { container } = findServingContainer(row, workload);
  const timeoutSeconds = Math.max(
    container.readinessProbe?.timeoutSeconds ?? 0,
    2 + slowestRequestSeconds(row),
  );
  const timing = { periodSeconds: 3, timeoutSeconds };
  const readinessProbe = replaceHandler(container.readinessProbe, { ...handler, ...timing });
  return [containerChange(workload, container, { readinessProbe })];
}

/**
 * Suggests probing with a real request. A workload with dependencies gets a startup probe, because such a
 * readiness probe would make all replicas unready whenever a dependency fails.
 */
export function suggestRequestProbe(row: Row, workload: WorkloadRecord): Remedy {
  const { handler, note } = chooseRequest(row, workload, 'caller');
  const advice = `Use a startup or readiness probe that succeeds only when the server can handle requests.${note}`;
  if (handler === undefined || dependenciesOf(row, workload).length === 0)
    return { advice, changes: readinessProbeChanges(row, workload, handler) };
  const { container } = findServingContainer(row, workload);
  // A new startup probe allows five minutes.
  const timing = container.startupProbe ? {} : { periodSeconds: 2, failureThreshold: 150 };
  const timeoutSeconds = Math.max(
    container.startupProbe?.timeoutSeconds ?? 0,
    2 + slowestRequestSeconds(row),
  );
  const startupProbe = replaceHandler(container.startupProbe, { ...handler, ...timing, timeoutSeconds });
  return { advice, changes: [containerChange(workload, container, { startupProbe })] };
}

/** Replaces a readiness probe that needs no response from the server. */
export function suggestRespondingProbe(row: Row, workload: WorkloadRecord): Remedy {
  const { handler, note } = chooseRequest(row, workload, 'probe');
  return {
    advice: `Use a readiness probe that sends a request and waits for the response.${note}`,
    changes: readinessProbeChanges(row, workload, handler),
  };
}

export function suggestReadinessProbe(row: Row, workload: WorkloadRecord): Remedy {
  const { port } = findServingContainer(row, workload);
  const { handler, note } = chooseRequest(row, workload, 'probe');
  if (handler === undefined && port !== undefined)
    return {
      advice: `Add a readiness probe. A TCP probe of port ${port} keeps the pod unready until the server listens. To detect a hang too, use a command that queries the server.`,
      changes: readinessProbeChanges(row, workload, { tcpSocket: { port } }),
    };
  return {
    advice: `Add a readiness probe that needs a response from the server, preferably from a health endpoint.${note}`,
    changes: readinessProbeChanges(row, workload, handler),
  };
}

/** Whether moving a pod to another node could separate it from its data. */
export function mayHaveLocalData(workload: WorkloadRecord): boolean {
  const { mounts, spec } = workload;
  const isPinned = (spec.nodeName ?? spec.nodeSelector?.[hostnameKey]) !== undefined;
  return mounts.some(({ type }) => type === 'hostPath') || (isPinned && hasPersistentVolume(workload));
}

/**
 * Returns a patch that adds a topology spread constraint, and removes placement rules that would contradict
 * it. fixes/safety.ts rejects it if the pods could be separated from their data.
 */
export function topologySpreadChanges(workload: WorkloadRecord, topologyKey: string): Change[] {
  const { kind, selector, labels, spec } = workload;
  if (kind === 'DaemonSet') return [];
  const constraint = {
    topologyKey,
    maxSkew: 1,
    whenUnsatisfiable: 'DoNotSchedule',
    // Without this, a cordoned or failed node counts as an empty domain and blocks scheduling on healthy
    // nodes.
    nodeTaintsPolicy: 'Honor',
    labelSelector: selector,
    // Without this, old pods count during a rollout, and all new pods can land in one domain.
    ...(kind === 'Deployment' && { matchLabelKeys: ['pod-template-hash'] }),
  };
  const terms = spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const remainingTerms = terms.filter(
    (term) => term.topologyKey !== topologyKey || !matchesSelector(term.labelSelector, labels),
  );
  const podAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: remainingTerms.length === 0 ? null : remainingTerms,
  };
  const fields = {
    topologySpreadConstraints: [constraint],
    ...(remainingTerms.length < terms.length && { affinity: { podAffinity } }),
    ...(spec.nodeSelector?.[topologyKey] && { nodeSelector: { [topologyKey]: null } }),
    ...(spec.nodeName && { nodeName: null }),
  };
  return [podChange(workload, fields)];
}

export function timeoutAdvice(caller: string, dependency: string): string {
  return `Give the calls from ${caller} to ${dependency} a connect and a read timeout, well below the timeouts of clients and probes. Then handle a timeout like a refused connection.`;
}

export function suggestSecondReplica(row: Row, workload: WorkloadRecord): Remedy {
  const statefulEvidence = statefulReason(row, workload);
  if (statefulEvidence !== undefined)
    return {
      advice: `${workload.name} may hold state (${statefulEvidence}), so do not just add replicas. Set up its replication and failover, or accept its downtime.`,
      changes: [],
    };
  if (workload.kind === 'DaemonSet') return { advice: 'Let the DaemonSet run on more nodes.', changes: [] };
  return {
    advice: 'Run two replicas on different nodes, unless the server keeps state in memory.',
    changes: [specChange(workload, { replicas: 2 }), ...topologySpreadChanges(workload, hostnameKey)],
  };
}
