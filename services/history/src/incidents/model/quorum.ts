import type { Outage } from './api-outages.js';
import { createEvent, type Event, is, isAbout } from './events.js';
import type { Evidence } from './evidence.js';
import { type Disturbance, downtimeOf, type Failure } from './failures.js';
import { collectPerMembership, membershipsOf } from './membership.js';
import { covers, intersectSpans, mergeSpans, overlap } from './spans.js';
import { sampleGapMs, timingErrorMs } from './tolerances.js';

/**
 * Derives `raft.majorityLost` and `raft.majorityBack` events from the periods in which too few etcd members
 * could vote and API writes stalled.
 */
export function deriveQuorumEvents(
  events: readonly Event[],
  failures: readonly Failure[],
  writeOutages: readonly Outage[],
  { components }: Evidence,
): Event[] {
  const memberships = membershipsOf('etcd-raft', events, components);
  const signsOfLife = events.filter((event) => isAbout(event, 'raft') || is(event, 'machine.overloaded'));
  const nonVotingPeriodsOf = (member: string) =>
    failures
      .filter(({ component, onset }) => component === member && onset.starvedBy?.cpuLimit === undefined)
      .flatMap((failure) =>
        nonVotingPeriods(
          failure,
          signsOfLife.filter(({ instance }) => instance === member),
        ),
      );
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
  ownSteps: readonly Event[],
): (Disturbance & Pick<Failure, 'end'>)[] {
  const { mode, onset, toMs } = failure;
  const stepsSince = (fromMs: number) => ownSteps.filter(({ timeMs }) => covers({ fromMs, toMs }, timeMs));
  const { timeMs: activeMs = toMs } =
    stepsSince(onset.untilMs ?? onset.timeMs + sampleGapMs).find((step) =>
      is(step, 'raft.followed', 'raft.elected'),
    ) ?? {};
  if (mode === 'unresponsive' && activeMs < toMs) return [{ onset, fromMs: onset.timeMs, toMs: activeMs }];
  const end = failure.restart ?? failure.end;
  // On a busy machine, a new process needs seconds to load.
  const startup = stepsSince(end?.timeMs ?? toMs);
  const firstStep = startup.some((step) => is(step, 'machine.overloaded')) ? startup[0] : end;
  return downtimeOf(failure).map((downtime) => ({ ...downtime, toMs: firstStep?.timeMs ?? toMs, end }));
}
