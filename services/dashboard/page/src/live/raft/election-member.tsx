import type { RaftElectionTimer, RaftMemberStatus } from '@kubelab/telemetry/recording';
import type { Box } from '../../model/boxes.js';
import type { Card } from '../../model/cards.js';
import { type RaftMemberSnapshot, roleText, termAt } from '../../model/raft-history.js';
import { partsOfComponent } from '../../model/scene.js';
import { boxStyle } from '../topology/box-style.js';
import { highlightClass } from '../topology/scene.js';
import { formatSeconds, isTimerLow, useElectionTimer } from './election-timer.js';
import { raftHistory } from './history.js';
import { shortName } from './short-name.js';
import { Votes } from './votes.js';

/** An etcd member in the election diagram, with its term, timer, role, votes and latest log entries. */
export function ElectionMember(props: {
  readonly snapshot: RaftMemberSnapshot;
  /** The point in the Raft history to show. */
  readonly momentMs: number;
  /** The member's process state and status text, as the topology diagram shows them. */
  readonly card: Card;
  readonly box: Box;
  /** The log indexes that all members show. */
  readonly logIndexes: readonly number[];
  readonly isSelected: boolean;
  readonly select: (name: string) => void;
}) {
  const { card, momentMs } = props;
  const { name } = props.snapshot;
  // Ignore the last reported status of a member that is down or not responding, because that status is stale.
  const status = card.variant === 'down' || card.variant === 'silent' ? undefined : props.snapshot.status;
  const reportedTimer = useElectionTimer({ history: raftHistory, name, momentMs, isLive: true });
  const timer = status && reportedTimer;
  return (
    <button
      type="button"
      class={`elector elector-${status?.role ?? card.variant} ${highlightClass(partsOfComponent(name))}`}
      style={boxStyle(props.box)}
      data-component={name}
      aria-pressed={props.isSelected}
      onClick={() => props.select(name)}
    >
      <TermDial term={status?.term} timer={timer} />
      <span class="elector-facts">
        <strong>{name}</strong>
        <span class="elector-role">{status === undefined ? card.statusText : roleText(status.role)}</span>
        {status === undefined ? null : <VoteStatus status={status} momentMs={momentMs} />}
        {timer === undefined ? null : (
          <span class="elector-timer number">timer {formatSeconds(timer.leftMs)} s</span>
        )}
      </span>
      {status === undefined ? null : <LogEntries status={status} logIndexes={props.logIndexes} />}
    </button>
  );
}

function TermDial({
  term,
  timer,
}: {
  readonly term: number | undefined;
  readonly timer: RaftElectionTimer | undefined;
}) {
  return (
    <span class="elector-dial">
      <svg viewBox="0 0 40 40" aria-hidden="true">
        <circle cx="20" cy="20" r="17.5" />
        {timer === undefined ? null : (
          <circle
            class={`elector-arc ${isTimerLow(timer) ? 'elector-arc-low' : ''}`}
            cx="20"
            cy="20"
            r="17.5"
            pathLength={timer.timeoutMs}
            stroke-dasharray={`${timer.leftMs} ${timer.timeoutMs}`}
          />
        )}
      </svg>
      <small>term</small>
      <strong class="number">{term ?? '?'}</strong>
    </span>
  );
}

function VoteStatus({ status, momentMs }: { readonly status: RaftMemberStatus; readonly momentMs: number }) {
  const ballots = raftHistory.ballotsFor(status, momentMs);
  if (ballots.length > 0) return <Votes ballots={ballots} />;
  const votedFor = status.vote === status.name ? 'itself' : shortName(status.vote);
  return <span>{status.vote === '' ? 'has not voted' : `voted for ${votedFor}`}</span>;
}

function LogEntries({
  status,
  logIndexes,
}: {
  readonly status: RaftMemberStatus;
  readonly logIndexes: readonly number[];
}) {
  const entryStateOf = (index: number) => {
    if (index > status.lastIndex) return 'missing';
    return index <= status.commitIndex ? 'committed' : 'uncommitted';
  };
  return (
    <span class="elector-log number">
      Log
      {logIndexes.map((index) => (
        <span
          key={index}
          class={`elector-entry elector-entry-${entryStateOf(index)}`}
          title={`Entry ${index}: ${entryStateOf(index)}`}
        >
          {termAt(status, index)}
        </span>
      ))}
    </span>
  );
}
