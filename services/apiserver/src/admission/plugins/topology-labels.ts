import { hasFeature, isEnforced, type Pod, podKind } from '@kubelab/api';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';

const copiedLabels = ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'];

/** A pod gets its node's zone and region, so that it can read them through the downward API (KEP-4742). */
export function podTopologyLabels({ authorizer }: PluginDependencies): AdmissionPlugin {
  return {
    name: 'PodTopologyLabels',
    kinds: [podKind],
    admit: ({ scope, operation, subresource, object }) => {
      const { metadata, spec }: Pod = object;
      const mayAssignNode = operation === 'CREATE' || subresource === 'binding';
      if (!mayAssignNode || !spec?.nodeName || !hasFeature(scope.world, 'PodTopologyLabelsAdmission')) return;
      const nodeLabels = authorizer.graph.getNode(spec.nodeName)?.metadata.labels;
      for (const key of copiedLabels) {
        const value = nodeLabels?.[key];
        // By default, an existing pod label is not overwritten, because the selector of the pod's owner may
        // use it. With --kubernetes-version, the node's value always wins.
        const mayWrite =
          metadata.labels?.[key] === undefined || isEnforced(scope.world, 'PodTopologyLabelsAdmission');
        if (value !== undefined && mayWrite) metadata.labels = { ...metadata.labels, [key]: value };
      }
    },
  };
}
