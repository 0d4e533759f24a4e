export { releaseRanges } from './closed-ranges.js';
export { ManagedProcess } from './managed-process.js';
export {
  allocatorSettings,
  environmentOf,
  memoryFlags,
  ownAllocatorSettings,
  supervisorFlags,
} from './process-settings.js';
export { recordExit, recordRestart, restartDelayMs, steadyMs } from './restarts.js';
export { type RunningCluster, startSupervisor } from './supervisor.js';
