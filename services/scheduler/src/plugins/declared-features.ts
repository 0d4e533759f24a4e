import { hasRestartAllRule, restartAllFeature } from '@kubelab/api';
import type { NodeFilter, Plugin } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const pluginName = 'NodeDeclaredFeatures';
/** An unresolvable rejection is one that preemption cannot fix. */
const missingFeatureStatus = unresolvable(pluginName, "node(s) didn't match Pod's required features");
const filter: NodeFilter = {
  filter: ({ node }) =>
    node.status?.declaredFeatures?.includes(restartAllFeature) ? undefined : missingFeatureStatus,
};

/**
 * Filters out nodes whose kubelet does not declare a feature that the pod needs (KEP-5328). The only feature
 * checked is support for the RestartAllContainers restart rule.
 */
export function declaredFeatures(): Plugin {
  return {
    name: pluginName,
    preFilter: ({ pod }) => (hasRestartAllRule(pod) ? { filter } : undefined),
    queueingHints: [{ eventKinds: ['Node/Add', 'Node/UpdateDeclaredFeatures'] }],
  };
}
