import type { MemberId } from '@kubelab/store';
import type { WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { fetchCluster } from '../peers/peers.js';
import type { InitialMember } from './data-directory.js';

/** Timeout of the request to each member. */
const requestDeadlineMs = 1_000;
/**
 * Shortest interval between lookups. A removed member that still sends messages is unknown too, and must not
 * cause a lookup with each message.
 */
const queryIntervalMs = 1_000;

/**
 * Finds the address of a Raft peer that is missing from the local member list, by querying the known members.
 * A follower needs this if it has not yet received the log entry that added its leader: without the leader's
 * address, the follower could not reply and would never catch up (etcd: addRemoteFromRequest).
 * A voter needs it to respond to a new candidate, so the query must work without a leader.
 */
export class UnknownMemberResolver {
  readonly #context: WireContext;
  readonly #tls: TlsMaterial;
  readonly #onResolved: (members: readonly InitialMember[]) => void;
  #isQuerying = false;

  constructor(
    context: WireContext,
    tls: TlsMaterial,
    onResolved: (members: readonly InitialMember[]) => void,
  ) {
    this.#context = context;
    this.#tls = tls;
    this.#onResolved = onResolved;
  }

  /** Looks up an unknown `member` by querying the known members at `addresses`, one lookup at a time. */
  lookUp(member: MemberId, addresses: readonly Address[]): void {
    if (this.#isQuerying) return;
    this.#isQuerying = true;
    void this.#query(member, addresses);
  }

  async #query(member: MemberId, addresses: readonly Address[]): Promise<void> {
    const { world, telemetry } = this.#context;
    const options = { tls: this.#tls, deadlineMs: requestDeadlineMs, isLocal: true };
    for (const address of addresses) {
      try {
        const { members } = await fetchCluster(this.#context, { ...options, addresses: [address] });
        if (!members.some(({ id }) => id === member)) continue;
        this.#onResolved(members);
        break;
      } catch (error) {
        telemetry.log.debug({ error, member }, 'a peer could not identify an unknown member');
      }
    }
    await world.timers.sleep(queryIntervalMs);
    this.#isQuerying = false;
  }
}
