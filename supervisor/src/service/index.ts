export { createLockHandler, lockMethod } from './command-lock.js';
export { createReconfigureHandlers } from './reconfigure-methods.js';
export {
  type RestoreAction,
  restoreMethod,
  restoreVersionMethod,
  withoutPendingJoins,
} from './restore-methods.js';
export { createControlHandler } from './service.js';
