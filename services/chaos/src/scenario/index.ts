/** The format of scenarios, for programs that run them without the chaos engine. */
export { fieldMeets, podsMeet } from './evaluate.js';
export { choice, errorAt, fieldOf, itemsOf, onlyFields, requiredText, textOf } from './fields.js';
export { readScenarioFile, type ScenarioFile } from './file.js';
export { failoverFields, scenarioFields, stepKinds, stepsMax, topOf } from './parse.js';
export type { Expectation, ObjectName, Seen, Step } from './scenario.js';
export { objectOf, plainValue } from './values.js';
