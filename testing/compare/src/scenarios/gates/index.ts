import type { Scenario } from '../../contract.js';
import { gatedApiScenarios } from './api.js';
import { gatedControllerScenarios } from './controllers.js';

/**
 * The scenarios that `npm run compare -- --gates` runs against Kubernetes 1.34 with feature gates enabled.
 * They avoid behaviour that later Kubernetes versions have changed.
 */
export const gateScenarios: readonly Scenario[] = [...gatedApiScenarios, ...gatedControllerScenarios];
