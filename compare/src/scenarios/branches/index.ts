import type { Scenario } from '../../contract.js';
import { brokenWebhookScenarios } from './broken-webhooks.js';
import { certificateScenarios } from './certificates.js';
import { controllerScenarios } from './controllers.js';
import { discoveryScenarios } from './discovery.js';
import { dynamicScenarios } from './dynamic.js';
import { pluginScenarios } from './plugins.js';
import { strategyScenarios } from './strategies.js';
import { valueScenarios } from './values.js';

/**
 * The rare branches of admission, built-in kinds and controllers. Most come from messages in Kubernetes'
 * programs.
 */
export const branchScenarios: readonly Scenario[] = [
  ...pluginScenarios,
  ...dynamicScenarios,
  ...brokenWebhookScenarios,
  ...strategyScenarios,
  ...certificateScenarios,
  ...controllerScenarios,
  ...discoveryScenarios,
  ...valueScenarios,
];
