/** The format of scenarios, for programs that run them without the chaos engine. */
export { fieldMeets, podsMeet } from './evaluate.js';
export { readScenarioFile } from './file.js';
export type { Expectation, ObjectName, Seen, Step } from './scenario.js';
