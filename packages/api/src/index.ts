export { aggregatedRules } from './aggregation.js';
export { type ConditionLike, withCondition } from './conditions.js';
export * from './contract.js';
export { fromStored, toStored } from './convert.js';
export { type Decoded, decodeAs, decodeObject } from './decode.js';
export { applyDefaults, qosClass } from './defaults.js';
export { fieldDescription, typeDescription } from './descriptions.js';
export { jsonText, parseExact } from './exact-json.js';
export { hasForeignKubelet, joinConfig } from './foreign-kubelet.js';
export type * from './generated/types.js';
export * from './host-ports.js';
export {
  addressInCidr,
  type Cidr,
  containsCidr,
  containsIp,
  formatIp,
  type IpAddress,
  indexInCidr,
  isIP,
  networkOf,
  parseCidr,
  parseIp,
  sizeOfCidr,
} from './ip.js';
export * from './json.js';
export { type JsonPath, parseJsonPath } from './json-path.js';
export * from './kinds.js';
export { parseLabelSelector } from './label-selector.js';
export {
  inOwnFolderAnnotation,
  isLocallyProvisioned,
  localProvisioner,
  localVolumeFolder,
  provisionedByAnnotation,
} from './local-volumes.js';
export { formatAge, generateName, microTimestamp, stableHash, timestamp } from './names.js';
export * from './node-selection.js';
export { omitEmpty } from './omit-empty.js';
export { atomicFields } from './patch/atomic.js';
export { undeclaredFields, undeclaredText } from './patch/declared.js';
export type { ConvertVersion } from './patch/field-versions.js';
export { type FailedOperation, jsonPatch } from './patch/json-patch.js';
export {
  applyIntent,
  mergeIntent,
  repeatedItem,
  trackUpdate,
  type WriteContext,
} from './patch/managed-fields.js';
export { mergePatch } from './patch/merge-patch.js';
export { strategicMergePatch } from './patch/strategic.js';
export {
  addQuantities,
  compareQuantities,
  parseQuantity,
  type Quantity,
  quantityValue,
  subtractQuantities,
} from './quantity.js';
export {
  addResources,
  containerResources,
  countedBy,
  isPodLevelResource,
  matchesQuotaScopes,
  missingOfQuota,
  podResources,
  quotaUsage,
  type Resources,
  subtractResources,
} from './quota.js';
export { compilePattern, programSize } from './regex.js';
export { roundResources } from './round-resources.js';
export { rulesOf } from './rules/index.js';
export { type Field, type FieldType, hasType, objectType } from './schema.js';
export * from './schema-structural/index.js';
export * from './selectors.js';
export { apiError, fieldErrors, isStatusReason, statusErrors } from './status-errors.js';
export * from './streams.js';
export { isCaBundle } from './validate/client-config.js';
export {
  annotationErrors,
  labelErrors,
  labelValueDetails,
  nameDetails,
  qualifiedNameDetails,
} from './validate/common.js';
export { validate } from './validate/index.js';
export {
  hasSameFamilies,
  type IpFamily,
  ipFamilyOf,
  serviceFamilyErrors,
} from './validate/service-addresses.js';
export { warningsFor } from './warnings.js';
export { parseYaml, yamlTextOf } from './yaml.js';
export { parseFirstDocument, parseManifests } from './yaml-files.js';
export { lineOfField, type YamlMap, type YamlNode, yamlNodes } from './yaml-nodes.js';
export { parseDocuments } from './yaml-parser.js';
export { yamlText } from './yaml-text.js';
export { withoutZeros } from './zero-values.js';
