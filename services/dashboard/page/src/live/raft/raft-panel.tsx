import { activityOf } from '@kubelab/history/incident-activity';
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { ageText, clockText, durationText } from '../../model/format.js';
import { addUnreportedMembers, quorumAmong, quorumText } from '../../model/quorum.js';
import { type RaftEntry, raftEntriesOf } from '../../model/raft-entries.js';
import {
  type Ballot,
  badDataNotes,
  type RaftEvent,
  type RaftHistory,
  type RaftMemberSnapshot,
  roleText,
} from '../../model/raft-history.js';
import { link } from '../../router.js';
import { Notice } from '../../ui/notice.js';
import type { ComponentState } from '../live.js';
import { nextMessage } from '../next-message.js';
import type { RecentIncidents } from '../recent-incidents.js';
import { ElectionTimer } from './election-timer.js';
import { RaftArrows } from './raft-arrows.js';
import { RaftLogs } from './raft-logs.js';
import { RaftTimeline, type SelectedTime } from './raft-timeline.js';
import { shortName } from './short-name.js';
import { Votes } from './votes.js';

interface RaftPanelProps {
  readonly history: RaftHistory;
  /** The end of the time line: the current time, or the end of a recording. */
  readonly nowMs: number;
  readonly title?: string;
  /** The time to show, when the recording player controls it. The panel then hides its time slider. */
  readonly atMs?: number;
  /** Absent in a recording. */
  readonly incidents?: RecentIncidents;
  /** The current states of the configured members. Absent in a recording. */
  readonly states?: readonly ComponentState[];
}

/** Shows the etcd members, their Raft logs and a timeline, for a live cluster or a recording. */
export function RaftPanel({ history, nowMs, title, atMs, incidents, states = [] }: RaftPanelProps) {
  const selectedTime = useSignal<number | undefined>(undefined);
  const timeRange = history.timeRange();
  if (timeRange === undefined && states.length === 0)
    return (
      <>
        {title === undefined ? null : <Header title={title} snapshots={[]} />}
        <Notice title="No etcd member has responded yet">
          The dashboard polls each member five times a second.
        </Notice>
      </>
    );
  const endMs = Math.max(timeRange?.toMs ?? 0, nowMs);
  const momentMs = atMs ?? selectedTime.value ?? endMs;
  const isLive = (atMs ?? selectedTime.value) === undefined;
  const configuredMembers = isLive ? states : [];
  const snapshots = addUnreportedMembers(history.membersAt(momentMs), configuredMembers);
  const entries = raftEntriesOf(history.events, activityOf(incidents?.incidents ?? []));
  return (
    <div class="raft">
      {title === undefined ? null : (
        <Header title={title} snapshots={snapshots} momentMs={momentMs} selectedTime={selectedTime} />
      )}
      {atMs === undefined ? (
        <RaftTimeline
          history={history}
          entries={entries}
          fromMs={timeRange?.fromMs ?? endMs}
          endMs={endMs}
          selectedTime={selectedTime}
        />
      ) : null}
      <div class="raft-members">
        {snapshots.map((snapshot) => (
          <MemberCard
            key={snapshot.name}
            snapshot={snapshot}
            state={configuredMembers.find(({ name }) => name === snapshot.name)}
            momentMs={momentMs}
            ballots={snapshot.status ? history.ballotsFor(snapshot.status, momentMs) : []}
          >
            <ElectionTimer history={history} name={snapshot.name} momentMs={momentMs} isLive={isLive} />
            {isLive ? <MessageMark name={snapshot.name} /> : null}
          </MemberCard>
        ))}
      </div>
      <RaftLogs snapshots={snapshots} />
      <div class="raft-activity">
        <RaftArrows snapshots={snapshots} isLive={isLive} />
        <EventList
          entries={entries}
          error={incidents?.error ?? ''}
          momentMs={momentMs}
          selectTime={atMs === undefined ? (ms) => (selectedTime.value = ms) : undefined}
        />
      </div>
    </div>
  );
}

function Header(props: {
  readonly title: string;
  readonly snapshots: readonly RaftMemberSnapshot[];
  readonly momentMs?: number;
  readonly selectedTime?: SelectedTime;
}) {
  const { title, snapshots, momentMs, selectedTime } = props;
  const terms = snapshots.flatMap(({ status }) => (status === undefined ? [] : [status.term]));
  const term = Math.max(0, ...terms);
  const leader = snapshots.find(({ status }) => status?.role === 'leader' && status.term === term)?.name;
  const isLeaderless = snapshots.some(({ status }) => status?.leader === '');
  const { isLost, absentVoters } = quorumAmong(snapshots);
  return (
    <header class="view-head">
      <h1>{title}</h1>
      {snapshots.length === 0 ? null : (
        <>
          <span class="badge number">term {terms.length === 0 ? 'unknown' : term}</span>
          <span class={`badge ${leader === undefined ? 'badge-bad' : 'badge-accent'}`} aria-live="polite">
            {leader === undefined ? (isLeaderless ? 'no leader' : 'leader unknown') : `leader: ${leader}`}
          </span>
          <span
            class={`badge number raft-quorum ${isLost ? 'badge-bad' : absentVoters.length > 0 ? 'badge-warn' : ''}`}
          >
            {quorumText(snapshots)}
          </span>
          <span class="spacer" />
          {momentMs === undefined || selectedTime === undefined ? null : (
            <>
              <span class="number">{clockText(momentMs)}</span>
              <button
                type="button"
                class={`button button-small ${selectedTime.value === undefined ? 'button-primary' : ''}`}
                aria-pressed={selectedTime.value === undefined}
                onClick={() => (selectedTime.value = undefined)}
              >
                {selectedTime.value === undefined ? 'Live' : 'Go to live'}
              </button>
            </>
          )}
        </>
      )}
    </header>
  );
}

function MemberCard(props: {
  readonly snapshot: RaftMemberSnapshot;
  readonly momentMs: number;
  readonly state: ComponentState | undefined;
  readonly ballots: readonly Ballot[];
  readonly children: ComponentChildren;
}) {
  const { name, status, isUnobserved } = props.snapshot;
  const { state, sinceMs } = props.state ?? {};
  const silentRole = state === 'running' || state === 'starting' ? 'loading' : 'gone';
  const role = isUnobserved ? 'unobserved' : (status?.role ?? silentRole);
  const outageLabel = state === 'down' ? 'down' : 'no response';
  return (
    <section class={`card raft-member raft-${role}`} aria-label={name}>
      <div class="raft-member-head">
        <h2>{name}</h2>
        <span class="badge raft-role">{role === 'gone' ? outageLabel : roleText(role)}</span>
      </div>
      <dl class="raft-facts">
        <Fact label="Term" value={status?.term} />
        <Fact
          label="Vote"
          value={status === undefined ? undefined : status.vote === '' ? '–' : shortName(status.vote)}
        />
        <Fact label="Last" value={status?.lastIndex} />
        <Fact label="Commit" value={status?.commitIndex} />
        <Fact label="Applied" value={status?.appliedIndex} />
      </dl>
      {props.ballots.length === 0 ? null : (
        <p class="raft-note muted">
          <Votes ballots={props.ballots} />
        </p>
      )}
      {props.children}
      {role === 'gone' && sinceMs !== undefined ? (
        <p class="raft-note number">No response for at least {ageText(props.momentMs - sinceMs)}.</p>
      ) : null}
      {role in badDataNotes ? <p class="raft-note">{badDataNotes[role]}</p> : null}
      {role === 'learner' ? (
        <p class="muted raft-note">A learner replicates the log but does not vote.</p>
      ) : null}
      {status?.followers === undefined || status.followers.length === 0 ? null : (
        <table class="raft-followers">
          <caption class="visually-hidden">Followers as {name} sees them</caption>
          <thead>
            <tr>
              <th scope="col">Follower</th>
              <th scope="col">Match</th>
              <th scope="col">Next</th>
              <th scope="col">State</th>
            </tr>
          </thead>
          <tbody>
            {status.followers.map((follower) => (
              <tr key={follower.name}>
                <td>{shortName(follower.name)}</td>
                <td class="number">{follower.match}</td>
                <td class="number">{follower.next}</td>
                <td>
                  {follower.state}
                  {follower.inflight > 0 ? <span class="muted"> · {follower.inflight} in flight</span> : null}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

/** Marks the sender and the receiver of a paused cluster's next message. */
function MessageMark({ name }: { readonly name: string }) {
  const { from, to, kind } = nextMessage.value ?? {};
  if (name === from)
    return (
      <p class="raft-message">
        {kind} → {to}
      </p>
    );
  return name === to ? <p class="raft-message raft-message-awaited">{kind} incoming</p> : null;
}

function Fact({ label, value }: { readonly label: string; readonly value: string | number | undefined }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd class="number">{value ?? '–'}</dd>
    </div>
  );
}

function EventList(props: {
  readonly entries: readonly RaftEntry[];
  /** Why the incidents could not be loaded, or ''. */
  readonly error: string;
  readonly momentMs: number;
  readonly selectTime: ((ms: number) => void) | undefined;
}) {
  const { entries, error, momentMs, selectTime } = props;
  return (
    <section class="card raft-events" aria-label="What happened">
      <div class="card-head">
        <h2>Elections and outages</h2>
      </div>
      {error === '' ? null : <p class="card-body muted">The incidents could not be loaded: {error}</p>}
      {entries.length === 0 ? (
        <p class="card-body muted">No election has been recorded. Killing the leader starts one.</p>
      ) : (
        <ul>
          {entries.map((entry) =>
            entry.observedAtMs === undefined ? (
              <li key={`${entry.atMs} ${entry.member} ${entry.text}`}>
                <a href={link('/incidents', String(entry.incidentId))}>
                  <EventText {...entry} />
                  <span class="raft-ago">Incident {entry.incidentId}</span>
                </a>
              </li>
            ) : (
              <li
                key={`${entry.atMs} ${entry.member} ${entry.text}`}
                class={entry.atMs > momentMs ? 'raft-future' : ''}
              >
                <button
                  type="button"
                  disabled={selectTime === undefined}
                  onClick={() => selectTime?.(entry.observedAtMs ?? entry.atMs)}
                >
                  <EventText {...entry} />
                  <span class="muted number raft-ago">
                    {entry.atMs > momentMs ? '' : `${durationText(momentMs - entry.atMs)} ago`}
                  </span>
                </button>
              </li>
            ),
          )}
        </ul>
      )}
    </section>
  );
}

function EventText({ atMs, member, text, tone }: RaftEvent) {
  return (
    <>
      <span class="number muted">{clockText(atMs)}</span>
      <span class={`dot raft-event-${tone}`} aria-hidden="true" />
      <span>
        <strong>{shortName(member)}</strong> {text}
      </span>
    </>
  );
}
