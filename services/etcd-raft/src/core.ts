/**
 * Exports the Raft algorithm without disk or network code, for programs such as the simulator's exhaustive
 * state search.
 */
export { RaftLog } from './raft/log.js';
export { Raft } from './raft/raft.js';
export type { Entry, HardState, RaftMessage, Ready } from './raft/types.js';
