// The RPCs between etcd members other than Raft messages: requests that followers forward to the leader, and
// the member list.

import type { ClusterId, LeaseId, MemberId } from '@kubelab/store';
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
  type Message,
  noBytes,
  type WireClient,
  type WireContext,
  WireError,
  type WireService,
} from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { MembershipChange } from '../../contract.js';
import type { Member } from '../../etcd-server.js';
import { revealCommand } from './raft-contents.js';
import { membersGroup, type Peer } from './raft-transport.js';

/** The result of an applied log entry, which the leader returns to the member that proposed it. */
export interface AppliedEntry {
  readonly index: number;
  readonly revision: number;
  readonly txn?: { readonly succeeded: boolean; readonly responses: readonly OperationResponse[] };
}

export interface LeaseTtl {
  /** Seconds left; -1 if the lease does not exist. */
  readonly ttl: number;
  readonly grantedTtl: number;
}

export interface ClusterView {
  readonly clusterId: ClusterId;
  readonly members: readonly Pick<Member, 'id' | 'name' | 'peerUrls' | 'clientUrls'>[];
}

/** Requests that members send to the leader on behalf of their clients. All reject with StoreError. */
export interface LeaderRpcs {
  /** Proposes a log entry, and resolves when the leader has applied it. */
  enqueue(entry: Uint8Array): Promise<AppliedEntry>;
  leaseKeepAlive(id: LeaseId): Promise<LeaseTtl>;
  leaseTimeToLive(id: LeaseId): Promise<LeaseTtl>;
  changeMembership(changes: readonly MembershipChange[], context: Uint8Array): Promise<AppliedEntry>;
}

const peerMethods = {
  enqueue: 'peer.propose',
  leaseKeepAlive: 'peer.leaseKeepAlive',
  leaseTimeToLive: 'peer.leaseTimeToLive',
  changeMembership: 'peer.changeMembership',
  cluster: 'peer.cluster',
} as const;

/**
 * Serves the `LeaderRpcs` on the member's RPC port. `leader` rejects them while this member does not lead.
 * Any member returns the member list. A local list needs no leader, but may be out of date.
 */
export function peerService(
  leader: LeaderRpcs,
  getClusterView: (isLocal: boolean) => Promise<ClusterView>,
): WireService {
  const withWireErrors =
    (handle: (request: Message) => Promise<Message>) =>
    async (request: Message): Promise<Message> => {
      try {
        return await handle(request);
      } catch (error) {
        if (error instanceof StoreError) throw toWireError(error);
        if (error instanceof BytesError) throw new WireError('invalidArgument', error.message);
        throw error;
      }
    };
  return {
    authorize: (peer, methodName) => {
      if (peer.organizations.includes(membersGroup)) return;
      const text = `${methodName} is forbidden for ${peer.commonName}: it requires the group ${membersGroup}`;
      throw new WireError('permissionDenied', text);
    },
    unary: {
      [peerMethods.enqueue]: withWireErrors(async ({ payload }) =>
        encodeAppliedEntry(await leader.enqueue(payload)),
      ),
      [peerMethods.leaseKeepAlive]: withWireErrors(async ({ payload }) =>
        encodeLeaseTtl(await leader.leaseKeepAlive(new ByteReader(payload).bigUint())),
      ),
      [peerMethods.leaseTimeToLive]: withWireErrors(async ({ payload }) =>
        encodeLeaseTtl(await leader.leaseTimeToLive(new ByteReader(payload).bigUint())),
      ),
      [peerMethods.changeMembership]: withWireErrors(async ({ head, payload }) =>
        encodeAppliedEntry(await leader.changeMembership(readChanges(head), payload)),
      ),
      [peerMethods.cluster]: withWireErrors(async ({ head }) => ({
        head: await getClusterView(propertiesOf(head).isLocal === true),
        payload: noBytes,
      })),
    },
  };
}

interface PeerConnection {
  readonly address: Address;
  readonly client: WireClient;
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

  /** The member's name, as clients know it. */
  nameOf(id: MemberId): string | undefined {
    return this.#peers.get(id)?.name;
  }

  clientFor(to: MemberId, deadlineMs: number): LeaderRpcs {
    const callPeer = (name: string, message: Message) => this.#call(to, name, message, deadlineMs);
    const leaseIdMessage = (id: LeaseId) => ({
      head: null,
      payload: new ByteWriter(10).bigUint(id).finish(),
    });
    return {
      enqueue: async (entry) =>
        decodeAppliedEntry(await callPeer(peerMethods.enqueue, { head: null, payload: entry })),
      leaseKeepAlive: async (id) =>
        decodeLeaseTtl(await callPeer(peerMethods.leaseKeepAlive, leaseIdMessage(id))),
      leaseTimeToLive: async (id) =>
        decodeLeaseTtl(await callPeer(peerMethods.leaseTimeToLive, leaseIdMessage(id))),
      changeMembership: async (changes, context) => {
        const head = changes.map(({ type, id }) => ({ type, id }));
        return decodeAppliedEntry(await callPeer(peerMethods.changeMembership, { head, payload: context }));
      },
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#connections.values()].map(({ client }) => client.close()));
    this.#connections.clear();
    this.#peers = new Map();
  }

  async #call(to: MemberId, name: string, message: Message, deadlineMs: number): Promise<Message> {
    const connection = this.#dial(to);
    // Do not wait for a connection: another member may lead by the time it is ready.
    if (connection?.client.connected !== true) throw storeError('noLeader');
    connection.inFlight += 1;
    try {
      return await connection.client.request(name, message, { deadlineMs });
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
    // The `decodeContent` option decodes a request for users who inspect cluster traffic.
    const client = dialWire(this.#context, {
      addresses: [address],
      tls: this.#tls,
      to: name,
      decodeContent: (methodName, { payload }) =>
        methodName === peerMethods.enqueue ? { body: revealCommand(payload) } : undefined,
    });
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
      const request = { head: options.isLocal ? { isLocal: true } : null, payload: noBytes };
      const { head } = await client.request(peerMethods.cluster, request, { deadlineMs: options.deadlineMs });
      if (isClusterView(head)) return head;
      failures.push(`${to}: not understood`);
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

function encodeAppliedEntry({ index, revision, txn }: AppliedEntry): Message {
  if (txn === undefined) return { head: [index, revision], payload: noBytes };
  const payload = encodeTxnResponse({ header: { ...placeholderHeader, revision }, ...txn });
  return { head: [index, revision], payload };
}

function decodeAppliedEntry({ head, payload }: Message): AppliedEntry {
  const [index, revision] = readNumberPair(head);
  if (payload.byteLength === 0) return { index, revision };
  const { succeeded, responses } = decodeTxnResponse(payload);
  return { index, revision, txn: { succeeded, responses } };
}

function encodeLeaseTtl({ ttl, grantedTtl }: LeaseTtl): Message {
  return { head: [ttl, grantedTtl], payload: noBytes };
}

function decodeLeaseTtl({ head }: Message): LeaseTtl {
  const [ttl, grantedTtl] = readNumberPair(head);
  return { ttl, grantedTtl };
}

function readNumberPair(head: unknown): [number, number] {
  if (Array.isArray(head)) {
    const [first, second]: unknown[] = head;
    if (typeof first === 'number' && typeof second === 'number') return [first, second];
  }
  throw storeError('corrupt', { detail: 'an etcd member sent an invalid member list' });
}

const changeTypes = ['addVoter', 'addLearner', 'promote', 'remove'] as const;

function readChanges(head: unknown): readonly MembershipChange[] {
  const invalidError = new WireError('invalidArgument', 'expected a list of membership changes');
  if (!Array.isArray(head)) throw invalidError;
  return head.map((change: unknown) => {
    const type = changeTypes.find((changeType) => changeType === propertiesOf(change).type);
    const { id } = propertiesOf(change);
    if (type === undefined || typeof id !== 'string') throw invalidError;
    return { type, id };
  });
}

function isClusterView(head: unknown): head is ClusterView {
  const { members } = propertiesOf(head);
  return (
    typeof propertiesOf(head).clusterId === 'string' &&
    Array.isArray(members) &&
    members.every(
      (member: unknown) =>
        typeof propertiesOf(member).id === 'string' &&
        typeof propertiesOf(member).name === 'string' &&
        Array.isArray(propertiesOf(member).peerUrls) &&
        Array.isArray(propertiesOf(member).clientUrls),
    )
  );
}
