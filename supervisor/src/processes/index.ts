export { unblockRanges } from './blocked-ranges.js';
export { ManagedProcess } from './managed-process.js';
export {
  allocatorOverrides,
  allocatorSettings,
  environmentOf,
  memoryFlags,
  supervisorFlags,
} from './process-settings.js';
export { backoffResetMs, recordExit, recordRestart, restartDelayMs } from './restarts.js';
export { type RunningCluster, startSupervisor } from './supervisor.js';
