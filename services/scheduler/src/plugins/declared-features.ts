import { mayRestartAll, restartAllFeature } from '@kubelab/api';
import type { NodeFilter, Plugin } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'NodeDeclaredFeatures';
const missingFeature = unresolvable(name, "node(s) didn't match Pod's required features");
const filter: NodeFilter = {
  filter: ({ node }) =>
    node.status?.declaredFeatures?.includes(restartAllFeature) ? undefined : missingFeature,
};

/** Keeps a pod away from kubelets that would ignore a part of its spec, such as older ones (KEP-5328). */
export function declaredFeatures(): Plugin {
  return {
    name,
    preFilter: ({ pod }) => (mayRestartAll(pod) ? { filter } : undefined),
    hints: [{ on: ['Node/Add', 'Node/UpdateDeclaredFeatures'] }],
  };
}
