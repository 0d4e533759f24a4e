export { defaultConfiguration } from './config/configuration.js';
export { registry as plugins } from './plugins/registry.js';
export type { DecisionRecord } from './record/decision-record.js';
export type { DecisionsAnswer } from './record/why-service.js';
export { Scheduler } from './scheduler.js';
export { type SchedulerConfig, startScheduler } from './start.js';
