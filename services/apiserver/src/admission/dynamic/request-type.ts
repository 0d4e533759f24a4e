import { listOf, mapOf, structOf, type Type, types } from '@kubelab/api/cel';

export const celStruct = (name: string, fields: Readonly<Record<string, Type>>): Type =>
  structOf(name, new Map(Object.entries(fields).map(([property, type]) => [property, { type, property }])));
const stringType = types.string;
const kindType = celStruct('kubernetes.GroupVersionKind', {
  group: stringType,
  version: stringType,
  kind: stringType,
});
const resourceType = celStruct('kubernetes.GroupVersionResource', {
  group: stringType,
  version: stringType,
  resource: stringType,
});
const userType = celStruct('kubernetes.UserInfo', {
  username: stringType,
  uid: stringType,
  groups: listOf(stringType),
  extra: mapOf(stringType, listOf(stringType)),
});

/** The CEL type of the `request` variable in admission policies and webhook matchConditions. */
export const requestType = celStruct('kubernetes.AdmissionRequest', {
  kind: kindType,
  resource: resourceType,
  subResource: stringType,
  requestKind: kindType,
  requestResource: resourceType,
  requestSubResource: stringType,
  name: stringType,
  namespace: stringType,
  operation: stringType,
  userInfo: userType,
  dryRun: types.bool,
  options: types.dyn,
});
