import type { ConformanceCheck } from '../contract.js';
import { aggregationChecks } from './api-aggregation.js';
import { customResourceChecks, fieldValidationChecks } from './api-custom-resources.js';
import { garbageCollectionChecks, namespaceChecks } from './api-deletion.js';
import { discoveryChecks } from './api-discovery.js';
import { openApiChecks } from './api-openapi.js';
import { policyChecks } from './api-policies.js';
import { quotaChecks } from './api-quotas.js';
import { watchChecks } from './api-watches.js';
import { webhookChecks } from './api-webhooks.js';
import { daemonSetChecks, deploymentChecks, replicaChecks } from './apps-controllers.js';
import { cronJobChecks, jobChecks } from './apps-jobs.js';
import { statefulAppChecks } from './apps-stateful.js';
import { authChecks } from './auth.js';
import { cliChecks } from './cli.js';
import { collectionChecks } from './collections.js';
import { networkChecks } from './network.js';
import { trafficChecks } from './network-traffic.js';
import { containerChecks } from './node-containers.js';
import { podChecks } from './node-pods.js';
import { securityChecks } from './node-security.js';
import { schedulingChecks } from './scheduling.js';
import { storageObjectChecks } from './storage-objects.js';
import { volumeChecks } from './storage-volumes.js';

const unsortedChecks: readonly ConformanceCheck[] = [
  ...collectionChecks,
  ...discoveryChecks,
  ...aggregationChecks,
  ...watchChecks,
  ...customResourceChecks,
  ...fieldValidationChecks,
  ...openApiChecks,
  ...garbageCollectionChecks,
  ...namespaceChecks,
  ...quotaChecks,
  ...policyChecks,
  ...webhookChecks,
  ...replicaChecks,
  ...deploymentChecks,
  ...daemonSetChecks,
  ...statefulAppChecks,
  ...jobChecks,
  ...cronJobChecks,
  ...authChecks,
  ...cliChecks,
  ...schedulingChecks,
  ...networkChecks,
  ...trafficChecks,
  ...containerChecks,
  ...podChecks,
  ...securityChecks,
  ...storageObjectChecks,
  ...volumeChecks,
];

/** All conformance checks, sorted by area, in the same order as in docs/design/conformance.md. */
export const allChecks: readonly ConformanceCheck[] = [...new Set(unsortedChecks.map(({ area }) => area))]
  .sort()
  .flatMap((area) => unsortedChecks.filter((check) => check.area === area));
