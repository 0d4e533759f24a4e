import type { PendingMessage } from '../../tab/contract.js';

/** Describes a message for a learner. The second sentence, if there is one, gives the rule behind it. */
export function messageWords(message: PendingMessage): readonly [string, string?] {
  return raftWords(message) ?? [otherWords(message)];
}

function raftWords({ from, to, kind, raft }: PendingMessage): readonly [string, string] | undefined {
  if (raft === undefined) return undefined;
  const { term, rejected = false, entries = 0 } = raft;
  switch (kind) {
    case 'PreVote':
      return [
        `${from} asks ${to}: would you vote for me in term ${term}?`,
        'It misses the leader. This trial changes no term, so a member that is cut off disturbs nobody.',
      ];
    case 'PreVoteReply':
      return rejected
        ? [`${from} would not vote for ${to}.`, 'It still trusts a leader, or it has a newer log or term.']
        : [
            `${from} would vote for ${to}.`,
            'With a majority of such answers, its own included, a member starts the election.',
          ];
    case 'RequestVote':
      return [
        `${from} asks ${to} for its vote in term ${term}.`,
        'A candidate begins a new term, and votes for itself.',
      ];
    case 'RequestVoteReply':
      return rejected
        ? [
            `${from} refuses ${to} its vote.`,
            'It has voted for another member in this term, or it has a newer log or term.',
          ]
        : [
            `${from} votes for ${to} in term ${term}.`,
            'Each member has one vote in a term. A majority makes the candidate the leader.',
          ];
    case 'AppendEntries':
      return entries === 0
        ? [
            `The leader ${from} compares its log with that of ${to}.`,
            'It looks for the last entry that both have.',
          ]
        : [
            `The leader ${from} sends ${to} ${entries === 1 ? 'an entry' : `${entries} entries`} of its log.`,
            'Every write is an entry. A new leader begins its term with an empty one.',
          ];
    case 'AppendEntriesReply':
      return rejected
        ? [
            `${from} rejects the entries of ${to}.`,
            'It lacks the entry before them, or it knows a newer term.',
          ]
        : [
            `${from} tells ${to} that it has stored the entries.`,
            'An entry of this term is committed when a majority has it on disk.',
          ];
    case 'Commit':
      return [
        `${from} tells ${to} how far the log is committed.`,
        'The follower can then apply these entries.',
      ];
    case 'Heartbeat':
      return [
        `${from} tells ${to} that it still leads in term ${term}.`,
        "This resets the follower's election timer.",
      ];
    case 'HeartbeatReply':
      return [`${from} answers the heartbeat of ${to}.`, 'A leader that hears from no majority steps down.'];
    case 'ReadIndex':
      return [
        `${from} asks ${to} how far the log is committed.`,
        'It has to answer a read, and must not return stale data.',
      ];
    case 'ReadIndexReply':
      return [
        `${from} tells ${to} which entry a read must wait for.`,
        'A majority has confirmed that it still leads.',
      ];
    case 'TimeoutNow':
      return [`${from} asks ${to} to start an election at once.`, 'This is how a leader hands over.'];
    default:
      return undefined;
  }
}

function otherWords({ from, to, kind }: PendingMessage): string {
  return `${from} sends ${kind} to ${to}.`;
}
