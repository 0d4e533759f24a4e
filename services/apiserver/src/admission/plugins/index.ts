import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { mutatingPolicies } from '../dynamic/mutating-policies.js';
import { validatingPolicies } from '../dynamic/validating-policies.js';
import { mutatingWebhooks, validatingWebhooks } from '../dynamic/webhooks.js';
import {
  certificateApproval,
  certificateSigning,
  certificateSubjectRestriction,
  clusterTrustBundleAttest,
} from './certificates.js';
import { persistentVolumeClaimResize } from './claim-resize.js';
import { defaultIngressClass, defaultStorageClass } from './class-defaults.js';
import { defaultTolerationSeconds } from './default-tolerations.js';
import { definitionLifecycle } from './definition-lifecycle.js';
import { denyPrivileged } from './deny-privileged.js';
import { limitRanger } from './limit-ranger.js';
import { namespaceLifecycle } from './namespace-lifecycle.js';
import { nodeRestriction } from './node-restriction.js';
import { ownerReferencesPermissionEnforcement } from './owner-references.js';
import { podResizeValidator } from './pod-resize.js';
import { podSecurity } from './pod-security.js';
import { priority } from './priority.js';
import { resourceQuota } from './resource-quota.js';
import { roleEscalation } from './role-escalation.js';
import { runtimeClass } from './runtime-class.js';
import { serviceAccount } from './service-account.js';
import { storageObjectInUseProtection } from './storage-protection.js';
import { taintNodesByCondition } from './taint-nodes.js';
import { podTopologyLabels } from './topology-labels.js';
import { volumeDeletion } from './volume-deletion.js';

const offByDefault = ['DenyPrivileged', 'OwnerReferencesPermissionEnforcement'];

/** Returns the enabled admission plugins, in the order in which Kubernetes runs them. */
export function admissionPlugins(dependencies: PluginDependencies): readonly AdmissionPlugin[] {
  return [
    denyPrivileged,
    namespaceLifecycle(dependencies),
    definitionLifecycle(dependencies),
    limitRanger(dependencies),
    serviceAccount(dependencies),
    nodeRestriction(dependencies),
    roleEscalation(dependencies),
    volumeDeletion(dependencies),
    taintNodesByCondition,
    podSecurity(dependencies),
    priority(dependencies),
    defaultTolerationSeconds(dependencies),
    defaultStorageClass(dependencies),
    storageObjectInUseProtection,
    ownerReferencesPermissionEnforcement(dependencies),
    persistentVolumeClaimResize(dependencies),
    runtimeClass(dependencies),
    certificateApproval(dependencies),
    certificateSigning(dependencies),
    clusterTrustBundleAttest(dependencies),
    certificateSubjectRestriction,
    defaultIngressClass(dependencies),
    podTopologyLabels(dependencies),
    podResizeValidator(dependencies),
    mutatingPolicies(dependencies),
    mutatingWebhooks(dependencies),
    validatingPolicies(dependencies),
    validatingWebhooks(dependencies),
    resourceQuota(dependencies),
  ].filter(({ name }) => dependencies.plugins?.get(name) ?? !offByDefault.includes(name));
}
