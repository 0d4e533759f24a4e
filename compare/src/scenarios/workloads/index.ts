import type { Scenario } from '../../contract.js';

export const workloadsScenarios: readonly Scenario[] = [];
