export { type ClientDependencies, runClient, type Workload, workloadDefault } from './clients.js';
export { type Finding, type HistoryCheckResult, checkHistory } from './check-history.js';
export { type LeaseClientDependencies, runLeaseClient } from './lease-client.js';
export { Recorder } from './recorder.js';
export {
  type CompactorDependencies,
  runCompactor,
  runWatcher,
  type WatcherDependencies,
} from './watchers.js';
