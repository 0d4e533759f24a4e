// The code of the commands that work in a browser tab.
export { status } from '../commands/cluster/status.js';
export { chaosHeal, chaosInject, chaosList } from '../commands/faults/chaos.js';
export { chaosReport } from '../commands/faults/chaos-report.js';
export { control } from '../commands/faults/control.js';
export { listLabs, runScenario } from '../commands/faults/scenario.js';
export { verdict } from '../commands/faults/verdict.js';
export { which } from '../commands/faults/which.js';
export { historyStatus } from '../commands/observe/history-status.js';
export { metrics } from '../commands/observe/metrics.js';
export { answerWhy } from '../commands/why/why-question.js';
export { checkExercise, endExercise, listExercises, showHint, showSolution } from '../exercise/exercise.js';
export { openExercise } from '../exercise/start.js';
export { incidents } from '../incidents/incidents.js';
export { logs } from '../logs/logs.js';
