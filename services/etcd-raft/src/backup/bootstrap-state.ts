import type { ClusterId, MemberId } from '@kubelab/store';
import { dialWire, noBytes, type WireContext, WireError, type WireService } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { membersGroup } from '../server/peers/raft-transport.js';

/*
 * A member without a log cannot tell whether it is new or has lost its disk. In the second case it has
 * forgotten its votes and the entries that it acknowledged, so it must not run under its id again. This RPC
 * asks the other members whether the member has run before (etcd: "member has already been bootstrapped").
 */
const bootstrapMethod = 'peer.founding';
const requestDeadlineMs = 1_000;
const retryMs = 20;

/** The queried member's view of the etcd cluster. Null if that member has no log. */
export type BootstrapState = {
  /** Empty if a store exists, but the member cannot read it. */
  readonly clusterId: ClusterId;
  /** The members that have registered themselves in the store. */
  readonly started: readonly MemberId[];
} | null;

/** Responds from the member's own state, so it needs no quorum. */
export function createBootstrapService(getState: () => BootstrapState): WireService {
  return {
    authorize: ({ organizations, commonName }) => {
      if (organizations.includes(membersGroup)) return;
      throw new WireError(
        'permissionDenied',
        `${bootstrapMethod} is forbidden for ${commonName}: it requires the group ${membersGroup}`,
      );
    },
    unary: { [bootstrapMethod]: () => ({ head: getState(), payload: noBytes }) },
  };
}

export interface BootstrapRequest {
  readonly to: string;
  readonly address: Address;
  readonly tls: TlsMaterial;
  /** Retries until the member responds or this signal aborts. If absent, there is one attempt. */
  readonly retryUntil?: AbortSignal | undefined;
}

/** Returns a member's response, or undefined if there is none. */
export async function queryBootstrapState(
  context: WireContext,
  { to, address, tls, retryUntil }: BootstrapRequest,
): Promise<BootstrapState | undefined> {
  const abortOnRefusal = new AbortController();
  const client = dialWire(context, {
    addresses: [address],
    tls,
    to,
    onRefused: () => abortOnRefusal.abort(),
  });
  const options = { deadlineMs: requestDeadlineMs, signal: retryUntil ?? abortOnRefusal.signal };
  try {
    for (;;) {
      try {
        const { head } = await client.request(bootstrapMethod, { head: null, payload: noBytes }, options);
        const { clusterId, started } = propertiesOf(head);
        return head === null ? null : { clusterId: String(clusterId), started: [started].flat().map(String) };
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        if (retryUntil === undefined || retryUntil.aborted) return undefined;
      }
      await context.world.timers.sleep(retryMs);
    }
  } finally {
    await client.close();
  }
}
