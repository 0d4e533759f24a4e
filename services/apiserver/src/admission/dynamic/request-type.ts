import { listOf, mapOf, structOf, type Type, types } from '@kubelab/api/cel';

export const record = (name: string, fields: Readonly<Record<string, Type>>): Type =>
  structOf(name, new Map(Object.entries(fields).map(([property, type]) => [property, { type, property }])));
const text = types.string;
const kindType = record('kubernetes.GroupVersionKind', { group: text, version: text, kind: text });
const resourceType = record('kubernetes.GroupVersionResource', {
  group: text,
  version: text,
  resource: text,
});
const userType = record('kubernetes.UserInfo', {
  username: text,
  uid: text,
  groups: listOf(text),
  extra: mapOf(text, listOf(text)),
});

/** The CEL type of the `request` variable in admission policies and webhook matchConditions. */
export const requestType = record('kubernetes.AdmissionRequest', {
  kind: kindType,
  resource: resourceType,
  subResource: text,
  requestKind: kindType,
  requestResource: resourceType,
  requestSubResource: text,
  name: text,
  namespace: text,
  operation: text,
  userInfo: userType,
  dryRun: types.bool,
  options: types.dyn,
});
