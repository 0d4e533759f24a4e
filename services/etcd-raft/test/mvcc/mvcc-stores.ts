// Fixtures for the MVCC tests: stores on each backend (memory and LMDB), and request builders.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Key, LeaseId, Operation, ResponseHeader, TxnRequest } from '@kubelab/store';
import type { Backend } from '../../src/mvcc/backend.js';
import { LmdbBackend } from '../../src/mvcc/lmdb-backend.adapter.js';
import { MemoryBackend } from '../../src/mvcc/memory-backend.js';
import { MvccStore } from '../../src/mvcc/mvcc-store.js';
import type { Leases } from '../../src/mvcc/transaction.js';

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));
export const text = (data: Uint8Array): string => Buffer.from(data).toString('latin1');
/** In etcd, the range from a zero byte to a zero byte means all keys. */
export const allKeys = { key: bytes('\0'), rangeEnd: bytes('\0') };

export const timers = {
  setImmediate(callback: () => void) {
    const immediate = setImmediate(callback);
    return { cancel: () => clearImmediate(immediate) };
  },
};

export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export const header = (revision: number): ResponseHeader => ({
  clusterId: '1'.padStart(16, '0'),
  memberId: '2'.padStart(16, '0'),
  raftTerm: 1,
  revision,
});

/** A fake lessor in which leases 1 to 9 exist. Records the lease of each attached key. */
export class TestLeases implements Leases {
  readonly leaseByKey = new Map<string, LeaseId>();

  exists(id: LeaseId): boolean {
    return id >= 1n && id <= 9n;
  }

  attach(key: Key, id: LeaseId): void {
    this.leaseByKey.set(text(key), id);
  }

  detach(key: Key, id: LeaseId): void {
    if (this.leaseByKey.get(text(key)) !== id) throw new Error(`${text(key)} is not attached to lease ${id}`);
    this.leaseByKey.delete(text(key));
  }
}

export interface TestStore {
  readonly store: MvccStore;
  readonly leases: TestLeases;
  /** Closes the store and opens it again from its files. A store in memory is then empty. */
  reopen(): Promise<TestStore>;
  /** Closes the store and removes its files. */
  dispose(): Promise<void>;
}

export interface BackendKind {
  readonly name: string;
  readonly isDurable: boolean;
  open(): TestStore;
}

function openStore(backend: Backend, openAgain: () => TestStore, removeFiles: () => void): TestStore {
  const leases = new TestLeases();
  const store = new MvccStore({ backend, leases, timers, header });
  store.attachLeases();
  return {
    store,
    leases,
    reopen: async () => {
      await store.close('reopened');
      return openAgain();
    },
    dispose: async () => {
      await store.close('ended');
      removeFiles();
    },
  };
}

const memoryKind: BackendKind = {
  name: 'memory',
  isDurable: false,
  open: () => openStore(new MemoryBackend(), memoryKind.open, () => undefined),
};

export function openLmdb(directory: string, removeFiles: () => void, writeIntervalMs = 1): TestStore {
  // Disable the cache, so that values are read from the file.
  const backend = new LmdbBackend({
    path: join(directory, 'state.mdb'),
    writeIntervalMs,
    cacheBytesMax: 0,
  });
  return openStore(backend, () => openLmdb(directory, removeFiles), removeFiles);
}

const lmdbKind: BackendKind = {
  name: 'lmdb',
  isDurable: true,
  open: () => {
    const directory = mkdtempSync(join(tmpdir(), 'mvcc-'));
    return openLmdb(directory, () => rmSync(directory, { recursive: true }));
  },
};

export const backendKinds: readonly BackendKind[] = [memoryKind, lmdbKind];

export function txnRequest(...success: readonly Operation[]): TxnRequest {
  return { compare: [], success, failure: [] };
}

export function put(key: string, value: string, lease = 0n): Operation {
  return { type: 'put', key: bytes(key), value: bytes(value), lease };
}

export function deleteOperation(key: string, rangeEnd?: string): Operation {
  const range = { type: 'deleteRange', key: bytes(key) } as const;
  return rangeEnd === undefined ? range : { ...range, rangeEnd: bytes(rangeEnd) };
}
