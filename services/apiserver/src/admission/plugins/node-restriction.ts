import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { certificateKind, podCertificateKind } from '../kinds.js';
import { assertCsrForOwnNode, restrictNode } from '../node-restriction.js';
import { assertCertificateForOwnPod } from '../pod-certificate-restriction.js';

/** Restricts the writes of kubelets. The rules are in ../node-restriction.ts. */
export function nodeRestriction(dependencies: PluginDependencies): AdmissionPlugin {
  const { authorizer } = dependencies;
  return {
    name: 'NodeRestriction',
    admit: (attributes) => restrictNode(attributes.scope, authorizer.graph, attributes),
    validate: (attributes) => {
      const { scope, operation, kind, object } = attributes;
      if (operation === 'CREATE' && kind === certificateKind)
        return assertCsrForOwnNode(scope.user, kind, object);
      if (operation === 'CREATE' && kind === podCertificateKind)
        return assertCertificateForOwnPod(dependencies, attributes);
      return operation === 'DELETE' ? restrictNode(scope, authorizer.graph, attributes) : undefined;
    },
  };
}
