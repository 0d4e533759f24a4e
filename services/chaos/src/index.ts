export { listExercises, readExerciseFile } from './exercise/catalogue.js';
export { readScenarioFile } from './scenario/file.js';
export { type ChaosConfig, startChaos } from './start.js';
