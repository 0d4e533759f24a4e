/** Detects pods that were ready before they could serve. */

import { humanDuration } from '@kubelab/chaos';
import { socketSampleIntervalMs } from '@kubelab/history/sockets';
import type { Period } from '../../contract.js';
import type { WorkloadRecord } from '../../evidence/contract.js';
import { loggedLines, quote, quoteLoggedError } from '../logged-errors.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { isConnectionFailure, isOwnConnectionError, isSoleSuspect, suspectOf } from '../paths.js';
import { suggestReadinessProbe, suggestRequestProbe } from '../remedies.js';
import { successRate, timestampToleranceMs } from '../row.js';
import { findStartQueues, type StartQueue } from '../start-queues.js';
import { findErrorBurst, findStarts, type Start } from '../starts.js';
import {
  availablePods,
  electionMsMax,
  endpointPropagationMs,
  nameOf,
  servicesOf,
  stateAt,
} from '../timeline.js';
import { describeProbe, findServingContainer, isSingleStore, keepsData } from '../workload-settings.js';

/** How Tomcat, Spring Boot, MongoDB, PostgreSQL, Redis and MySQL say that they have started. */
const startedPattern =
  /server startup in|started \w+ in [\d.]+ seconds|waiting for connections|ready (to accept|for) connections/i;
/** A pod that serves this soon after it became ready is not late. */
const delayMsMax = 500;

/** A time in which a pod was ready, and is known not to have served. */
interface Delay extends Period {
  readonly isPortClosed: boolean;
  readonly evidence: string;
}

type Finding = Pick<Hypothesis, 'support' | 'explains' | 'evidence'>;

export function detectPrematureEndpoint(row: Row, workload: WorkloadRecord): Hypothesis[] {
  if (servicesOf(row, workload).length === 0 || isSingleStore(row, workload)) return [];
  const { container } = findServingContainer(row, workload);
  const probe = container.readinessProbe;
  const probeText = probe
    ? `Its readiness probe (${describeProbe(probe)}) had already succeeded.`
    : `Container ${container.name} has no readiness probe.`;
  return findStarts(row, workload)
    .flatMap((start) => [
      ...[...findClosedPort(row, start), ...findLateStartup(start)].map((delay) =>
        explainByDelay(row, start, delay),
      ),
      ...explainByTiming(row, start),
    ])
    .concat(findStartQueues(row, workload).map(explainByQueue))
    .map((finding) => ({
      ...finding,
      id: probe ? 'ready-too-early' : 'no-readiness-probe',
      workload,
      evidence: `${finding.evidence} ${probeText}`,
      ...(probe ? suggestRequestProbe : suggestReadinessProbe)(row, workload),
    }));
}

function findClosedPort(row: Row, { workload, pod, readyAtMs }: Start): Delay[] {
  const { container, port = 0 } = findServingContainer(row, workload);
  const probe = container.readinessProbe;
  // On a busy machine the socket samples are late, but a probe that connected has seen the port open.
  const probedPort = (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port;
  if (
    port === (container.ports?.find(({ name }) => name && name === probedPort)?.containerPort ?? probedPort)
  )
    return [];
  const open = pod.sockets.find(({ timeMs, listening }) => timeMs > readyAtMs && listening.includes(port));
  if (open === undefined || stateAt(pod.sockets, open.timeMs - 1)?.listening.includes(port) !== false)
    return [];
  // Samples are taken at intervals, so the port was still closed one interval before it was seen open.
  const closedMs = open.timeMs - socketSampleIntervalMs - readyAtMs;
  // Requires a longer delay if the pod has a probe, which suggests that the port was already open.
  if (closedMs <= (probe ? socketSampleIntervalMs : delayMsMax)) return [];
  const evidence = `${nameOf(pod)} became ready at least ${humanDuration(closedMs)} before it listened on port ${port}.`;
  return [{ fromMs: readyAtMs, toMs: open.timeMs, isPortClosed: true, evidence }];
}

/** A server may open its port long before it handles requests. */
function findLateStartup({ pod, run, readyAtMs }: Start): Delay[] {
  const line = loggedLines([pod], run).find(({ text }) => startedPattern.test(text));
  if (line === undefined || line.timeMs - readyAtMs <= delayMsMax) return [];
  const evidence = `${nameOf(pod)} became ready ${humanDuration(line.timeMs - readyAtMs)} before it had started.${quote(line)}`;
  return [{ fromMs: readyAtMs, toMs: line.timeMs, isPortClosed: false, evidence }];
}

/**
 * A delay explains the operations that began during it. The callers of a store use its other replicas, so
 * there it explains only failed connections, unless another replica stopped because this one seemed ready.
 * The store then also needs an election.
 */
function explainByDelay(row: Row, { workload, pod }: Start, delay: Delay): Finding {
  const errorsIn = (fromMs: number, toMs: number): Attempt[] =>
    row.symptoms.filter((error) => error.fromMs >= fromMs - timestampToleranceMs && error.fromMs <= toMs);
  const base = { support: 'mechanism', evidence: delay.evidence } as const;
  const errors = errorsIn(delay.fromMs, delay.toMs + timestampToleranceMs);
  // The observer's own connection to a closed port gets no response with a status.
  const fits = (error: Attempt): boolean =>
    !delay.isPortClosed || error.error?.status === undefined || !suspectOf(error, workload)?.isFirstHop;
  if (!keepsData(row, workload)) return { ...base, explains: errors.filter(fits) };
  const stopped = availablePods(row, workload, delay.fromMs - timestampToleranceMs)
    .filter((peer) => peer !== pod)
    .flatMap((peer) => {
      const deletion = peer.changes.find(({ isTerminating }) => isTerminating);
      return deletion && deletion.timeMs <= delay.toMs ? { peer, timeMs: deletion.timeMs } : [];
    })[0];
  const failedConnections = errors.filter((error) => isConnectionFailure(error, workload));
  if (stopped === undefined) return { ...base, explains: failedConnections };
  const [first] = errorsIn(stopped.timeMs, delay.toMs + endpointPropagationMs);
  const series = first ? findErrorBurst(row, first.fromMs) : [];
  return {
    ...base,
    explains: [...failedConnections, ...series.filter(({ fromMs }) => fromMs <= delay.toMs + electionMsMax)],
    evidence: `${delay.evidence} In that time, ${nameOf(stopped.peer)} was deleted, so two replicas were missing.`,
  };
}

function explainByQueue({ pod, readyAtMs, released, releasedAtMs, timeouts }: StartQueue): Finding {
  const evidence = `After ${nameOf(pod)} became ready, requests waited until they timed out. ${released.length} waiting requests completed together ${humanDuration(releasedAtMs - readyAtMs)} later.`;
  return { support: 'mechanism', explains: timeouts, evidence };
}

/** Without a known delay, the errors of a start begin when the pod is ready, and stop by themselves. */
function explainByTiming(row: Row, { workload, pod, readyAtMs }: Start): Finding[] {
  const probe = findServingContainer(row, workload).container.readinessProbe;
  const explains = findErrorBurst(row, readyAtMs);
  const period = { fromMs: readyAtMs, toMs: explains.at(-1)?.toMs ?? readyAtMs };
  const logExcerpt = quoteLoggedError(pod, period);
  const earlierPeriod = { fromMs: readyAtMs - 1_000, toMs: readyAtMs - timestampToleranceMs };
  if (probe && !logExcerpt && (successRate(row, earlierPeriod) ?? 0) < 1) return [];
  if (!successRate(row, { fromMs: period.toMs + endpointPropagationMs, toMs: row.result.toMs })) return [];
  const fitsStartup = (error: Attempt): boolean => {
    if (probe === undefined && isConnectionFailure(error, workload)) return true;
    // The replicas of a store also fail requests whenever their membership changes.
    if (keepsData(row, workload) && !logExcerpt) return false;
    // A probe that connected has shown that the port is open.
    return !(probe && !probe.exec && isOwnConnectionError(error)) && isSoleSuspect(row, error, workload);
  };
  if (!explains.some(fitsStartup)) return [];
  const evidence = `The errors came in the ${humanDuration(period.toMs - readyAtMs)} after ${nameOf(pod)} became ready.${logExcerpt}`;
  return [{ support: logExcerpt ? 'log' : 'timing', explains, evidence }];
}
