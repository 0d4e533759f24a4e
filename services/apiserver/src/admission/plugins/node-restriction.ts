import { podKind } from '@kubelab/api';
import type { AdmissionPlugin, PluginParts } from '../contract.js';
import { certificateKind } from '../kinds.js';
import { assertOwnRequest, restrictNode } from '../node-restriction.js';

/** Restricts the writes of kubelets. The rules are in ../node-restriction.ts. */
export function nodeRestriction({ authorizer }: PluginParts): AdmissionPlugin {
  return {
    name: 'NodeRestriction',
    // Mirror pods are also checked before their validation, as in Kubernetes.
    admit: (write) => {
      if (write.kind === podKind && write.operation === 'CREATE')
        restrictNode(write.scope, authorizer.graph, write);
    },
    validate: ({ scope, operation, kind, object, old, subresource }) =>
      kind === certificateKind && operation === 'CREATE'
        ? assertOwnRequest(scope.user, kind, object)
        : restrictNode(scope, authorizer.graph, { operation, kind, object, old, subresource }),
  };
}
