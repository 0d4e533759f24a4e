/** The format of scenarios, for programs that run them without the chaos engine. */
export { checkField, checkPods } from './evaluate.js';
export { readChoice, errorAt, fieldOf, requireItems, rejectUnknownFields, requireString, readString } from './fields.js';
export { readScenarioFile, type ScenarioFile } from './file.js';
export { failoverFields, parseRootMap, scenarioFields, stepKinds, stepsMax } from './parse.js';
export type { ConditionResult, Expectation, ObjectName, Step } from './scenario.js';
export { toKubeObject, toPlainValue } from './values.js';
