import type { KindInfo } from '@kubelab/api';
import { apiServiceStrategy } from './aggregation/api-service-strategy.js';
import { definitionStrategy } from './crd/definition-strategy.js';
import { certificateStrategy } from './registry/strategies/certificate.js';
import { daemonSetStrategy } from './registry/strategies/daemon-set.js';
import { jobStrategy } from './registry/strategies/job.js';
import { namespaceStrategy } from './registry/strategies/namespace.js';
import { nodeStrategy } from './registry/strategies/node.js';
import { podStrategy } from './registry/strategies/pod.js';
import type { ServiceAllocator } from './registry/strategies/service.js';
import { volumeStrategy } from './registry/strategies/volume.js';
import type { Strategy } from './registry/strategy.js';

const plain: Strategy = {};

/** Returns the strategy of a kind. */
export function strategies(parts: { readonly services: ServiceAllocator }): (kind: KindInfo) => Strategy {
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
    '/Service': {
      prepareCreate: (object) => parts.services.prepareCreate(object),
      prepareUpdate: (object, old, subresource) => parts.services.prepareUpdate(object, old, subresource),
      companions: (before, after) => parts.services.companions(before, after),
    },
  };
  return (kind) => table[`${kind.group}/${kind.kind}`] ?? plain;
}
