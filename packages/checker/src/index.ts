export { counterexampleSignature } from './checker/counterexample-signature.js';
export * from './checker/index.js';
export * from './workload/index.js';
