import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { RaftMessage } from '../src/raft/types.js';
import { ElectionSteps } from '../src/server/replication/election-steps.js';
import { createMember, drainMessages } from './raft-group.js';

t.test('a late grant from an earlier term is not counted as a vote', async (t) => {
  const telemetry = silentTelemetry(createSimulation({ seed: 1 }).world('a'), 'etcd-raft', 'a');
  const calls = t.capture(telemetry.tracer, 'recordStep');
  const raft = createMember('a', { hardState: { term: 4, votedFor: undefined, commit: 0 } });
  const steps = new ElectionSteps({
    telemetry,
    raft,
    disk: { isStalled: false },
    nameOf: String,
    electionTimeoutMs: () => 1_000,
  });
  const grant = (type: 'preVoteReply' | 'requestVoteReply', from: string, term: number) => {
    const message: RaftMessage = { type, from, to: 'a', term, granted: true };
    steps.onMessage(message);
    raft.step(message);
    steps.recordChanges();
    drainMessages(raft);
  };
  while (raft.role === 'follower') raft.tick();
  steps.recordChanges();
  grant('preVoteReply', 'c', 3);
  grant('preVoteReply', 'b', 5);
  grant('requestVoteReply', 'b', 4);
  grant('requestVoteReply', 'b', 5);
  const [, campaign, election] = calls().map(({ args }) => args[0]);
  t.strictSame(campaign?.causes, [{ kind: 'raft.preVote', subject: 'vote/5/a/b' }]);
  t.equal(election?.text, 'has 2 votes, a majority, and is the leader of term 5');
});

t.test('a member that diverges does not report that its leader stopped responding', async (t) => {
  const telemetry = silentTelemetry(createSimulation({ seed: 1 }).world('a'), 'etcd-raft', 'a');
  const calls = t.capture(telemetry.tracer, 'recordStep');
  const raft = createMember('a');
  const disk = { isStalled: false };
  const steps = new ElectionSteps({ telemetry, raft, disk, nameOf: String, electionTimeoutMs: () => 1_000 });
  raft.log.reset({ index: 7, term: 1 });
  for (const boundaries of [[], [{ index: 5, term: 2 }]]) {
    raft.onSnapshotOffer('b', 2, boundaries);
    steps.recordChanges();
  }
  t.equal(raft.integrity, 'diverged');
  t.strictSame(
    calls().map(({ args }) => args[0].kind),
    ['raft.followed'],
  );
});
