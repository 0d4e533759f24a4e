// Tests one Raft leader by sending it its followers' messages. Members have one-letter ids, so 'bcd' means
// the members b, c and d.
import t from 'tap';
import type { Configuration, MembershipChange } from '../src/contract.js';
import type { Raft } from '../src/raft/raft.js';
import { type RaftConfig, raftLimits } from '../src/raft/types.js';
import {
  bytes,
  configWithVoters,
  createMember,
  processReady,
  proposeChange,
  receive,
  takeSentMessages,
  tick,
} from './raft-group.js';

const learnerConfig = { ...configWithVoters('a', 'b', 'c'), learners: ['d'] };
const acknowledge = (raft: Raft, from: string, matchIndex: number) =>
  receive(raft, from, { type: 'appendReply', ok: true, matchIndex });

/**
 * The leader of term 1, with the voters b and c and the learner d. The members in `responsiveIds` have
 * acknowledged the leader's first entry.
 */
function createLeader(responsiveIds = 'bcd', config: Partial<RaftConfig> = {}): Raft {
  const raft = createMember('a', { config, configuration: learnerConfig });
  receive(raft, 'b', { type: 'timeoutNow' });
  receive(raft, 'b', { type: 'requestVoteReply', granted: true });
  for (const from of responsiveIds) acknowledge(raft, from, 1);
  return raft;
}

function propose(raft: Raft, count = 1): string[] {
  raft.append(Array.from({ length: count }, () => bytes('x')));
  return takeSentMessages(raft);
}

t.test('proposals are refused while too much data is uncommitted', async (t) => {
  const raft = createLeader();
  // An accepted proposal returns the index (`first`) and term of its first entry.
  t.strictSame(raft.append([new Uint8Array(raftLimits.uncommittedBytesMax - 1)]), { first: 2, term: 1 });
  t.equal(raft.append([bytes('x'), bytes('y')]), 'tooMuch');
  t.strictSame(raft.append([bytes('x')]), { first: 3, term: 1 });
  acknowledge(raft, 'b', 2);
  t.strictSame(raft.append([bytes('xy')]), { first: 4, term: 1 });
});

t.test('a membership change is refused if members needed for the new quorum do not respond', async (t) => {
  const cases: [responding: string, MembershipChange['type'], string, isAccepted: boolean][] = [
    ['bc', 'addVoter', 'e', true],
    ['bd', 'addVoter', 'e', false],
    ['b', 'addLearner', 'e', true],
    ['bd', 'promote', 'd', true],
    ['b', 'promote', 'd', false],
    ['b', 'remove', 'b', false],
    ['b', 'remove', 'a', false],
    ['b', 'remove', 'c', true],
    ['bd', 'remove', 'd', true],
  ];
  for (const [responsiveIds, type, id, isAccepted] of cases)
    t.strictSame(
      proposeChange(createLeader(responsiveIds), { type, id }),
      isAccepted ? { first: 2, term: 1 } : 'unhealthy',
      `${type} ${id} with ${responsiveIds}`,
    );
  const addVoterE = { type: 'addVoter', id: 'e' } as const;
  t.match(
    proposeChange(createLeader('b'), addVoterE, { type: 'remove', id: 'c' }),
    { first: 2 },
    'an unresponsive voter is replaced',
  );
  t.equal(proposeChange(createLeader('b'), addVoterE, { type: 'remove', id: 'd' }), 'unhealthy');
  t.equal(
    proposeChange(createLeader('b'), { type: 'remove', id: 'b' }, { type: 'remove', id: 'd' }),
    'unhealthy',
  );
});

t.test('a learner can be promoted when it is at most five entries behind', async (t) => {
  const raft = createLeader();
  const promote = () => proposeChange(raft, { type: 'promote', id: 'd' }, { type: 'addLearner', id: 'e' });
  propose(raft, 6);
  t.equal(promote(), 'learnerNotReady');
  acknowledge(raft, 'd', 2);
  t.strictSame(promote(), { first: 8, term: 1 });
});

t.test('leadership goes only to a voter with the whole log (dissertation, 3.10)', async (t) => {
  const raft = createLeader();
  t.strictSame(
    [...'adx'].map((to) => raft.transferLeadership(to)),
    ['ok', 'badTransferee', 'badTransferee'],
  );
  propose(raft, 2);
  raft.transferLeadership('c');
  t.equal(proposeChange(raft, { type: 'remove', id: 'd' }), 'transferring');
  t.strictSame(acknowledge(raft, 'c', 2), []);
  t.strictSame(acknowledge(raft, 'b', 3), ['a -> b commit term=1 commit=3']);
  t.strictSame(acknowledge(raft, 'b', 3), [], 'a commit index is sent once');
  t.strictSame(acknowledge(raft, 'c', 3), ['a -> c commit term=1 commit=3', 'a -> c timeoutNow term=1']);
  raft.applyConfiguration(configWithVoters('a', 'b', 'c'));
  t.equal(raft.transferee, 'c');
  raft.applyConfiguration(configWithVoters('a', 'b'));
  t.equal(raft.transferee, undefined, 'removing the transferee cancels the transfer');
});

t.test('a leader wakes up for heartbeats, the quorum check and the end of a transfer', async (t) => {
  const raft = createLeader();
  raft.setTicks({ electionTicks: 10, heartbeatTicks: 4 });
  raft.transferLeadership('b');
  tick(raft, 1);
  raft.transferLeadership('c');
  takeSentMessages(raft);
  // Each string has the ticks until the next wake-up, the number of heartbeats sent then, and the transferee.
  for (const expected of ['3 3 c', '4 3 c', '2 0 c', '1 0 none', '1 3 none', '4 3 none']) {
    const ticks = raft.ticksUntilDue;
    t.equal(
      `${ticks} ${tick(raft, ticks).length} ${raft.transferee ?? 'none'}`,
      expected,
      'ticks, heartbeats, transferee',
    );
  }
});

t.test('only replies from voters count for check-quorum, and a new voter gets time to reply', async (t) => {
  const cases: [(raft: Raft) => unknown, string][] = [
    [(raft) => acknowledge(raft, 'd', 1), 'follower'],
    [(raft) => receive(raft, 'x', { type: 'heartbeatReply', round: 1 }), 'follower'],
    [(raft) => acknowledge(raft, 'b', 1), 'leader'],
    [(raft) => raft.applyConfiguration(configWithVoters('a', 'e')), 'leader'],
  ];
  for (const [action, role] of cases) {
    const raft = createLeader('');
    action(raft);
    raft.setDiskStalled(false);
    tick(raft, 10);
    t.equal(raft.role, role);
  }
});

t.test('heartbeats request replies twice per election timeout, or every time if needed', async (t) => {
  /**
   * Returns the round numbers of the next seven heartbeats, one digit each. Followers reply once per round.
   */
  const roundsOf = (raft: Raft) => Array.from({ length: 7 }, () => tick(raft, 1).at(-1)?.at(-1)).join('');
  t.equal(roundsOf(createLeader()), '1111122');
  const leaderWithProposal = createLeader();
  propose(leaderWithProposal);
  for (const raft of [leaderWithProposal, createLeader('b'), createLeader('bcd', { leaseMs: 900 })])
    t.equal(roundsOf(raft), '1234567');
});

t.test('a commit can omit a follower if enough other voters are at least as up to date', async (t) => {
  const omittableFollowersOf = (raft: Raft) => [...'abcd'].filter((id) => raft.canCommitWithout(id)).join('');
  t.strictSame(
    ['bcd', 'b', 'c', 'd'].map((responsiveIds) => omittableFollowersOf(createLeader(responsiveIds))),
    ['cd', 'cd', 'bd', 'cd'],
  );
  const raft = createLeader();
  raft.transferLeadership('c');
  t.equal(omittableFollowersOf(raft), 'd');
  const transitionalConfigs: Configuration[] = [
    { ...learnerConfig, votersOutgoing: ['a'] },
    configWithVoters('b', 'c', 'd'),
  ];
  for (const configuration of transitionalConfigs) {
    raft.applyConfiguration(configuration);
    t.equal(omittableFollowersOf(raft), '');
  }
});

t.test('a read needs a commit of this term, and a heartbeat sent after it (dissertation, 6.4)', async (t) => {
  const raft = createLeader('');
  const requestRead = (context: number) => receive(raft, 'c', { type: 'readIndex', context });
  const confirmRound = (round: number) => receive(raft, 'b', { type: 'heartbeatReply', round });
  t.strictSame(requestRead(1), []);
  acknowledge(raft, 'b', 1);
  propose(raft);
  acknowledge(raft, 'b', 2);
  requestRead(2);
  t.strictSame(confirmRound(1), ['a -> c readIndexReply term=1 read=1 index=1']);
  t.strictSame(confirmRound(1), []);
  t.strictSame(confirmRound(2), ['a -> c readIndexReply term=1 read=2 index=2']);
});

t.test('the number of waiting reads is limited', async (t) => {
  const raft = createLeader('');
  const results = Array.from({ length: raftLimits.pendingReadsMax + 1 }, (_, context) =>
    raft.readIndex(context),
  );
  t.equal(results.indexOf(false), raftLimits.pendingReadsMax);
});

t.test('a lease starts when the confirmed heartbeat was sent, and a transfer invalidates it', async (t) => {
  // Heartbeat round N is sent at N × 100 ms, and the lease lasts 900 ms. A transfer to a, the leader itself,
  // does nothing. An empty result means that the read must wait.
  for (const [round, readAtMs, transferee, expectedReadIndexes] of [
    [0, 300, 'a', []],
    [2, 1_099, 'a', [1]],
    [2, 1_100, 'a', []],
    [3, 1_100, 'a', [1]],
    [3, 300, 'b', []],
  ] as const) {
    let nowMs = 0;
    const raft = createLeader('bcd', { leaseMs: 900, nowMs: () => nowMs });
    for (nowMs of [100, 200, 300]) tick(raft, 1);
    nowMs = readAtMs;
    receive(raft, 'b', { type: 'heartbeatReply', round });
    raft.transferLeadership(transferee);
    raft.readIndex(7);
    t.strictSame(
      processReady(raft).readStates.map(({ index }) => index),
      expectedReadIndexes,
    );
  }
});

t.test('a follower gets one snapshot at a time, and none while it is unresponsive', async (t) => {
  const raft = createLeader('b');
  const snapshotsAfter = (action: () => unknown) => {
    action();
    return processReady(raft).snapshotsWanted;
  };
  const replyToHeartbeat = () => raft.step({ type: 'heartbeatReply', from: 'c', to: 'a', term: 1, round: 0 });
  raft.log.compact(1);
  t.strictSame([snapshotsAfter(replyToHeartbeat), snapshotsAfter(replyToHeartbeat)], [['c'], []]);
  raft.onSnapshotSent('b', 1);
  raft.onSnapshotSent('c', undefined);
  t.strictSame(takeSentMessages(raft), []);
  tick(raft, 10);
  t.strictSame(
    [snapshotsAfter(() => raft.append([bytes('x')])), snapshotsAfter(replyToHeartbeat)],
    [[], ['c']],
  );
});
