import type { Scenario } from '../../contract.js';

export const apiScenarios: readonly Scenario[] = [];
