/**
 * The Common Expression Language, as Kubernetes uses it. Services import only this file.
 */

export type { Attributes, Decision, ResourceAttributes } from '../shared/authorization.js';
export { compileDeviceSelector, isTooComplex, selectsDevice } from './devices.js';
export {
  type Budget,
  budgetOf,
  CelEnvironment,
  type CelProgram,
  type EnvironmentOptions,
} from './environment.js';
export { escapeName, isReserved } from './field-names.js';
export { BudgetError } from './interpreter.js';
export { AuthorizerValue, ResourceCheck } from './library/authorizer.js';
export { findTypeNameErrors } from './patches.js';
export { CompileError } from './syntax.js';
export { toJson } from './to-json.js';
export {
  type Field,
  formatType,
  listOf,
  mapOf,
  opaqueType,
  optionalOf,
  structOf,
  type Type,
  types,
} from './types.js';
export { EvaluationError, fromJson, LazyMap, Optional, type Value } from './values.js';
