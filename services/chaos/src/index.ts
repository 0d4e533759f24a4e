export { listExercises, readExerciseFile } from './exercise/catalogue.js';
export { type RunInShell, repairsOf, verifyRepair } from './exercise/play.js';
export { readScenarioFile } from './scenario/file.js';
export { type ChaosConfig, startChaos } from './start.js';
