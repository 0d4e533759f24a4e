import type { Behaviour } from '../contract.js';
import { aggregation } from './api-aggregation.js';
import { customResources, strictness } from './api-custom-resources.js';
import { garbage, namespaces } from './api-deletion.js';
import { discovery } from './api-discovery.js';
import { openapi } from './api-openapi.js';
import { policies } from './api-policies.js';
import { quotas } from './api-quotas.js';
import { watches } from './api-watches.js';
import { webhooks } from './api-webhooks.js';
import { daemonSets, deployments, replicas } from './apps-controllers.js';
import { cronJobs, jobs } from './apps-jobs.js';
import { statefulAppChecks } from './apps-stateful.js';
import { auth } from './auth.js';
import { cli } from './cli.js';
import { collections } from './collections.js';
import { network } from './network.js';
import { traffic } from './network-traffic.js';
import { containers } from './node-containers.js';
import { pods } from './node-pods.js';
import { security } from './node-security.js';
import { scheduling } from './scheduling.js';
import { storageObjects } from './storage-objects.js';
import { volumes } from './storage-volumes.js';

const unsortedChecks: readonly Behaviour[] = [
  ...collections,
  ...discovery,
  ...aggregation,
  ...watches,
  ...customResources,
  ...strictness,
  ...openapi,
  ...garbage,
  ...namespaces,
  ...quotas,
  ...policies,
  ...webhooks,
  ...replicas,
  ...deployments,
  ...daemonSets,
  ...statefulAppChecks,
  ...jobs,
  ...cronJobs,
  ...auth,
  ...cli,
  ...scheduling,
  ...network,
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
