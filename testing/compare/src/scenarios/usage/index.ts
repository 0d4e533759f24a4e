import type { Scenario } from '../../contract.js';
import { chartScenarios } from './charts.js';
import { monitoringScenario } from './monitoring.js';
import { operatorScenarios } from './operators.js';
import { platformScenarios } from './platform.js';
import { rareScenarios } from './rare.js';
import { userScenarios } from './users.js';
import { webhookScenarios } from './webhooks.js';

/**
 * Scenarios that compare kubelab with Kubernetes in everyday tasks, each of which involves several parts of
 * the control plane.
 */
export const usageScenarios: readonly Scenario[] = [
  ...operatorScenarios,
  ...webhookScenarios,
  ...chartScenarios,
  ...userScenarios,
  ...platformScenarios,
  ...rareScenarios,
  monitoringScenario,
];
