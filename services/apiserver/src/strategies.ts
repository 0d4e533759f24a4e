import { type KindInfo, namespaceKind } from '@kubelab/api';
import { apiServiceStrategy } from './aggregation/api-service-strategy.js';
import { definitionStrategy } from './crd/definition-strategy.js';
import { certificateStrategy } from './registry/strategies/certificate.js';
import { claimStrategy } from './registry/strategies/claim.js';
import { daemonSetStrategy } from './registry/strategies/daemon-set.js';
import {
  claimTemplateStrategy,
  deviceClassStrategy,
  resourceClaimStrategy,
} from './registry/strategies/devices.js';
import {
  autoscalerStrategy,
  csiDriverStrategy,
  limitRangeStrategy,
  serviceAccountStrategy,
  storageClassStrategy,
} from './registry/strategies/fields.js';
import { jobStrategy } from './registry/strategies/job.js';
import { namespaceStrategy } from './registry/strategies/namespace.js';
import { nodeStrategy } from './registry/strategies/node.js';
import { podStrategy } from './registry/strategies/pod.js';
import type { ServiceAllocator } from './registry/strategies/service.js';
import { defaultIpModes } from './registry/strategies/service-type.js';
import { volumeStrategy } from './registry/strategies/volume.js';
import type { Strategy } from './registry/strategy.js';
import type { Storage } from './storage/storage.js';

const plain: Strategy = {};

/** Returns the strategy of a kind. */
export function strategies(parts: {
  readonly services: ServiceAllocator;
  readonly storage: Storage;
}): (kind: KindInfo) => Strategy {
  const findNamespace = (name: string) => parts.storage.read(namespaceKind, '', name);
  const table: Readonly<Record<string, Strategy>> = {
    '/Pod': podStrategy,
    '/Namespace': namespaceStrategy,
    '/Node': nodeStrategy,
    '/PersistentVolume': volumeStrategy,
    '/ReplicationController': { defaultPropagation: 'Orphan' },
    'apiregistration.k8s.io/APIService': apiServiceStrategy,
    'apps/DaemonSet': daemonSetStrategy,
    'batch/Job': jobStrategy,
    'certificates.k8s.io/CertificateSigningRequest': certificateStrategy,
    'apiextensions.k8s.io/CustomResourceDefinition': definitionStrategy,
    '/LimitRange': limitRangeStrategy,
    '/PersistentVolumeClaim': claimStrategy,
    '/ServiceAccount': serviceAccountStrategy,
    'autoscaling/HorizontalPodAutoscaler': autoscalerStrategy,
    'resource.k8s.io/DeviceClass': deviceClassStrategy,
    'resource.k8s.io/ResourceClaim': resourceClaimStrategy(findNamespace),
    'resource.k8s.io/ResourceClaimTemplate': claimTemplateStrategy(findNamespace),
    'storage.k8s.io/CSIDriver': csiDriverStrategy,
    'storage.k8s.io/StorageClass': storageClassStrategy,
    '/Service': {
      defaultStatus: defaultIpModes,
      prepareCreate: (object) => parts.services.prepareCreate(object),
      prepareUpdate: (object, old, subresource) => parts.services.prepareUpdate(object, old, subresource),
      companions: (before, after, scope) => parts.services.companions(before, after, scope),
    },
  };
  return (kind) => table[`${kind.group}/${kind.kind}`] ?? plain;
}
