import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isAbout, roleOf } from '../model/events.js';
import { nameOf, servesApi } from '../model/names.js';
import { stateOf } from '../model/periods/contract.js';
import { covers, widenSpan } from '../model/spans.js';
import { detectionMs, reactionMs, timingErrorMs } from '../model/tolerances.js';

/** Whether the event only says that a response came too late. A known pause or disconnect says more. */
export function isTimeout(event: Event): boolean {
  if (!is(event, 'component.silent')) return roleOf(event) === 'symptom' && !is(event, 'node.missed');
  return ['stalled', 'unknown'].includes(stateOf(event));
}

/** Returns the wait for a CPU that explains a timeout. Only the components involved in the timeout count. */
export function findShortageBehind(timeout: Event, model: ClusterModel): Event | undefined {
  if (!isTimeout(timeout)) return undefined;
  const findShortage = (isLimit: boolean, beforeMs: number, afterMs: number) =>
    model.cpuShortages.findLast(
      (shortage) =>
        isLimit === (shortage.onset.cpuLimit !== undefined) &&
        covers(widenSpan(shortage, beforeMs, afterMs), timeout.timeMs) &&
        isInvolved(shortage.onset.instance, timeout),
    )?.onset;
  const throttling = findShortage(true, reactionMs, detectionMs);
  if (throttling !== undefined) return throttling;
  if (is(timeout, 'component.silent')) return timeout.starvedBy;
  // A pause or a partition is a better explanation, so wait until it would have been detected.
  if (model.evidence.nowMs < timeout.timeMs + detectionMs) return undefined;
  // A shortage that lets another apiserver keep serving does not block all writes of this one for so long.
  const isLongStall = model.api.etcdStalls.some(
    ({ server, fromMs, toMs }) =>
      server === timeout.instance && fromMs === timeout.timeMs && toMs - fromMs > detectionMs,
  );
  if (isLongStall) return undefined;
  // An election timeout is about a second long, and the other timeouts are several seconds long.
  return findShortage(false, 0, isAbout(timeout, 'raft') ? timingErrorMs : detectionMs);
}

function isInvolved(component: string, timeout: Event): boolean {
  if (timeout.instance === component) return true;
  // Requests, Lease renewals and node heartbeats pass through the apiservers and etcd.
  if (isAbout(timeout, 'api', 'lease', 'node') && servesApi(component)) return true;
  return timeout.causes.some(({ subject }) => nameOf(subject) === component);
}
