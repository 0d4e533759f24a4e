export { type Checkpoint, compareCheckpoints, varyingFields } from './compare.js';
export type * from './contract.js';
export { builtInIgnores, type IgnoreRule, parseIgnore } from './ignores.js';
export { keyOf, resourceOf, resourceOfKey, StableNames } from './names.js';
export { actionOf, isWrite, Recorder } from './recorder.js';
export { State } from './state.js';
