/** The format of scenarios, for programs that run them without the chaos engine. */
export { checkField, checkPods } from './evaluate.js';
export {
  errorAt,
  fieldOf,
  readChoice,
  readString,
  rejectUnknownFields,
  requireItems,
  requireString,
} from './fields.js';
export { readScenarioFile, type ScenarioFile } from './file.js';
export { failoverFields, parseRootMap, scenarioFields, stepKinds, stepsMax } from './parse.js';
export type { ConditionResult, Expectation, ObjectName, Step } from './scenario.js';
export { toKubeObject, toPlainValue } from './values.js';
