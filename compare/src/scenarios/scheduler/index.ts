import type { Scenario } from '../../contract.js';

export const schedulerScenarios: readonly Scenario[] = [];
