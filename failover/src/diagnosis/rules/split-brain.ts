/** Detectors for the rows `leader-partition` and `leader-loses-api`. */
import { humanDuration } from '@kubelab/chaos';
import type { FaultPeriod } from '../../contract.js';
import { describeClaims, findRivalClaims, podNameOf } from '../../rules/leadership.js';
import type { Hypothesis, Row } from '../model.js';
import { durationOf, faultAt, violates } from '../row.js';
import { endpointPropagationMs, isTargeted, podsOf } from '../timeline.js';
import { findCustomResource, parseWrites } from './data.js';

const fencingAdvice =
  'Acknowledge a write only after a majority of the replicas has stored it, as with synchronous replication. A leader that stops writing after a timeout, as with min-replicas-to-write in Redis, only shortens the loss.';

export function detectWritesWhileCutOff(row: Row): Hypothesis[] {
  const { leaders = [], faults } = row.result;
  const { lostWrites, symptom } = parseWrites(row);
  // A write from just before a fault may not have been replicated yet.
  const faultOf = ({ timeMs }: { timeMs: number }) => faultAt(row, timeMs + endpointPropagationMs);
  const fault = lostWrites[0] && faultOf(lostWrites[0]);
  if (fault === undefined) return [];
  const timesMs = lostWrites.filter((write) => faultOf(write) === fault).map(({ timeMs }) => timeMs);
  const [firstMs = 0, lastMs = 0] = [timesMs[0], timesMs.at(-1)];
  if (firstMs > fault.toMs || lastMs < fault.fromMs + endpointPropagationMs) return [];
  const offset = (timeMs: number): string => humanDuration(Math.max(0, timeMs - fault.fromMs));
  const rivals = findRivalClaims(leaders, fault);
  const sentences = [
    `The lost writes were acknowledged between ${offset(firstMs)} and ${offset(lastMs)} after the start of the fault (${fault.text}).`,
    rivals &&
      `${rivals.pods.map(podNameOf).join(' and ')} both claimed to lead for ${humanDuration(durationOf(rivals))}.`,
    leaders.length > 0 && describeClaims(leaders, faults),
  ];
  return [
    {
      id: 'split-brain',
      support: 'mechanism',
      damage: 'writes',
      certainty: rivals === undefined ? 'likely' : 'observed',
      workload: storeOf(row, fault),
      symptom,
      evidence: sentences.filter(Boolean).join(' '),
      advice: fencingAdvice,
    },
  ];
}

export function detectRemainingRivals(row: Row): Hypothesis[] {
  const { leaders = [], faults } = row.result;
  const fault = faults.at(-1);
  const openClaims = leaders.filter(({ isOpen }) => isOpen);
  const rivals = fault && findRivalClaims(openClaims, fault);
  if (fault === undefined || rivals === undefined || !violates(row.result, 'recovers')) return [];
  return [
    {
      id: 'split-brain',
      support: 'mechanism',
      workload: storeOf(row, fault),
      symptom: `${rivals.pods.map(podNameOf).join(' and ')} still both claimed to lead at the end.`,
      evidence: describeClaims(leaders, faults),
      advice: 'Make a leader step down when it cannot renew its lock, or when it learns of a newer leader.',
    },
  ];
}

/** A node fault also hits the pods of other workloads, so the row's own workload is preferred. */
function storeOf(row: Row, fault: FaultPeriod): Hypothesis['workload'] {
  const tested = row.result.replicas.flatMap((replicas) => replicas.tested);
  const owner = row.workloads.find((workload) =>
    podsOf(row, workload).some((pod) => isTargeted(fault, pod) && tested.includes(podNameOf(pod.key))),
  );
  return owner ?? findCustomResource(row, fault);
}
