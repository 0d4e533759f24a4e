import { UsageError } from '@kubelab/terminal';
import type { ApiserverFlag, Warn } from './contract.js';
import type { GoFlags } from './go-flags.js';

const splitWords = (text: string): string[] => text.split(/\s+/);

// The plugins that `kube-apiserver --help` of Kubernetes 1.34 lists.
const defaultPlugins =
  splitWords(`NamespaceLifecycle LimitRanger ServiceAccount TaintNodesByCondition PodSecurity
  Priority DefaultTolerationSeconds DefaultStorageClass StorageObjectInUseProtection RuntimeClass
  PersistentVolumeClaimResize CertificateApproval CertificateSigning CertificateSubjectRestriction
  DefaultIngressClass MutatingAdmissionPolicy MutatingAdmissionWebhook ValidatingAdmissionPolicy
  ValidatingAdmissionWebhook ResourceQuota ClusterTrustBundleAttest PodTopologyLabels PodResizeValidator`);
const optionalPlugins = splitWords('AlwaysAdmit NodeRestriction OwnerReferencesPermissionEnforcement');
const unsupportedPlugins = splitWords(`AlwaysDeny AlwaysPullImages DenyServiceExternalIPs
  EventRateLimit ExtendedResourceToleration ImagePolicyWebhook LimitPodHardAntiAffinityTopology
  NamespaceAutoProvision NamespaceExists PodNodeSelector PodTolerationRestriction`);

/**
 * Parses kube-apiserver's admission flags for the envtest replacement, and returns whether each plugin is
 * enabled. Throws UsageError for flags that kube-apiserver would also reject.
 */
export function readPlugins(flags: GoFlags<ApiserverFlag>, warn: Warn): Map<string, boolean> {
  const explicitList = flags.getList('admission-control');
  const enabledPlugins = flags.getList('enable-admission-plugins');
  const disabledPlugins = flags.getList('disable-admission-plugins');
  if (explicitList.length > 0 && enabledPlugins.length + disabledPlugins.length > 0)
    throw new UsageError(
      '--admission-control cannot be used with --enable-admission-plugins or --disable-admission-plugins',
      2,
    );
  const supportedPlugins = [...defaultPlugins, ...optionalPlugins];
  for (const name of [...explicitList, ...enabledPlugins, ...disabledPlugins]) {
    if (!supportedPlugins.includes(name) && !unsupportedPlugins.includes(name))
      throw new UsageError(`there is no admission plugin '${name}'`, 2);
    if (enabledPlugins.includes(name) && disabledPlugins.includes(name))
      throw new UsageError(`the admission plugin ${name} is both enabled and disabled`, 2);
  }
  const requestedPlugins = explicitList.length > 0 ? explicitList : [...defaultPlugins, ...enabledPlugins];
  for (const name of requestedPlugins)
    if (unsupportedPlugins.includes(name)) warn(`the admission plugin ${name} has no effect in kubelab`);
  const plugins = new Map(
    supportedPlugins.map((name) => [
      name,
      requestedPlugins.includes(name) && !disabledPlugins.includes(name),
    ]),
  );
  // kubelab implements `--allow-privileged=false` as an extra admission plugin.
  return plugins.set('DenyPrivileged', !flags.getBoolean('allow-privileged', false));
}
