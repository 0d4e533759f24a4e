import type { Caller, EtcdServer } from '@kubelab/etcd-raft';
import {
  type Store,
  StoreError,
  type StoreWatch,
  storeError,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/store';

const internalCaller: Caller = {
  identity: undefined,
  token: undefined,
  trace: undefined,
  signal: new AbortController().signal,
};
const allKeys = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

/**
 * Gives the dashboard the latest state that any simulated etcd member has applied, without sending simulated
 * messages. The mirror always watches every member, so that reading does not affect the simulation.
 */
export class StoreMirror {
  readonly #listeners = new Set<(response: WatchResponse) => void>();
  #revision = 1;
  /** A member that has reached `#revision`. Its memory can still be read after it was killed. */
  #latestMember: EtcdServer | undefined;

  watchMember(server: EtcdServer): void {
    server.watch({ ...allKeys, startRevision: this.#revision + 1 }, internalCaller, {
      deliver: ({ header, events }) => {
        if (header.revision >= this.#revision) this.#latestMember = server;
        if (header.revision <= this.#revision) return true;
        const newEvents = events.filter(({ kv }) => kv.modRevision > this.#revision);
        this.#revision = header.revision;
        for (const listener of this.#listeners) listener({ header, events: newEvents });
        return true;
      },
      writable: async () => undefined,
      onCanceled: ({ compactRevision }) => {
        if (compactRevision > 0) this.watchMember(server);
      },
    });
  }

  /** Returns a store that refuses writes. Its watches report all keys, and cannot begin in the past. */
  createReadOnlyStore(): Store {
    const rejectAsReadOnly = () => Promise.reject(new StoreError('unavailable', 'this store is read-only'));
    return {
      range: async (request) =>
        this.#requireMember().range({ ...request, serializable: true }, internalCaller),
      status: async () => this.#requireMember().status(internalCaller),
      watch: (request) => this.#watch(request),
      txn: rejectAsReadOnly,
      compact: rejectAsReadOnly,
      leaseGrant: rejectAsReadOnly,
      leaseRevoke: rejectAsReadOnly,
      leaseKeepAlive: rejectAsReadOnly,
      leaseTimeToLive: rejectAsReadOnly,
      leaseLeases: rejectAsReadOnly,
      close: async () => undefined,
    };
  }

  #requireMember(): EtcdServer {
    if (this.#latestMember === undefined) throw storeError('noLeader');
    return this.#latestMember;
  }

  #watch({ startRevision = this.#revision + 1 }: WatchRequest): StoreWatch {
    const compactRevision = this.#revision + 1;
    const listeners = this.#listeners;
    const queuedResponses: WatchResponse[] = [];
    let wakeIterator = () => {};
    const listener = (response: WatchResponse) => {
      queuedResponses.push(response);
      wakeIterator();
    };
    listeners.add(listener);
    return {
      // Every revision is reported anyway.
      requestProgress: () => undefined,
      close: () => {
        listeners.delete(listener);
        wakeIterator();
      },
      async *[Symbol.asyncIterator]() {
        if (startRevision < compactRevision) throw storeError('compacted', { compactRevision });
        while (listeners.has(listener)) {
          if (queuedResponses.length === 0)
            await new Promise<void>((resolve) => {
              wakeIterator = resolve;
            });
          yield* queuedResponses.splice(0);
        }
      },
    };
  }
}
