export { DamagedDocumentError, decodeDocument, encodeDocument, NewerFormatError } from './document.js';
export { findProgramIn } from './find-program.js';
export { encodeHeaderValue, isHeaderSafe, truncateCloseReason } from './header-value.js';
export { Heap } from './heap.js';
export { ignoreErrorCodes } from './helpers.js';
export { ObservedTime, setObservedTimeout } from './observed-time.js';
export { readText, readTextIfExists } from './read-text.js';
export { installContainerNameLookup } from './real/container-names.adapter.js';
export {
  type HttpHandlers,
  headersDeadline,
  parseRequestUrl,
  refuseUpgrade,
  rejectUnreadableRequests,
  serveHttpSafely,
} from './real/http-guard.adapter.js';
export { identityOf } from './real/identity.adapter.js';
export { createInProcessNetwork } from './real/in-process-network.js';
export { createRealWorld } from './real/index.js';
export { listen } from './real/listen.adapter.js';
export { writeToPipe } from './real/named-pipe.adapter.js';
export { SharedPort } from './real/network.adapter.js';
export { ignoreAcceptErrors, resetSocket } from './real/socket.adapter.js';
export { syncFileSystem } from './real/sync-file-system.adapter.js';
export { realClock, realTimers } from './real/time.adapter.js';
export type { DiskFaults } from './simulated/disk.js';
export type { InFlightMessage, WireFaults } from './simulated/network.js';
export { createSimulation, Simulation, type SimulationOptions } from './simulated/simulation.js';
export { sleepUnlessAborted } from './sleep.js';
export {
  findScriptUtility,
  parseTerminalReport,
  resizeCommand,
  terminalCommand,
} from './terminal-command.js';
export { timingsOf } from './timings.js';
export {
  lineAt,
  parseJsonText,
  parseUserFile,
  readPemFile,
  readUserBytes,
  readUserFile,
  UserFileError,
  withFileName,
} from './user-file.js';
export { waitForAbort } from './wait-for-abort.js';
export { setWallClockTimeout } from './wall-clock-timeout.js';
export * from './world.js';
