import type { RaftObservation } from '@kubelab/etcd-raft';

/** Thrown when a simulation violates a correctness property. The message includes the observed values. */
export class Violation extends Error {
  override readonly name = 'Violation';
  readonly property: string;
  constructor(property: string, message: string) {
    super(`${property}: ${message}`);
    this.property = property;
  }
}

interface AppliedEntry {
  readonly term: number;
  readonly dataHash: string;
  /** The member that applied the entry. */
  readonly appliedBy: string;
}

/**
 * Checks Raft's five safety properties (Raft paper, figure 3) after every step of every member. An entry
 * counts as committed when any member has applied it.
 */
export class RaftInvariants {
  readonly #leaderByTerm = new Map<number, string>();
  readonly #committedEntries = new Map<number, AppliedEntry>();
  #highestCommittedIndex = 0;
  readonly #progressByMember = new Map<
    string,
    { appliedIndex: number; role: string; term: number; lastIndex: number }
  >();

  /** Forgets a member's progress when it restarts, because its applied index may legitimately go back. */
  onRestart(name: string): void {
    this.#progressByMember.delete(name);
  }

  observe(name: string, { status, applied, raft }: RaftObservation): void {
    const { role, term } = status;
    const previousProgress = this.#progressByMember.get(name);
    if (role === 'leader') {
      const termLeader = this.#leaderByTerm.get(term);
      if (termLeader !== undefined && termLeader !== name)
        throw new Violation('election safety', `term ${term} has two leaders, ${termLeader} and ${name}`);
      this.#leaderByTerm.set(term, name);
      if (previousProgress?.role !== 'leader' || previousProgress.term !== term)
        this.#checkLeaderCompleteness(name, term, raft);
      else if (status.lastIndex < previousProgress.lastIndex)
        throw new Violation('leader append-only', `${name} shortened its log in term ${term}`);
    }
    if (previousProgress !== undefined && status.appliedIndex < previousProgress.appliedIndex) {
      throw new Violation(
        'applied index monotonic',
        `${name} went from ${previousProgress.appliedIndex} back to ${status.appliedIndex}`,
      );
    }
    for (const entry of applied)
      this.#checkStateMachineSafety(name, entry.index, {
        term: entry.term,
        dataHash: fingerprint(entry.data),
        appliedBy: name,
      });
    this.#checkLogMatching(name, raft);
    this.#progressByMember.set(name, {
      appliedIndex: status.appliedIndex,
      role,
      term,
      lastIndex: status.lastIndex,
    });
  }

  #checkLeaderCompleteness(name: string, term: number, raft: RaftObservation['raft']): void {
    for (let index = raft.log.firstIndex; index <= this.#highestCommittedIndex; index += 1) {
      const committedEntry = this.#committedEntries.get(index);
      if (
        committedEntry === undefined ||
        committedEntry.term > term ||
        raft.log.termAt(index) === committedEntry.term
      )
        continue;
      const actualTerm = raft.log.termAt(index) ?? 'nothing';
      throw new Violation(
        'leader completeness',
        `${name} leads term ${term}; entry ${index} was committed in term ${committedEntry.term}, it has ${actualTerm}`,
      );
    }
  }

  /** A member that considers an entry committed must have it in its log. */
  #checkLogMatching(name: string, raft: RaftObservation['raft']): void {
    const index = Math.min(raft.log.commit, this.#highestCommittedIndex);
    const committedEntry = this.#committedEntries.get(index);
    const term = raft.log.termAt(index);
    if (committedEntry === undefined || term === undefined || term === committedEntry.term) return;
    throw new Violation(
      'log matching',
      `${name} has entry ${index} of term ${term} as committed, ${committedEntry.appliedBy} of term ${committedEntry.term}`,
    );
  }

  #checkStateMachineSafety(name: string, index: number, entry: AppliedEntry): void {
    const committedEntry = this.#committedEntries.get(index);
    if (committedEntry === undefined) {
      this.#committedEntries.set(index, entry);
      this.#highestCommittedIndex = Math.max(this.#highestCommittedIndex, index);
      return;
    }
    if (committedEntry.term === entry.term && committedEntry.dataHash === entry.dataHash) return;
    throw new Violation(
      'state machine safety',
      `entry ${index} is of term ${committedEntry.term} at ${committedEntry.appliedBy} and of term ${entry.term} at ${name}`,
    );
  }
}

/** Returns the length and the 32-bit FNV-1a hash of the data. */
function fingerprint(data: Uint8Array): string {
  let hash = 0x811c9dc5;
  for (const byte of data) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return `${data.byteLength}:${hash}`;
}
