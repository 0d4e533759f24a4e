import { createEvent, type Event, is, isAbout } from './events.js';
import { type Disturbance, downtimeOf, type Failure } from './failures.js';
import { collectPerMembership, type Membership } from './membership.js';
import { covers, intersectSpans, mergeSpans, overlap, type Span } from './spans.js';
import { sampleGapMs, timingErrorMs } from './tolerances.js';

interface QuorumInput {
  readonly events: readonly Event[];
  readonly failures: readonly Failure[];
  readonly memberships: readonly Membership[];
  readonly writeOutages: readonly (Span & { readonly earliestMs: number })[];
}

/**
 * Derives `raft.majorityLost` and `raft.majorityBack` events from the periods in which too few etcd members
 * could vote and API writes stalled.
 */
export function deriveQuorumEvents({ events, failures, memberships, writeOutages }: QuorumInput): Event[] {
  const raftActivity = events.filter((event) => is(event, 'raft.followed', 'raft.elected'));
  const signsOfLife = events.filter((event) => isAbout(event, 'raft') || is(event, 'machine.overloaded'));
  const nonVotingPeriodsOf = (member: string) =>
    failures
      .filter(({ component }) => component === member)
      .flatMap((failure) => nonVotingPeriods(failure, raftActivity, signsOfLife));
  const noQuorumSpans = collectPerMembership(memberships, (members) =>
    intersectSpans(members.map(nonVotingPeriodsOf), Math.ceil(members.length / 2)),
  );
  // The events concern etcd as a whole, which they call "the store".
  const quorumFields = { instance: 'the store', subject: 'store/majority', inferred: true } as const;
  const toReference = ({ kind, subject }: Event) => ({ kind, subject });
  return mergeSpans(noQuorumSpans).flatMap((span) => {
    const outage = writeOutages.findLast((candidate) => overlap(candidate, span));
    // If writes succeeded for a part of the time, etcd still had a quorum, and only history-0 could not reach
    // the members.
    if (outage === undefined || outage.earliestMs > span.fromMs + timingErrorMs) return [];
    const members = memberships.findLast((period) => covers(period, span.fromMs))?.names ?? [];
    const downtimes = members.flatMap(nonVotingPeriodsOf).sort((a, b) => b.fromMs - a.fromMs);
    const causes = downtimes
      .filter((downtime) => covers(downtime, span.fromMs))
      .map(({ onset }) => toReference(onset));
    const quorumLost = createEvent({
      ...quorumFields,
      kind: 'raft.majorityLost',
      timeMs: span.fromMs,
      causes,
    });
    const timeMs = Math.min(span.toMs, outage.toMs);
    if (!Number.isFinite(timeMs)) return [quorumLost];
    const recovery = downtimes.find(({ toMs }) => toMs === timeMs)?.end ?? [];
    const recoveryCauses = [quorumLost, recovery].flat().map(toReference);
    return [
      quorumLost,
      createEvent({ ...quorumFields, kind: 'raft.majorityBack', timeMs, causes: recoveryCauses }),
    ];
  });
}

/**
 * Returns the part of a failure in which an etcd member could not vote. A member votes as soon as it has
 * started. After a partition, it may vote before history-0 reaches it.
 */
function nonVotingPeriods(
  failure: Failure,
  raftActivity: readonly Event[],
  signsOfLife: readonly Event[],
): (Disturbance & Pick<Failure, 'end'>)[] {
  const { component, mode, onset, toMs } = failure;
  const unresponsiveSpan = { fromMs: onset.untilMs ?? onset.timeMs + sampleGapMs, toMs };
  const firstActivity = raftActivity.find(
    ({ instance, timeMs }) => instance === component && covers(unresponsiveSpan, timeMs),
  );
  if (mode === 'unresponsive' && firstActivity !== undefined && firstActivity.timeMs < toMs) {
    return [{ onset, fromMs: onset.timeMs, toMs: firstActivity.timeMs }];
  }
  const end = failure.restart ?? failure.end;
  // On a busy machine, a new process needs seconds to load.
  const startup = { fromMs: end?.timeMs ?? toMs, toMs };
  const ownSteps = signsOfLife.filter(
    ({ instance, timeMs }) => instance === component && covers(startup, timeMs),
  );
  const firstStep = ownSteps.some((event) => is(event, 'machine.overloaded')) ? ownSteps[0] : undefined;
  return downtimeOf(failure).map((downtime) => ({
    ...downtime,
    toMs: firstStep?.timeMs ?? startup.fromMs,
    end,
  }));
}
