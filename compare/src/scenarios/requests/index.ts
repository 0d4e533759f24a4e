import type { Scenario } from '../../contract.js';

export const requestsScenarios: readonly Scenario[] = [];
