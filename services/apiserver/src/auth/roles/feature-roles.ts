import type { FeatureName } from '@kubelab/api';
import { type RoleTable, writeEventsRule } from './rules.js';

export const readTrustBundlesRule = 'read | certificates.k8s.io | clustertrustbundles';

/**
 * The rules that feature gates add to the default ClusterRoles. A role that appears only here exists only if
 * its feature is enabled. Each rule is `verbs | API groups | resources | names`, where `-` is the core group
 * (see rules.ts).
 */
export const featureRoles: readonly (readonly [FeatureName, RoleTable])[] = [
  ['ComponentFlagz', { 'system:monitoring': ['get | /flagz'] }],
  ['ComponentStatusz', { 'system:monitoring': ['get | /statusz'] }],
  [
    'ClusterTrustBundle',
    {
      'system:node': [readTrustBundlesRule],
      'system:cluster-trust-bundle-discovery': [readTrustBundlesRule],
      'system:controller:kube-apiserver-serving-clustertrustbundle-publisher': [
        'attest | certificates.k8s.io | signers | kubernetes.io/kube-apiserver-serving',
        'create delete list update watch | certificates.k8s.io | clustertrustbundles',
        writeEventsRule,
      ],
    },
  ],
  [
    'DRADeviceTaints',
    {
      'system:controller:device-taint-eviction-controller': [
        'delete read | - | pods',
        'patch update | - | pods/status',
        'read | resource.k8s.io | deviceclasses resourceclaims resourceslices',
        writeEventsRule,
      ],
    },
  ],
  [
    'DRADeviceTaintRules',
    {
      'system:kube-scheduler': ['read | resource.k8s.io | devicetaintrules'],
      'system:controller:device-taint-eviction-controller': [
        'read | resource.k8s.io | devicetaintrules',
        'patch update | resource.k8s.io | devicetaintrules/status',
      ],
    },
  ],
  ['DRAExtendedResource', { 'system:kube-scheduler': ['create delete | resource.k8s.io | resourceclaims'] }],
  [
    'PersistentVolumeClaimUnusedSinceTime',
    { 'system:controller:pvc-protection-controller': ['update | - | persistentvolumeclaims/status'] },
  ],
  [
    'PodCertificateRequest',
    {
      'system:node': ['create read | certificates.k8s.io | podcertificaterequests'],
      'system:controller:podcertificaterequestcleaner': [
        'delete read | certificates.k8s.io | podcertificaterequests',
      ],
    },
  ],
  [
    'StorageVersionMigrator',
    {
      'system:controller:storage-version-migrator-controller': [
        'list patch | * | *',
        'update | storagemigration.k8s.io | storageversionmigrations/status',
        'update | apiextensions.k8s.io | customresourcedefinitions/status',
      ],
    },
  ],
];
