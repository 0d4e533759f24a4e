/**
 * Exports for the tools in testing/compare/, which apply the failover test rules to a client log recorded on
 * another cluster.
 */

export { ClientLog } from '../client/log.js';
export { computeClientMetrics } from '../client/metrics.js';
export { judgeOperations, recoveredAfterMs } from './judge.js';
