export * from './contract.js';
export { ConnectionCounter, type CountedOutcome } from './counter.js';
export * from './describe.js';
export { ConnectionJoiner, type ConnectionRecord } from './joiner.js';
export { type Observation, recordObservation } from './observation.js';
export { HopRecorder, type HopTrace, socketText } from './recorder.js';
