import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { RaftMessage } from '../../src/raft/types.js';
import { CommitNotifier } from '../../src/server/replication/commit-notifier.js';

const envelope = { from: 'a', to: 'b', term: 1 };
const commitMessage = (index: number): RaftMessage => ({ ...envelope, type: 'commit', commit: index });
const appendMessage = (index: number): RaftMessage => ({
  ...envelope,
  type: 'appendEntries',
  prevIndex: index,
  prevTerm: 1,
  entries: [],
  commit: index,
});

/**
 * Creates a CommitNotifier, which delays a Raft leader's commit messages during bursts of writes.
 * `sentMessages` records each message as `TYPE COMMIT_INDEX at MS`.
 */
function setUp() {
  const simulation = createSimulation({ seed: 1 });
  const sentMessages: string[] = [];
  const send = (message: RaftMessage) => {
    const index = 'commit' in message ? message.commit : 0;
    sentMessages.push(`${message.type} ${index} at ${Math.round(simulation.nowMs)}`);
  };
  const notifier = new CommitNotifier(simulation.world('a'), { send });
  return { notifier, sentMessages, runUntil: (untilMs: number) => simulation.run({ untilMs }) };
}

t.test('the commit of a single write is sent immediately', async (t) => {
  const { notifier, sentMessages, runUntil } = setUp();
  notifier.send(commitMessage(1));
  t.strictSame(
    sentMessages,
    [],
    'the message waits for the next event loop turn, so that client responses go first',
  );
  await runUntil(100);
  t.strictSame(sentMessages, ['commit 1 at 0']);
});

t.test('the commit index is sent with the next entries, or alone after the last write', async (t) => {
  const { notifier, sentMessages, runUntil } = setUp();
  notifier.send(commitMessage(1));
  await runUntil(1);
  notifier.send(commitMessage(2));
  notifier.send(appendMessage(2));
  notifier.send(commitMessage(3));
  await runUntil(100);
  t.strictSame(sentMessages, ['commit 1 at 0', 'appendEntries 2 at 0', 'commit 3 at 2']);
});

t.test('a ReadIndex reply never overtakes the commit index', async (t) => {
  const { notifier, sentMessages, runUntil } = setUp();
  notifier.send(commitMessage(1));
  notifier.send({ ...envelope, type: 'readIndexReply', context: 1, index: 1 });
  await runUntil(100);
  t.strictSame(sentMessages, ['commit 1 at 0', 'readIndexReply 0 at 0']);
});
