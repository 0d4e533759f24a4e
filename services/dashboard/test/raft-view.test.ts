import type { RaftMemberStatus } from '@kubelab/telemetry/recording';
import t from 'tap';
import { raftEntriesOf, withEntryTimes } from '../page/src/model/raft-entries.js';
import { RaftHistory, termAt } from '../page/src/model/raft-history.js';

const name = 'etcd-raft-1';
const follower: RaftMemberStatus = {
  name,
  role: 'follower',
  term: 3,
  vote: '',
  leader: 'etcd-raft-0',
  commitIndex: 9,
  appliedIndex: 9,
  lastIndex: 9,
  firstIndex: 1,
};

/**
 * Builds the history of a follower with a 1.5 s election timeout. Each report is [report time, time left on
 * the timer].
 */
function buildHistory(...reports: (readonly [atMs: number, leftMs: number])[]): RaftHistory {
  const history = new RaftHistory();
  for (const [atMs, leftMs] of reports)
    history.add(atMs, name, { ...follower, electionTimer: { timeoutMs: 1_500, leftMs } });
  return history;
}

t.test('the election timer counts down between reports and resets at a heartbeat', async (t) => {
  const history = buildHistory([1_000, 1_400], [1_200, 1_450]);
  const remainingMs = [999, 1_000, 1_149, 1_150, 1_200, 2_000, 2_680].map(
    (ms) => history.timerAt(name, ms)?.leftMs,
  );
  t.strictSame(remainingMs, [undefined, 1_400, 1_251, 1_500, 1_450, 650, 0]);
  t.equal(history.timerAt(name, 3_000), undefined, 'an old report is ignored');
});

t.test('a leader or an unresponsive member has no election timer', async (t) => {
  for (const status of [undefined, { ...follower, role: 'leader' }]) {
    const history = buildHistory([1_000, 1_400]);
    history.add(1_200, name, status);
    t.equal(history.timerAt(name, 1_100)?.leftMs, 1_300);
    t.equal(history.timerAt(name, 1_200), undefined);
  }
});

t.test('a report that differs only in its timer adds no step to the time line', async (t) => {
  const history = buildHistory([1_000, 1_400], [1_200, 1_450], [1_400, 1_250]);
  history.add(1_600, name, { ...follower, lastIndex: 10 });
  t.equal(history.adjacentChangeMs(1_000, 1), 1_600);
});

t.test("termAt returns a log entry's term only within the reported range", async (t) => {
  const terms = [
    { index: 5, term: 1 },
    { index: 8, term: 3 },
  ];
  const actualTerms = [4, 5, 7, 8, 9, 10].map((index) => termAt({ ...follower, terms }, index));
  t.strictSame(actualTerms, [undefined, 1, 1, 3, 3, undefined]);
  t.equal(termAt(follower, 9), undefined, 'an older recording has no terms');
});

t.test('a vote counts only once the candidate is known to have received it', async (t) => {
  const history = new RaftHistory();
  const candidate = { ...follower, name: 'etcd-raft-0', role: 'candidate', vote: 'etcd-raft-0', leader: '' };
  history.add(0, candidate.name, candidate);
  history.add(0, name, { ...follower, vote: candidate.name, leader: '' });
  const votesFor = (role: string) => history.ballotsFor({ ...candidate, role }, 0).map(({ vote }) => vote);
  t.strictSame(votesFor('candidate'), ['granted', 'sent']);
  t.strictSame(votesFor('leader'), ['granted', 'granted']);
});

t.test('a period that nobody observed is a gap, and no change is dated at its end', async (t) => {
  const history = new RaftHistory();
  history.add(0, name, follower);
  history.markUnobserved(1_000);
  history.markUnobserved(2_000);
  history.add(22_000, name, { ...follower, role: 'leader', term: 4 });
  t.strictSame(
    history.roleSpans(name, 30_000).map(({ role, fromMs, toMs }) => `${role} ${fromMs}-${toMs}`),
    ['follower 0-1000', 'unobserved 1000-22000', 'leader 22000-30000'],
  );
  t.strictSame(history.events, []);
  t.strictSame(history.membersAt(5_000), [{ name, status: undefined, isUnobserved: true }]);
});

t.test('an election or outage is listed once, with the time and words of its incident', async (t) => {
  const history = new RaftHistory();
  history.add(0, name, follower);
  history.add(60_100, name, { ...follower, role: 'candidate', term: 4, vote: name });
  history.add(60_300, name, { ...follower, role: 'leader', term: 4, vote: name });
  history.add(0, 'etcd-raft-2', follower);
  history.add(60_300, 'etcd-raft-2', { ...follower, term: 4, vote: name });
  history.add(65_000, name, undefined);
  const line = { name, incident: { id: 7, title: '' } };
  const entries = raftEntriesOf(history.events, [
    { ...line, atMs: 60_150, text: 'is the new leader in term 4', tone: 'accent', change: 'elected' },
    { ...line, atMs: 50_000, name: 'dns-0', text: 'is down', tone: 'bad', change: 'down' },
    { ...line, atMs: -9_000, text: 'is down', tone: 'bad', change: 'down' },
  ]);
  t.strictSame(
    entries.map(({ atMs, text, observedAtMs, incidentId }) => [atMs, text, observedAtMs, incidentId]),
    [
      [65_000, 'is not responding', 65_000, undefined],
      [60_150, 'is the new leader in term 4', 60_300, 7],
      [60_150, 'votes for etcd-raft-1 in term 4', 60_300, undefined],
      [60_100, 'candidate in term 4', 60_100, undefined],
      [-9_000, 'is down', undefined, 7],
    ],
  );
  const spans = withEntryTimes(
    history.roleSpans(name, 70_000),
    entries.filter(({ member }) => member === name),
  );
  t.strictSame(
    spans.map(({ role, fromMs, toMs }) => `${role} ${fromMs}-${toMs}`),
    ['follower 0-60100', 'candidate 60100-60150', 'leader 60150-65000', 'gone 65000-70000'],
  );
});
