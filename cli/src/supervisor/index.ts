export {
  type ClusterStatus,
  type ComponentStatus,
  type ControlAction,
  supervisorMethods,
} from './contract.js';
export type { ProcessState } from './managed-process.js';
export { recordExit, recordRestart, restartDelayMs, steadyMs } from './restarts.js';
export { controlHandler } from './service.js';
