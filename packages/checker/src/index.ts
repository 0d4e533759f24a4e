export { counterexampleSignature } from './checker/counterexample-html.js';
export * from './checker/index.js';
export * from './workload/index.js';
