import { type ResponseHeader, StoreError, storeError } from '@kubelab/store';
import type { Telemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { RaftNode } from '../../contract.js';
import type { Caller, ClusterIdentity } from '../../etcd-server.js';
import { type Command, encodeEntry, type Origin } from '../../state/entry.js';
import type { StoreState } from '../../state/state-machine.js';
import type { Tokens } from '../../state/tokens.js';
import type { AppliedEntry } from '../peers/peers.js';
import type { Forwarder } from './forwarder.js';

/**
 * The dependencies shared by an etcd member's request handlers (KV, lease, cluster, auth and maintenance).
 */
export interface ServerDependencies extends ClusterIdentity {
  readonly world: World;
  readonly telemetry: Telemetry;
  readonly name: string;
  readonly node: RaftNode;
  readonly state: StoreState;
  readonly forwarder: Forwarder;
  readonly tokens: Tokens;
  /** Returns a response header. `revision` defaults to the store's. */
  readonly header: (revision?: number) => ResponseHeader;
}

/**
 * An `Origin` records on whose behalf a log entry is proposed. This value marks entries that etcd itself
 * proposes.
 */
const internalOrigin: Origin = { trace: undefined, user: undefined, authRevision: 0, internal: true };

/**
 * Determines the user of a request if authentication is enabled: from the token if there is one, otherwise
 * from the client certificate. Throws `invalidAuthToken`.
 */
export function authenticateCaller({ state, tokens, world }: ServerDependencies, caller: Caller): Origin {
  const { auth } = state;
  const { trace, token } = caller;
  if (!auth.enabled) return { trace, user: undefined, authRevision: 0, internal: false };
  const authRevision = auth.revision;
  if (token === undefined || token === '')
    return { trace, user: caller.identity?.commonName, authRevision, internal: false };
  const user = tokens.verify(token, world.clock.nowMs());
  if (user === undefined) throw storeError('invalidAuthToken');
  return { trace, user, authRevision, internal: false };
}

/**
 * Resolves when everything that was committed before the call has been applied on this member, so that the
 * next read is linearizable.
 */
export function waitForReadIndex({ forwarder }: ServerDependencies): Promise<void> {
  return forwarder.readBarrier();
}

/**
 * The maximum number of times that `submitEntry` proposes an entry. It retries if the entry is rejected
 * because users or roles changed concurrently.
 */
const attemptsMax = 4;

/**
 * Proposes a Raft log entry on behalf of a client. If users or roles change before the entry is applied, all
 * members refuse it. It is then checked again under the new rules and forwarded again.
 */
export async function submitEntry(
  dependencies: ServerDependencies,
  caller: Caller,
  encode: (origin: Origin) => Uint8Array,
): Promise<AppliedEntry> {
  for (let attempt = 1; ; attempt += 1) {
    const origin = authenticateCaller(dependencies, caller);
    try {
      return await dependencies.forwarder.forward(encode(origin));
    } catch (error) {
      if (!isStaleAuthError(error, origin) || attempt >= attemptsMax) throw error;
      await waitForReadIndex(dependencies);
    }
  }
}

function isStaleAuthError(error: unknown, { user }: Origin): boolean {
  if (!(error instanceof StoreError)) return false;
  return error.code === 'authOldRevision' || (error.code === 'userEmpty' && user === undefined);
}

/** Writes an entry on behalf of the cluster itself. */
export function submitInternalCommand(
  dependencies: ServerDependencies,
  command: Command,
): Promise<AppliedEntry> {
  return dependencies.forwarder.forward(encodeEntry(command, internalOrigin));
}

export async function submitCommand(
  dependencies: ServerDependencies,
  command: Command,
  caller: Caller,
): Promise<ResponseHeader> {
  const { revision } = await submitEntry(dependencies, caller, (origin) => encodeEntry(command, origin));
  return dependencies.header(revision);
}

export function throwIfError(error: StoreError | undefined): void {
  if (error !== undefined) throw error;
}

export function valueOrThrow<T>(result: T | StoreError): T {
  if (result instanceof StoreError) throw result;
  return result;
}
