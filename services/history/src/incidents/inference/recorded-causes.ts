import type { InferenceRule } from '@kubelab/history/incidents';
import type { StepCause } from '@kubelab/telemetry';
import { type Event, is, isPauseCommand } from '../model/events.js';
import { nameOf } from '../model/names.js';
import { reactionMs } from '../model/tolerances.js';
import type { Link } from './graph.js';
import type { Suspect, Suspects } from './suspects.js';

/**
 * A component records the causes of an event as references by kind and subject. This resolves those
 * references to the actual events. `suspects` looks up the candidate causes: failures, commands and injected
 * faults.
 */
export function recordedCausesOf(effect: Event, suspects: Suspects): Link[] {
  const links: Suspect[] = [];
  for (const reference of effect.causes) {
    // `otherwise` marks a fallback reference, which applies only if no earlier reference was resolved.
    if (reference.otherwise && links.length > 0) continue;
    const link = resolveReference(reference, effect, suspects);
    if (link !== undefined && !links.some(({ cause }) => cause === link.cause)) links.push(link);
  }
  return links.every((link) => suspects.isOutdated(link, effect)) ? [] : links;
}

const isFault = (event: Event): boolean => is(event, 'fault.injected');
const inferredBy = (rule: InferenceRule, suspect: Suspect | undefined) => suspect && { ...suspect, rule };

function resolveReference(reference: StepCause, effect: Event, suspects: Suspects): Suspect | undefined {
  const { kind, subject, inferred } = reference;
  if (kind !== 'failure') {
    const cause = suspects.index.resolve(kind, reference, effect);
    return cause && { cause, toMs: cause.timeMs, rule: inferred && 'reported-guess' };
  }
  const stepDown = findStepDown(subject, effect, suspects);
  if (stepDown !== undefined) return { cause: stepDown, toMs: stepDown.timeMs, rule: 'deposed-leader' };
  const peer = nameOf(subject);
  // A reporter that saw the connection close knows of the failure before history-0 does.
  const failure =
    suspects.findFailureOf(peer, effect) ??
    (inferred ? undefined : suspects.findFailureOf(peer, effect, reactionMs));
  const isObserved = !inferred && failure?.cause.kind !== 'component.silent';
  const peerLink = isObserved ? failure : inferredBy('failed-peer', failure);
  if (peerLink !== undefined && peerLink.toMs > effect.timeMs) return peerLink;
  const action =
    suspects.findActionOn(peer, effect, (onset) => is(onset, 'command.given')) ??
    suspects.findActionOn(peer, effect, isFault);
  // To a partitioned or paused component, all others appear unresponsive.
  const ownFailure =
    inferred &&
    (suspects.findActionOn(effect.instance, effect, isFault) ??
      suspects.findFailureOf(effect.instance, effect) ??
      suspects.findActionOn(effect.instance, effect, isPauseCommand));
  const link = inferredBy('active-fault', action) ?? inferredBy('failed-reporter', ownFailure);
  // A failure that has already ended yields to a newer cause.
  return link !== undefined && link.cause.timeMs > (peerLink?.cause.timeMs ?? -1) ? link : peerLink;
}

/**
 * Returns the step-down that ended a leader's heartbeats. They continue until then if only its disk is
 * stalled. If it lacks a majority, they may have been lost before, unless the follower's timer began later.
 */
function findStepDown(leader: string, timeout: Event, { index }: Suspects): Event | undefined {
  const stepDown = is(timeout, 'raft.leaderLost') && index.latest('raft.steppedDown', leader, timeout);
  const timeoutMs = 1_000 * Number.parseFloat(timeout.wait?.value ?? '');
  if (!stepDown || stepDown.endsHere || Number.isNaN(timeoutMs)) return undefined;
  const { causes, instance, timeMs } = stepDown;
  const electedMs = index.latest('raft.elected', `member/${instance}`, timeout)?.timeMs ?? 0;
  const endedHeartbeats =
    causes.every(({ subject }) => subject === leader) || timeout.timeMs - timeMs >= timeoutMs;
  return endedHeartbeats && electedMs < timeMs ? stepDown : undefined;
}
