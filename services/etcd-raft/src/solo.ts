// Exports the in-memory, single-member etcd store. This entry point is separate from index.ts, so that test
// suites do not load gRPC and LMDB, which only a real member needs.
export { openSoloStore } from './server/solo.js';
