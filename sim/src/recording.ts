import type { RaftObservation } from '@kubelab/etcd-raft';
import {
  type RaftFollowerStatus,
  type RaftMemberStatus,
  type RecordedStatus,
  type RecordingEntry,
  RecordingWriter,
  type Telemetry,
} from '@kubelab/telemetry';
import type { Simulation } from '@kubelab/world';

/**
 * The minimum time between two records of a member that differ only in log indexes, which change with each
 * write. Changes of role or term are recorded immediately.
 */
const raftRecordIntervalMs = 100;

export interface RecorderOptions {
  readonly seed: number;
  readonly simulation: Simulation;
  /** All hosts that may exist. */
  readonly components: readonly string[];
  /** Receives the text of the recording, in whole lines. */
  readonly write: (text: string) => void;
}

/**
 * Records a run in the format of `kubelab trace record`, in virtual time. The recorder draws no random
 * numbers and schedules nothing, so recording does not change the run.
 */
export class SimulationRecorder {
  readonly #simulation: Simulation;
  readonly #writer: RecordingWriter;
  /** The last record of each member, and its time. */
  readonly #lastRaftRecords = new Map<string, { readonly record: RaftMemberStatus; readonly atMs: number }>();
  readonly #namesById = new Map<string, string>();
  readonly #lastStatuses = new Map<string, RecordedStatus>();
  readonly #restartCounts = new Map<string, number>();
  /** Active faults with the times when they end. */
  readonly #activeFaults = new Map<string, { readonly untilMs: number; readonly record: InjectedFault }>();

  constructor({ seed, simulation, components, write }: RecorderOptions) {
    this.#simulation = simulation;
    const startedAtMs = simulation.startMs;
    const descriptors = components.map((name) => ({ name, kind: kindOf(name) }));
    this.#writer = new RecordingWriter(
      { startedAtMs, source: 'simulation', seed, components: descriptors },
      write,
    );
  }

  /** Records all messages and spans of a component from now on. */
  recordTelemetry({ messages, tracer }: Telemetry): void {
    messages.follow((message) => {
      if (message.direction === 'send') this.#addEntry({ t: this.#simulation.nowMs, message });
    });
    tracer.onEnd((span) => this.#addEntry({ t: this.#simulation.nowMs, span }));
  }

  /** Records a line of free text. In every entry, `t` is the virtual time in ms since the run started. */
  recordNote(note: string): void {
    this.#addEntry({ t: this.#simulation.nowMs, note });
  }

  /** Records an injected fault. If `forMs` is undefined, the fault lasts until everything is repaired. */
  recordFault(id: string, fault: object, text: string, forMs: number | undefined): void {
    const record: InjectedFault = {
      id: `f${id}`,
      fault,
      text,
      origin: 'scenario',
      injectedAtMs: this.#toEpochMs(this.#simulation.nowMs),
    };
    this.#addEntry({ t: this.#simulation.nowMs, fault: { ...record, state: 'active' } });
    this.#activeFaults.set(record.id, {
      record,
      untilMs: this.#simulation.nowMs + (forMs ?? Number.POSITIVE_INFINITY),
    });
  }

  recordAllHealed(): void {
    for (const id of [...this.#activeFaults.keys()]) this.#recordHealed(id, this.#simulation.nowMs);
  }

  /** Records a host that starts, goes down, or changes its role. */
  recordStatus(
    name: string,
    current: { readonly up: boolean; readonly role: string; readonly ready: boolean },
  ): void {
    // Forget the last Raft record, so that the first Raft state after a restart is recorded.
    if (!current.up) this.#lastRaftRecords.delete(name);
    const previous = this.#lastStatuses.get(name);
    const state = !current.up ? 'stopped' : current.ready ? 'running' : 'starting';
    if (previous?.state === state && previous.role === current.role) return;
    const restarts =
      (this.#restartCounts.get(name) ?? 0) + (previous?.state === 'stopped' && current.up ? 1 : 0);
    this.#restartCounts.set(name, restarts);
    const status: RecordedStatus = {
      name,
      kind: kindOf(name),
      state,
      role: current.role,
      ready: current.ready,
      restarts,
      pid: null,
      address: name,
      memoryBytes: null,
      lastError: null,
    };
    this.#lastStatuses.set(name, status);
    this.#addEntry({ t: this.#simulation.nowMs, status: [status] });
  }

  /** Records an etcd member's Raft state if it has changed. Called after each step of the member. */
  recordRaftState(name: string, { status, raft }: RaftObservation): void {
    this.#namesById.set(status.id, name);
    const memberName = (id: string | undefined) => (id === undefined ? '' : (this.#namesById.get(id) ?? id));
    const { role, term, commitIndex, appliedIndex, lastIndex } = status;
    const record: RaftMemberStatus = {
      name,
      role,
      term,
      commitIndex,
      appliedIndex,
      lastIndex,
      firstIndex: raft.log.firstIndex,
      vote: memberName(raft.hardState.votedFor),
      leader: memberName(status.leader),
      ...(role === 'leader' ? { followers: followersOf(raft, memberName) } : {}),
    };
    const previous = this.#lastRaftRecords.get(name);
    const nowMs = this.#simulation.nowMs;
    const isTransition = previous === undefined || electionStateChanged(previous.record, record);
    if (
      !isTransition &&
      (nowMs - previous.atMs < raftRecordIntervalMs || hasSameIndexes(previous.record, record))
    )
      return;
    this.#lastRaftRecords.set(name, { record, atMs: nowMs });
    this.#addEntry({ t: nowMs, raft: [record] });
    if (isTransition) this.recordStatus(name, { up: true, role, ready: true });
  }

  #addEntry(entry: RecordingEntry): void {
    for (const [id, { untilMs }] of this.#activeFaults)
      if (untilMs <= entry.t) this.#recordHealed(id, untilMs);
    this.#writer.add(entry);
  }

  #recordHealed(id: string, atMs: number): void {
    const activeFault = this.#activeFaults.get(id);
    this.#activeFaults.delete(id);
    if (activeFault === undefined) return;
    const healedFault = { ...activeFault.record, state: 'healed', healedAtMs: this.#toEpochMs(atMs) };
    this.#writer.add({ t: atMs, fault: healedFault });
  }

  #toEpochMs(t: number): number {
    return this.#simulation.startMs + t;
  }
}

function followersOf(
  raft: RaftObservation['raft'],
  memberName: (id: string) => string,
): RaftFollowerStatus[] {
  return [...raft.progress].map(([id, { match, next, state, inflight }]) => ({
    name: memberName(id),
    match,
    next,
    state,
    inflight,
  }));
}

interface InjectedFault {
  readonly id: string;
  readonly fault: object;
  readonly text: string;
  readonly origin: string;
  readonly injectedAtMs: number;
}

function electionStateChanged(previous: RaftMemberStatus, current: RaftMemberStatus): boolean {
  const { role, term, vote, leader } = current;
  return (
    previous.role !== role || previous.term !== term || previous.vote !== vote || previous.leader !== leader
  );
}

function hasSameIndexes(previous: RaftMemberStatus, current: RaftMemberStatus): boolean {
  return previous.appliedIndex === current.appliedIndex && previous.lastIndex === current.lastIndex;
}

function kindOf(name: string): string {
  const kind = name.replace(/-\d+$/, '');
  return kind === 'node' ? 'kubelet' : kind;
}
