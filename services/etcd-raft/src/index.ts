export * from './contract.js';
export * from './etcd-server.js';
export { type Backend, type BackendState, emptyState, type MetaMap } from './mvcc/backend.js';
export { MemoryBackend } from './mvcc/memory-backend.js';
export { readRecord, recordBytes, recordHeadBytes, type Version, writeRecord } from './mvcc/version.js';
export type { RaftObservation } from './server/replication/raft-node.js';
export type { AutoCompaction } from './server/requests/auto-compaction.js';
export { type EtcdRaftConfig, type ReplicatedState, startEtcdRaft } from './server/start.js';
export { createCheapPasswordHasher, type PasswordHasher } from './state/passwords.adapter.js';
