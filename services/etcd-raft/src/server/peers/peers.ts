// The RPCs between etcd members other than Raft messages: requests that followers forward to the leader, and
// the member list.

import type { LeaseId, LoggedEntry, MemberId } from '@kubelab/store';
import {
  ByteReader,
  BytesError,
  ByteWriter,
  decodeTxnResponse,
  encodeTxnResponse,
  fromWireError,
  type OperationResponse,
  StoreError,
  storeError,
  toWireError,
} from '@kubelab/store';
import {
  dialWire,
  headOnly,
  implement,
  type Message,
  type MovableWireClient,
  noBytes,
  type WireContext,
  WireError,
  type WireService,
} from '@kubelab/wire';
import type { UnaryMethod } from '@kubelab/wire/methods';
import type { Address, TlsMaterial } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { MembershipChange } from '../../contract.js';
import { type AppliedHead, type ClusterView, type LeaseTtl, peerMethods } from './methods.js';
import type { Peer } from './raft-transport.js';

/** The result of an applied log entry, which the leader returns to the member that proposed it. */
export interface AppliedEntry extends LoggedEntry {
  readonly revision: number;
  readonly txn?:
    | { readonly succeeded: boolean; readonly responses: readonly OperationResponse[] }
    | undefined;
}

/** Requests that members send to the leader on behalf of their clients. All reject with StoreError. */
export interface LeaderRpcs {
  /** Proposes a log entry, and resolves when the leader has applied it. */
  enqueue(entry: Uint8Array): Promise<AppliedEntry>;
  leaseKeepAlive(id: LeaseId): Promise<LeaseTtl>;
  leaseTimeToLive(id: LeaseId): Promise<LeaseTtl>;
  changeMembership(changes: readonly MembershipChange[], context: Uint8Array): Promise<AppliedEntry>;
}

/** Serves the `LeaderRpcs` and the member list. `leader` rejects calls while this member does not lead. */
export function peerService(
  leader: LeaderRpcs,
  getClusterView: (isLocal: boolean) => Promise<ClusterView>,
): WireService {
  const withWireErrors =
    <Request, Response>(handle: (request: Request) => Promise<Response>) =>
    async (request: Request): Promise<Response> => {
      try {
        return await handle(request);
      } catch (error) {
        if (error instanceof StoreError) throw toWireError(error);
        if (error instanceof BytesError) throw new WireError('invalidArgument', error.message);
        throw error;
      }
    };
  return implement(peerMethods, {
    propose: withWireErrors(async ({ payload }) => encodeAppliedEntry(await leader.enqueue(payload))),
    leaseKeepAlive: withWireErrors(async ({ payload }) =>
      headOnly(await leader.leaseKeepAlive(new ByteReader(payload).bigUint())),
    ),
    leaseTimeToLive: withWireErrors(async ({ payload }) =>
      headOnly(await leader.leaseTimeToLive(new ByteReader(payload).bigUint())),
    ),
    changeMembership: withWireErrors(async ({ head, payload }) =>
      encodeAppliedEntry(await leader.changeMembership(readChanges(head.changes), payload)),
    ),
    cluster: withWireErrors(async ({ head }) => headOnly(await getClusterView(head.isLocal === true))),
  });
}

interface PeerConnection {
  readonly address: Address;
  readonly client: MovableWireClient;
  /** Number of requests that wait for a response. */
  inFlight: number;
}

/** Connections to other members, for requests to the leader. They are opened on first use. */
export class PeerClients {
  readonly #context: WireContext;
  readonly #tls: TlsMaterial;
  readonly #connections = new Map<MemberId, PeerConnection>();
  #peers: ReadonlyMap<MemberId, Peer> = new Map();

  constructor(context: WireContext, tls: TlsMaterial) {
    this.#context = context;
    this.#tls = tls;
  }

  setPeers(peers: ReadonlyMap<MemberId, Peer>): void {
    this.#peers = peers;
    for (const [id, connection] of this.#connections) {
      const { host, port } = connection.address;
      const newAddress = peers.get(id)?.address;
      if (newAddress?.host === host && newAddress.port === port) continue;
      this.#connections.delete(id);
      this.#maybeClose(id, connection);
    }
  }

  /** Connects to a member in advance. */
  preconnect(to: MemberId): void {
    this.#dial(to);
  }

  /** Fails the requests that wait for other members than `leader`. They may have been executed. */
  abandonFormerLeaders(leader: MemberId): void {
    for (const [id, { client, address, inFlight }] of this.#connections)
      if (id !== leader && inFlight > 0) client.moveTo(address);
  }

  /** The member's name, as clients know it. */
  nameOf(id: MemberId): string | undefined {
    return this.#peers.get(id)?.name;
  }

  clientFor(to: MemberId, deadlineMs: number): LeaderRpcs {
    const callPeer = <Request, Response>(
      method: UnaryMethod<Request, Response>,
      message: Message<NoInfer<Request>>,
    ) => this.#call(to, method, message, deadlineMs);
    const leaseIdMessage = (id: LeaseId) => ({
      head: null,
      payload: new ByteWriter(10).bigUint(id).finish(),
    });
    return {
      enqueue: async (entry) =>
        decodeAppliedEntry(await callPeer(peerMethods.propose, { head: null, payload: entry })),
      leaseKeepAlive: async (id) => (await callPeer(peerMethods.leaseKeepAlive, leaseIdMessage(id))).head,
      leaseTimeToLive: async (id) => (await callPeer(peerMethods.leaseTimeToLive, leaseIdMessage(id))).head,
      changeMembership: async (changes, context) => {
        const head = { changes };
        return decodeAppliedEntry(await callPeer(peerMethods.changeMembership, { head, payload: context }));
      },
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#connections.values()].map(({ client }) => client.close()));
    this.#connections.clear();
    this.#peers = new Map();
  }

  async #call<Request, Response>(
    to: MemberId,
    method: UnaryMethod<Request, Response>,
    message: Message<Request>,
    deadlineMs: number,
  ): Promise<Message<Response>> {
    const connection = this.#dial(to);
    // Do not wait for a connection: another member may lead by the time it is ready.
    if (connection?.client.connected !== true) throw storeError('noLeader');
    connection.inFlight += 1;
    try {
      return await connection.client.request(method, message, { deadlineMs });
    } catch (error) {
      if (error instanceof WireError) throw fromWireError(error);
      throw error;
    } finally {
      connection.inFlight -= 1;
      this.#maybeClose(to, connection);
    }
  }

  /**
   * Closes a connection that is no longer needed, once its requests have completed. Closing earlier could
   * lose the response to the request that removed this peer.
   */
  #maybeClose(id: MemberId, connection: PeerConnection): void {
    if (this.#connections.get(id) !== connection && connection.inFlight === 0) void connection.client.close();
  }

  #dial(to: MemberId): PeerConnection | undefined {
    const peer = this.#peers.get(to);
    const existingConnection = this.#connections.get(to);
    if (peer === undefined || existingConnection !== undefined) return existingConnection;
    const { address, name } = peer;
    const client = dialWire(this.#context, { addresses: [address], tls: this.#tls, to: name });
    const connection = { address, client, inFlight: 0 };
    this.#connections.set(to, connection);
    return connection;
  }
}

/** No member returned the list of members. A later attempt may succeed. */
export class ClusterUnreachableError extends Error {
  override readonly name = 'ClusterUnreachableError';
}

/**
 * Asks running members for the cluster's id and members, one after the other.
 * Rejects with ClusterUnreachableError if none of them responds.
 */
export async function fetchCluster(
  context: WireContext,
  options: {
    readonly addresses: readonly Address[];
    readonly tls: TlsMaterial;
    readonly deadlineMs: number;
    readonly isLocal?: boolean;
  },
): Promise<ClusterView> {
  const failures: string[] = [];
  for (const address of options.addresses) {
    const to = `${address.host}:${address.port}`;
    const client = dialWire(context, { addresses: [address], tls: options.tls, to });
    try {
      const { isLocal = false, deadlineMs } = options;
      return await client.call(peerMethods.cluster, { isLocal }, { deadlineMs });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      failures.push(`${to}: ${error.message}`);
    } finally {
      await client.close();
    }
  }
  throw new ClusterUnreachableError(
    `no member of the existing cluster returned its member list (${failures.join('; ')})`,
  );
}

/* ------------------------------------------------------------ formats */

const placeholderHeader = { clusterId: '', memberId: '', raftTerm: 0 };

function encodeAppliedEntry(entry: AppliedEntry): Message<AppliedHead> {
  const { index, term, revision, txn } = entry;
  if (txn === undefined) return { head: [index, term, revision], payload: noBytes };
  const { succeeded, responses } = txn;
  const header = { ...placeholderHeader, revision };
  return {
    head: [index, term, revision],
    payload: encodeTxnResponse({ header, succeeded, responses }, entry),
  };
}

/** Leaves out the leader's fsync, because a member reports only its own. */
function decodeAppliedEntry({ head: [index, term, revision], payload }: Message<AppliedHead>): AppliedEntry {
  return { index, term, revision, txn: payload.byteLength === 0 ? undefined : decodeTxnResponse(payload) };
}

const changeTypes = ['addVoter', 'addLearner', 'promote', 'remove'] as const;

function readChanges(changes: unknown): readonly MembershipChange[] {
  const invalidError = new WireError('invalidArgument', 'expected a list of membership changes');
  if (!Array.isArray(changes)) throw invalidError;
  return changes.map((change: unknown) => {
    const type = changeTypes.find((changeType) => changeType === propertiesOf(change).type);
    const { id } = propertiesOf(change);
    if (type === undefined || typeof id !== 'string') throw invalidError;
    return { type, id };
  });
}
