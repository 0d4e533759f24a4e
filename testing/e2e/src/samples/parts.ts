// YAML fragments that the sample objects in this folder share.

export const timestamp = "'2005-01-01T00:00:00Z'";
export const selector = '{matchLabels: {a: b}, matchExpressions: [{key: c, operator: NotIn, values: [d]}]}';
export const nodeSelector =
  '{nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}]}]}';
export const conditions = `[{type: Ready, status: 'True', reason: Good, message: fine, lastTransitionTime: ${timestamp}}]`;

/**
 * Pod spec fields that keep a pod unchanged: no scheduler binds it, and admission plugins add nothing to it.
 */
export const inertPodFields = `schedulerName: none, automountServiceAccountToken: false, tolerations: [{operator: Exists}]`;
export const containers = 'containers: [{name: c, image: "i:1"}]';
