// Exports the hollow kubelet, which simulates nodes without running processes. This file is separate from the
// kubelet's index.ts, so that test suites do not load the real runtimes.
export { parsePodRules } from './pod-rules.js';
export { podRulesConfigMap } from './rule-source.js';
export { type RunningHollowKubelet, startHollowKubelet } from './start.js';
