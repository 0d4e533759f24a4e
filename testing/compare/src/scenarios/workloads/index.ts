import type { Scenario } from '../../contract.js';
import { autoscalerScenarios } from './autoscalers.js';
import { budgetScenarios } from './budgets.js';
import { cronJobScenarios } from './cron-jobs.js';
import { daemonSetScenarios } from './daemon-sets.js';
import { deploymentScenarios } from './deployments.js';
import { garbageCollectionScenarios } from './garbage-collection.js';
import { jobScenarios } from './jobs.js';
import { replicaSetScenarios } from './replica-sets.js';
import { statefulSetScenarios } from './stateful-sets.js';

export const workloadsScenarios: readonly Scenario[] = [
  ...deploymentScenarios,
  ...replicaSetScenarios,
  ...statefulSetScenarios,
  ...daemonSetScenarios,
  ...jobScenarios,
  ...cronJobScenarios,
  ...budgetScenarios,
  ...autoscalerScenarios,
  ...garbageCollectionScenarios,
];
