import type { Scenario } from '../contract.js';
import { apiScenarios } from './api/index.js';
import { branchScenarios } from './branches/index.js';
import { clusterScenarios } from './cluster/index.js';
import { registryScenarios } from './registry/index.js';
import { requestsScenarios } from './requests/index.js';
import { schedulerScenarios } from './scheduler/index.js';
import { usageScenarios } from './usage/index.js';
import { workloadsScenarios } from './workloads/index.js';

/** All scenarios that compare kubelab with Kubernetes, by area. `npm run compare -- AREA` runs one area. */
export const scenariosByArea: Readonly<Record<string, readonly Scenario[]>> = {
  api: apiScenarios,
  workloads: workloadsScenarios,
  cluster: clusterScenarios,
  branches: branchScenarios,
  scheduler: schedulerScenarios,
  usage: usageScenarios,
  registry: registryScenarios,
  requests: requestsScenarios,
};
