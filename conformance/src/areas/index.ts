import type { Behaviour } from '../contract.js';
import { aggregationChecks } from './api-aggregation.js';
import { customResourceChecks, strictness } from './api-custom-resources.js';
import { garbageCollectionChecks, namespaceChecks } from './api-deletion.js';
import { discoveryChecks } from './api-discovery.js';
import { openApiChecks } from './api-openapi.js';
import { policyChecks } from './api-policies.js';
import { quotaChecks } from './api-quotas.js';
import { watches } from './api-watches.js';
import { webhooks } from './api-webhooks.js';
import { daemonSetChecks, deploymentChecks, replicaChecks } from './apps-controllers.js';
import { cronJobChecks, jobChecks } from './apps-jobs.js';
import { statefulAppChecks } from './apps-stateful.js';
import { authChecks } from './auth.js';
import { cliChecks } from './cli.js';
import { collectionChecks } from './collections.js';
import { networkChecks } from './network.js';
import { traffic } from './network-traffic.js';
import { containers } from './node-containers.js';
import { pods } from './node-pods.js';
import { security } from './node-security.js';
import { scheduling } from './scheduling.js';
import { storageObjects } from './storage-objects.js';
import { volumes } from './storage-volumes.js';

const unsortedChecks: readonly Behaviour[] = [
  ...collectionChecks,
  ...discoveryChecks,
  ...aggregationChecks,
  ...watches,
  ...customResourceChecks,
  ...strictness,
  ...openApiChecks,
  ...garbageCollectionChecks,
  ...namespaceChecks,
  ...quotaChecks,
  ...policyChecks,
  ...webhooks,
  ...replicaChecks,
  ...deploymentChecks,
  ...daemonSetChecks,
  ...statefulAppChecks,
  ...jobChecks,
  ...cronJobChecks,
  ...authChecks,
  ...cliChecks,
  ...scheduling,
  ...networkChecks,
  ...traffic,
  ...containers,
  ...pods,
  ...security,
  ...storageObjects,
  ...volumes,
];

/** All conformance checks, sorted by area, in the same order as in docs/design/conformance.md. */
export const behaviours: readonly Behaviour[] = [...new Set(unsortedChecks.map(({ area }) => area))]
  .sort()
  .flatMap((area) => unsortedChecks.filter((behaviour) => behaviour.area === area));
