import { podKind } from '@kubelab/api';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { certificateKind, podCertificateKind } from '../kinds.js';
import { assertCsrForOwnNode, restrictNode } from '../node-restriction.js';
import { assertCertificateForOwnPod } from '../pod-certificate-restriction.js';

/** Restricts the writes of kubelets. The rules are in ../node-restriction.ts. */
export function nodeRestriction(dependencies: PluginDependencies): AdmissionPlugin {
  const { authorizer } = dependencies;
  return {
    name: 'NodeRestriction',
    // Mirror pods are also checked before their validation, as in Kubernetes.
    admit: (write) => {
      if (write.kind === podKind && write.operation === 'CREATE')
        restrictNode(write.scope, authorizer.graph, write);
    },
    validate: (write) => {
      const { scope, operation, kind, object } = write;
      if (operation === 'CREATE' && kind === certificateKind)
        return assertCsrForOwnNode(scope.user, kind, object);
      if (operation === 'CREATE' && kind === podCertificateKind)
        return assertCertificateForOwnPod(dependencies, write);
      return restrictNode(scope, authorizer.graph, write);
    },
  };
}
