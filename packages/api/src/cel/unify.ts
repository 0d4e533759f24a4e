import { isSameType, listOf, mapOf, opaqueType, type Type, typeOf, types } from './types.js';

const wildcardKinds = new Set(['dyn', 'error']);
/** Kinds whose values may always be null. */
const nullableKinds = new Set(['opaque', 'struct', 'timestamp', 'duration']);

/**
 * The types that were found for type parameters while a CEL expression is type-checked. The rules are those
 * of cel-go's checker, so that the same expressions are accepted.
 */
export class TypeBindings {
  #bindings = new Map<string, Type>();
  #parameterCount = 0;

  newTypeParameter(): Type {
    this.#parameterCount += 1;
    return { kind: 'param', name: `_var${this.#parameterCount}`, params: [] };
  }

  /**
   * Whether each actual type is assignable to its expected type. Type parameters are bound only on success.
   */
  tryAssign(actual: readonly Type[], expected: readonly Type[]): boolean {
    const savedBindings = new Map(this.#bindings);
    const isAssignable = this.#areAssignable(actual, expected);
    if (!isAssignable) this.#bindings = savedBindings;
    return isAssignable;
  }

  /** Replaces type parameters by their types. Unbound parameters become dyn if `toDyn` is set. */
  resolve(type: Type, toDyn = false): Type {
    const boundType = this.#findBinding(type);
    if (boundType !== undefined) return this.resolve(boundType, toDyn);
    if (type.kind === 'param') return toDyn ? types.dyn : type;
    if (type.params.length === 0) return type;
    const params = type.params.map((param) => this.resolve(param, toDyn));
    return params.every((param, at) => param === type.params[at]) ? type : { ...type, params };
  }

  #findBinding(type: Type): Type | undefined {
    return type.kind === 'param' ? this.#bindings.get(type.name) : undefined;
  }

  #areAssignable(actual: readonly Type[], expected: readonly Type[]): boolean {
    return (
      actual.length === expected.length &&
      actual.every((type, at) => this.#isAssignable(type, expected[at] ?? types.error))
    );
  }

  #isAssignable(actual: Type, expected: Type): boolean {
    if (expected.kind === 'param') {
      const wasBound = this.#findBinding(expected) !== undefined;
      if (this.#tryBind(actual, expected)) return true;
      if (wasBound) return false;
    }
    if (actual.kind === 'param') return this.#tryBind(expected, actual);
    if (wildcardKinds.has(actual.kind) || wildcardKinds.has(expected.kind)) return true;
    if (actual.kind === 'null') return isNullable(expected);
    if (expected.kind === 'null') return isNullable(actual);
    if (actual.kind !== expected.kind) return false;
    if (actual.kind === 'type') return true;
    return actual.name === expected.name && this.#areAssignable(actual.params, expected.params);
  }

  /**
   * Binds the parameter to `type`. If the parameter is already bound, the more general of the two types wins.
   */
  #tryBind(type: Type, parameter: Type): boolean {
    if (isSameType(type, parameter)) return true;
    const boundType = this.#findBinding(parameter);
    if (boundType === undefined) {
      if (this.#refersTo(type, parameter)) return false;
      this.#bindings.set(parameter.name, type);
      return true;
    }
    if (isSameType(type, boundType)) return true;
    if (!this.#isAssignable(type, boundType)) return false;
    const generalType = mostGeneral(type, boundType);
    if (!this.#refersTo(generalType, parameter)) this.#bindings.set(parameter.name, generalType);
    return true;
  }

  #refersTo(type: Type, parameter: Type): boolean {
    if (type.kind === 'param') {
      if (type.name === parameter.name) return true;
      const boundType = this.#findBinding(type);
      return boundType !== undefined && this.#refersTo(boundType, parameter);
    }
    return type.params.some((param) => this.#refersTo(param, parameter));
  }
}

function isNullable(type: Type): boolean {
  return type.kind === 'null' || type.isNullable === true || nullableKinds.has(type.kind);
}

/** Returns the more general one of two types that were found to be assignable. */
export function mostGeneral(a: Type, b: Type): Type {
  return isLessSpecific(a, b) ? a : b;
}

function isLessSpecific(a: Type, b: Type): boolean {
  if (a.kind === 'dyn' || a.kind === 'param') return true;
  if (b.kind === 'dyn' || b.kind === 'param' || a.kind !== b.kind || a.name !== b.name) return false;
  if (a.kind === 'type') return true;
  if (a.params.length === 0) return a.isNullable === true || b.isNullable !== true;
  return a.params.every((param, at) => isLessSpecific(param, b.params[at] ?? types.error));
}

/** Replaces the type parameters of a declaration by new ones. */
export function instantiate(type: Type, replacements: Map<string, Type>, bindings: TypeBindings): Type {
  if (type.kind === 'param') {
    const boundType = replacements.get(type.name) ?? bindings.newTypeParameter();
    replacements.set(type.name, boundType);
    return boundType;
  }
  const params = type.params.map((param) => instantiate(param, replacements, bindings));
  const [firstParam = types.dyn, secondParam = types.dyn] = params;
  switch (type.kind) {
    case 'list':
      return listOf(firstParam);
    case 'map':
      return mapOf(firstParam, secondParam);
    case 'type':
      return typeOf(firstParam);
    case 'opaque':
      return params.length === 0 ? type : opaqueType(type.name, ...params);
    default:
      return type;
  }
}
