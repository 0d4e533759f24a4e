import type { Scenario } from '../../contract.js';

export const clusterScenarios: readonly Scenario[] = [];
