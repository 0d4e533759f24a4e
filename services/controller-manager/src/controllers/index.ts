import type { Controller } from '../controller.js';
import { bootstrapSigner, tokenCleaner } from './auth/bootstrap-tokens.js';
import {
  certificateApprover,
  certificateCleaner,
  certificateSigner,
  podCertificateCleaner,
} from './auth/certificates.js';
import { clusterRoleAggregationController } from './auth/clusterrole-aggregation.js';
import { serviceAccountTokenController } from './auth/service-account-tokens.js';
import { trustBundlePublisher } from './auth/trust-bundle.js';
import { deviceTaintController } from './devices/device-taints.js';
import { resourceClaimController } from './devices/resource-claims.js';
import { garbageCollector } from './garbage-collector.js';
import { cronJobController } from './jobs/cronjob.js';
import { jobController } from './jobs/job.js';
import { ttlAfterFinishedController } from './jobs/ttl-after-finished.js';
import { storageVersionMigrator } from './migration/migrator.js';
import { namespaceController } from './namespaces/namespace.js';
import { rootCaPublisher, serviceAccountController } from './namespaces/namespace-defaults.js';
import { nodeIpamController } from './nodes/node-ipam.js';
import { nodeLifecycleController } from './nodes/node-lifecycle.js';
import { nodeTtlController } from './nodes/node-ttl.js';
import { podGarbageCollector } from './nodes/pod-garbage-collector.js';
import { taintEvictionController } from './nodes/taint-eviction.js';
import { resourceQuotaController } from './resource-quota.js';
import { autoscalerController } from './scaling/autoscaler.js';
import { disruptionController } from './scaling/disruption.js';
import { endpointsController } from './services/endpoints.js';
import { endpointSliceController } from './services/endpointslice.js';
import { endpointSliceMirroringController } from './services/mirroring.js';
import { serviceCidrController } from './services/service-cidr.js';
import { attachDetachController } from './volumes/attach-detach.js';
import { ephemeralVolumeController } from './volumes/ephemeral-volume.js';
import {
  attributesClassProtection,
  claimProtection,
  volumeProtection,
} from './volumes/storage-protection.js';
import { unusedClaimController } from './volumes/unused-claims.js';
import { volumeBinderController } from './volumes/volume-binder.js';
import { volumeExpander } from './volumes/volume-expander.js';
import { daemonSetController } from './workloads/daemonset.js';
import { deploymentController } from './workloads/deployment.js';
import { replicaSetController, replicationController } from './workloads/replicaset.js';
import { statefulSetController } from './workloads/statefulset.js';

/** All controllers that the controller-manager runs, grouped by topic. */
export const controllers: readonly Controller[] = [
  deploymentController,
  replicaSetController,
  replicationController,
  statefulSetController,
  daemonSetController,
  jobController,
  cronJobController,
  ttlAfterFinishedController,
  autoscalerController,
  disruptionController,
  endpointsController,
  endpointSliceController,
  endpointSliceMirroringController,
  serviceCidrController,
  volumeBinderController,
  attachDetachController,
  claimProtection,
  volumeProtection,
  attributesClassProtection,
  volumeExpander,
  unusedClaimController,
  ephemeralVolumeController,
  resourceClaimController,
  deviceTaintController,
  nodeIpamController,
  nodeLifecycleController,
  taintEvictionController,
  nodeTtlController,
  namespaceController,
  garbageCollector,
  podGarbageCollector,
  serviceAccountController,
  rootCaPublisher,
  trustBundlePublisher,
  certificateApprover,
  certificateSigner,
  certificateCleaner,
  podCertificateCleaner,
  resourceQuotaController,
  clusterRoleAggregationController,
  serviceAccountTokenController,
  bootstrapSigner,
  tokenCleaner,
  storageVersionMigrator,
];
