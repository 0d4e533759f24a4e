import { type RaftMemberSnapshot, termAt } from '../../model/raft-history.js';
import { shortName } from './short-name.js';

const cellCount = 36;
/** Empty cells to the right of the newest entry, which leave room for new entries. */
const spareCells = 2;

/**
 * Shows the tail of each etcd member's Raft log, one row per member: each entry's term, whether it is
 * appended, committed or applied, and the leader's match index for each follower.
 */
export function RaftLogs({ snapshots }: { readonly snapshots: readonly RaftMemberSnapshot[] }) {
  const lastIndex = Math.max(0, ...snapshots.map(({ status }) => status?.lastIndex ?? 0));
  const firstIndex = Math.max(1, lastIndex + spareCells - cellCount + 1);
  const indexes = Array.from({ length: cellCount }, (_, offset) => firstIndex + offset);
  const leader = snapshots.find(({ status }) => status?.role === 'leader')?.status;
  return (
    <section class="card raft-logs" aria-label="Logs">
      <div class="card-head">
        <h2>Logs</h2>
        <ul class="raft-legend" aria-label="Legend">
          <li>The number is the entry's term.</li>
          <li>
            <span class="cell cell-appended" /> appended
          </li>
          <li>
            <span class="cell cell-committed" /> committed
          </li>
          <li>
            <span class="cell cell-applied" /> applied
          </li>
          <li>
            <span class="cell-mark">▲</span> stored by the follower, according to the leader
          </li>
        </ul>
      </div>
      <div class="raft-grid">
        <div class="raft-row raft-indexes" aria-hidden="true">
          <span class="raft-row-name" />
          {indexes.map((index) => (
            <span key={index} class="number">
              {index % 5 === 0 ? index : ''}
            </span>
          ))}
        </div>
        {snapshots.map(({ name, status }) => {
          const matchIndex = leader?.followers?.find((follower) => follower.name === name)?.match;
          return (
            <div class="raft-row" key={name}>
              <span class="raft-row-name">{shortName(name)}</span>
              {indexes.map((index) => (
                <span
                  key={index}
                  class={`cell number ${cellClass(status, index)} ${beginsTerm(status, index) ? 'cell-new-term' : ''}`}
                >
                  {termAt(status, index)}
                  {matchIndex === index ? <span class="cell-mark">▲</span> : null}
                </span>
              ))}
              <span class="visually-hidden">
                {status === undefined
                  ? 'no response'
                  : `last index ${status.lastIndex}, commit index ${status.commitIndex}, ` +
                    `applied index ${status.appliedIndex}`}
              </span>
            </div>
          );
        })}
      </div>
    </section>
  );
}

function cellClass(status: RaftMemberSnapshot['status'], index: number): string {
  if (status === undefined) return 'cell-unknown';
  if (index > status.lastIndex) return 'cell-empty';
  if (index < status.firstIndex) return 'cell-compacted';
  if (index <= status.appliedIndex) return 'cell-applied';
  return index <= status.commitIndex ? 'cell-committed' : 'cell-appended';
}

function beginsTerm(status: RaftMemberSnapshot['status'], index: number): boolean {
  const [previousTerm, term] = [termAt(status, index - 1), termAt(status, index)];
  return previousTerm !== undefined && term !== undefined && previousTerm !== term;
}
