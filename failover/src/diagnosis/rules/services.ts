/** Detectors for Services that route requests to the wrong pods, or to none. */
import { humanDuration } from '@kubelab/chaos';
import type { PodRecord, ServiceRecord, WorkloadRecord } from '../../evidence/contract.js';
import { isSameObject } from '../../evidence/records.js';
import { clientName } from '../../scope/contract.js';
import type { Hypothesis, Row } from '../model.js';
import { isConnectionFailure, suspectOf } from '../paths.js';
import { specChange } from '../remedies.js';
import { symptomsIn } from '../row.js';
import { findErrorBurst } from '../starts.js';
import {
  callersOf,
  canServe,
  endpointPropagationMs,
  isEndpoint,
  nameOf,
  periodsWhere,
  podsOf,
  servicesOf,
  tierOf,
} from '../timeline.js';
import { hasPersistentVolume, isSingleStore, nodePortsOf } from '../workload-settings.js';

/** Undefined without socket samples, and for a named port: only pods that declare it get traffic. */
function hasListened({ sockets }: PodRecord, { targetPorts }: ServiceRecord): boolean | undefined {
  if (
    sockets.length === 0 ||
    targetPorts.length === 0 ||
    targetPorts.some((port) => typeof port === 'string')
  )
    return undefined;
  return sockets.some(({ listening }) => listening.some((port) => targetPorts.includes(port)));
}

/** Finds an endpoint from before the first fault that never listened on the Service's port. */
export function detectClosedEndpoint(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const explains = row.symptoms.filter((symptom) => isConnectionFailure(symptom, workload));
  const usedServices = servicesOf(row, workload).filter(
    ({ isEntry, callers }) => isEntry || callers.length > 0,
  );
  return usedServices.flatMap((service): Hypothesis[] => {
    const endpoints = row.pods.filter((pod) => isEndpoint(row, service, pod, row.startMs));
    const closedPod = endpoints.find((pod) => hasListened(pod, service) === false);
    if (closedPod === undefined) return [];
    const selector = Object.entries(service.selector ?? {}).map(([key, value]) => `${key}=${value}`);
    const evidence = `The selector of Service ${nameOf(service)} (${selector.join(',')}) makes ${nameOf(closedPod)} a ready endpoint, but that pod does not listen on port ${service.targetPorts.join(' or ')}.`;
    const base = { support: 'mechanism', workload, explains, evidence } as const;
    const servers = endpoints.filter((pod) => hasListened(pod, service));
    if (isSameObject(closedPod.owner, workload)) {
      const advice = "Set the Service's targetPort to the port on which the server listens.";
      const hasNeverServed = servers.length === 0 && row.result.faults.length === 0;
      return hasNeverServed ? [{ ...base, id: 'wrong-target-port', advice }] : [];
    }
    if (!servers.some(({ owner }) => isSameObject(owner, workload))) return [];
    const advice = `Add a label to the selector that only the pods of ${workload.name} have.`;
    return [{ ...base, id: 'selector-too-broad', advice }];
  });
}

export function detectMissingLocalEndpoint(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const service = servicesOf(row, workload).find(({ isNodeLocal }) => isNodeLocal);
  const hostCalls = (row.scope?.calls ?? []).filter(
    ({ to, isNodeLocal }) => isNodeLocal && to === tierOf(row, workload)?.workload,
  );
  if ((service === undefined && hostCalls.length === 0) || isSingleStore(row, workload)) return [];
  const pods = podsOf(row, workload);
  const { kind, name, spec } = workload;
  const usesHostPort = spec.hostNetwork || nodePortsOf(workload).length > 0;
  const canSurge = kind === 'DaemonSet' && !usesHostPort && !hasPersistentVolume(workload);
  const surges = canSurge && row.result.name === 'rolling-restart';
  const updateStrategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const isFirstHop = row.symptoms.some((symptom) => suspectOf(symptom, workload)?.isFirstHop);
  const callers = isFirstHop ? row.pods.filter(({ isClient }) => isClient) : callersOf(row, workload);
  const route = service
    ? `Service ${nameOf(service)} has internalTrafficPolicy: Local`
    : `Callers reach ${name} at port ${hostCalls[0]?.ports.join(' or ')} of their own node`;
  const advice = service
    ? `Use internalTrafficPolicy: Cluster if any replica can serve a caller.${canSurge ? ' For rollouts, maxSurge: 1 and maxUnavailable: 0 keep a pod on each node.' : ''}`
    : `Let the callers retry or work without ${name}, because a pod that holds a port of its node must stop before its replacement starts. Or call it through a Service.`;
  const usesRoute = ({ owner }: PodRecord): boolean =>
    service !== undefined ||
    hostCalls.some(({ from }) => from === (owner ? tierOf(row, owner)?.workload : clientName));
  return callers.filter(usesRoute).flatMap((caller) => {
    const isCutOff = (timeMs: number): boolean =>
      canServe(row, caller, timeMs) &&
      !pods.some((pod) => pod.node === caller.node && canServe(row, pod, timeMs));
    return periodsWhere(row, [caller, ...pods], isCutOff).map(
      ({ fromMs, toMs }): Hypothesis => ({
        id: 'no-local-endpoint',
        support: 'mechanism',
        workload,
        explains: symptomsIn(row, {
          fromMs: fromMs - endpointPropagationMs,
          // A node's port ignores readiness, so the errors last until the new pod listens.
          toMs: (service ? toMs : (findErrorBurst(row, toMs).at(-1)?.toMs ?? toMs)) + endpointPropagationMs,
        }),
        evidence: `${route}. ${caller.node}, the node of ${nameOf(caller)}, had no ready pod of ${name} for ${humanDuration(toMs - fromMs)}.`,
        advice,
        changes: surges ? [specChange(workload, { updateStrategy })] : [],
      }),
    );
  });
}
