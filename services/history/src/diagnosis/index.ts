export type { Finding, ObjectChange, Traffic } from './contract.js';
export { diagnose, diagnosedKinds, lastChange, type Target } from './diagnose.js';
export { readyCount } from './endpoints.js';
export { gatherEvidence, type Past } from './evidence.js';
export { actionText, argumentsOf, fieldTexts, nameOf, remedyOf } from './words.js';
