/** Deprecated labels of nodes, with their replacements. */
export const betaLabels: ReadonlyMap<string, { readonly since: string; readonly stable: string }> = new Map([
  ['beta.kubernetes.io/arch', { since: 'v1.14', stable: 'kubernetes.io/arch' }],
  ['beta.kubernetes.io/os', { since: 'v1.14', stable: 'kubernetes.io/os' }],
  ['failure-domain.beta.kubernetes.io/region', { since: 'v1.17', stable: 'topology.kubernetes.io/region' }],
  ['failure-domain.beta.kubernetes.io/zone', { since: 'v1.17', stable: 'topology.kubernetes.io/zone' }],
  ['beta.kubernetes.io/instance-type', { since: 'v1.17', stable: 'node.kubernetes.io/instance-type' }],
]);
