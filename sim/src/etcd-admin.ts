import type { Caller, EtcdServer } from '@kubelab/etcd-raft';
import { StoreError } from '@kubelab/store';
import type { Simulation } from '@kubelab/world';
import { memberNameOf, membersMax, peerUrlOf, type SimulatedEtcdCluster } from './cluster.js';

const retryDelayMs = 150;
/**
 * The number of attempts before a membership change is abandoned, for example because a new member cannot
 * catch up.
 */
const attemptsMax = 60;

/**
 * Changes the membership and leadership of the simulated etcd cluster, like an administrator with etcdctl.
 * Requests go to the leader and are retried on failure. A change is ignored while another is in progress.
 */
export class EtcdAdmin {
  readonly #simulation: Simulation;
  readonly #store: SimulatedEtcdCluster;
  #isBusy = false;
  #isStopped = false;

  constructor(simulation: Simulation, store: SimulatedEtcdCluster) {
    this.#simulation = simulation;
    this.#store = store;
  }

  /** Ignores further changes. A change in progress still completes. */
  stop(): void {
    this.#isStopped = true;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  transfer(to: string): void {
    this.#startChange(async () => {
      const id = await this.#findMemberId(to);
      if (id !== undefined)
        await this.#requestFromLeader((server, caller) => server.moveLeader(id, caller), 1);
    });
  }

  /** Adds a member, unless the cluster already has `membersMax` members. */
  grow(): void {
    this.#startChange(async () => {
      const possibleNames = Array.from({ length: membersMax }, (_, index) => memberNameOf(index));
      const name = possibleNames.find((candidate) => !this.#store.members().includes(candidate));
      if (name !== undefined) await this.#addMember(name);
    });
  }

  remove(name: string): void {
    this.#startChange(async () => {
      if (this.#store.members().length > 2 && this.#store.hasQuorumWithout(name))
        await this.#removeMember(name);
    });
  }

  replace(name: string): void {
    this.#startChange(async () => {
      if (this.#store.hasQuorumWithout(name) && (await this.#removeMember(name))) await this.#addMember(name);
    });
  }

  #startChange(operation: () => Promise<void>): void {
    if (this.#isBusy || this.#isStopped) return;
    this.#isBusy = true;
    void operation().finally(() => {
      this.#isBusy = false;
    });
  }

  async #removeMember(name: string): Promise<boolean> {
    const id = await this.#findMemberId(name);
    if (id === undefined) return false;
    const removeResponse = await this.#requestFromLeader((server, caller) => server.memberRemove(id, caller));
    // A request that failed may still have been applied, so check the list of members.
    const isRemoved = removeResponse !== undefined || (await this.#findMemberId(name)) === undefined;
    if (!isRemoved) return false;
    this.#store.note(`${name} (${id}) is removed`);
    this.#store.leave(name);
    return true;
  }

  async #addMember(name: string): Promise<void> {
    const request = { peerUrls: [peerUrlOf(name)], isLearner: true };
    await this.#requestFromLeader(async (server, caller) => {
      const { members } = await server.memberList({ linearizable: true }, caller);
      const isMember = members.some((member) => member.peerUrls.includes(peerUrlOf(name)));
      if (!isMember) await server.memberAdd(request, caller);
      return true;
    });
    const id = await this.#findMemberId(name);
    if (id === undefined) return;
    this.#store.note(`${name} (${id}) joins and learns`);
    this.#store.join(name);
    const wasPromoted = await this.#requestFromLeader(async (server, caller) => {
      const { members } = await server.memberList({ linearizable: true }, caller);
      if (members.some((member) => member.id === id && member.isLearner))
        await server.memberPromote(id, caller);
      return true;
    });
    if (wasPromoted === true) this.#store.markPromoted(name);
    this.#store.note(wasPromoted === undefined ? `${name} stays a learner` : `${name} votes`);
  }

  async #findMemberId(name: string): Promise<string | undefined> {
    const list = await this.#requestFromLeader((server, caller) =>
      server.memberList({ linearizable: true }, caller),
    );
    return list?.members.find(({ peerUrls }) => peerUrls.includes(peerUrlOf(name)))?.id;
  }

  /**
   * Sends a request to the current leader, and retries until it succeeds. Returns undefined if all attempts
   * fail.
   */
  async #requestFromLeader<T>(
    sendRequest: (server: EtcdServer, caller: Caller) => Promise<T>,
    attempts = attemptsMax,
  ): Promise<T | undefined> {
    const caller: Caller = {
      identity: { commonName: 'operator', organizations: ['kubelab:operators'] },
      token: undefined,
      trace: undefined,
      signal: new AbortController().signal,
    };
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      const leader = this.#store.leader();
      const server = leader === undefined ? undefined : this.#store.server(leader);
      try {
        // Promises of a crashed member never settle, so stop waiting if the leader crashes.
        if (server !== undefined) return await this.#rejectOnCrash(leader ?? '', sendRequest(server, caller));
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
      }
      await this.#wait(retryDelayMs);
    }
    return undefined;
  }

  async #rejectOnCrash<T>(name: string, operation: Promise<T>): Promise<T> {
    // A member's incarnation identifies its current process, so a different value means that the member
    // crashed.
    const incarnation = this.#store.incarnation(name);
    let isSettled = false;
    const waitForCrash = async (): Promise<never> => {
      while (!isSettled && this.#store.incarnation(name) === incarnation) await this.#wait(retryDelayMs);
      throw new StoreError('unavailable', `${name} crashed`, { retryable: true });
    };
    try {
      return await Promise.race([operation, waitForCrash()]);
    } finally {
      isSettled = true;
    }
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.#simulation.schedule(ms, resolve));
  }
}
