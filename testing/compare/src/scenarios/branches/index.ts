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
 * Comparison scenarios for rarely taken code paths in admission, built-in kinds and controllers. Most were
 * derived from the messages in Kubernetes' binaries.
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
