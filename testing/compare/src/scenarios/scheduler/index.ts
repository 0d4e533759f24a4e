import type { Scenario } from '../../contract.js';
import { deviceScenarios } from './devices.js';
import { filterScenarios } from './filters.js';
import { preemptionScenarios } from './preemption.js';
import { scoreScenarios } from './scores.js';
import { volumeScenarios } from './volumes.js';

export const schedulerScenarios: readonly Scenario[] = [
  ...filterScenarios,
  ...scoreScenarios,
  ...preemptionScenarios,
  ...volumeScenarios,
  ...deviceScenarios,
];
