import type { KindInfo } from '../contract.js';
import { isObject, type JsonObject } from '../json/json.js';
import { type GoField, goType, isRetainedWhenEmpty } from './go-type.js';

/*
 * Go writes null for some fields that are not set: `lastProbeTime: null`, `endpoints: null`. Our types have
 * no null, so the nulls are added when an object is encoded, and removed when it is decoded. Both functions
 * copy only the parts that change, and leave custom resources as they are.
 */

export function withNulls<T extends JsonObject>(kind: KindInfo, object: T): T;
export function withNulls(kind: KindInfo, object: JsonObject): unknown {
  return isBuiltIn(kind) ? rewrite(planOf(kind.schema), object, addNulls) : object;
}

export function withoutNulls<T extends JsonObject>(kind: KindInfo, object: T): T;
export function withoutNulls(kind: KindInfo, object: JsonObject): unknown {
  return isBuiltIn(kind) ? rewrite(planOf(kind.schema), object, removeNulls) : object;
}

const isBuiltIn = ({ custom }: KindInfo) => custom === undefined;

/** The fields of a type that may be null, and the fields whose nested types have nullable fields. */
interface TraversalPlan {
  readonly nullableFields: readonly GoField[];
  readonly nestedFields: readonly { readonly name: string; readonly plan: TraversalPlan }[];
}

type Rewrite = (object: JsonObject, nullableFields: readonly GoField[]) => JsonObject;

const plans = new Map<string, TraversalPlan>();

function planOf(typeName: string): TraversalPlan {
  const cachedPlan = plans.get(typeName);
  if (cachedPlan !== undefined) return cachedPlan;
  plans.set(typeName, { nullableFields: [], nestedFields: [] }); // Ends the recursion for types that contain themselves.
  const fields = [...goType(typeName).fields.values()];
  const nestedFields = fields
    .flatMap(({ name, inner, type }) =>
      inner === undefined || type.is === 'map' ? [] : [{ name, plan: planOf(inner) }],
    )
    .filter(({ plan }) => plan.nullableFields.length + plan.nestedFields.length > 0);
  const plan = { nullableFields: fields.filter(({ unset }) => unset === 'null'), nestedFields };
  plans.set(typeName, plan);
  return plan;
}

function rewrite(plan: TraversalPlan, value: unknown, rewriteObject: Rewrite): unknown {
  if (Array.isArray(value)) {
    let items: unknown[] = value;
    for (let at = 0; at < value.length; at += 1) {
      const item = rewrite(plan, value[at], rewriteObject);
      if (item === value[at]) continue;
      if (items === value) items = [...value];
      items[at] = item;
    }
    return items;
  }
  if (!isObject(value)) return value;
  let result = plan.nullableFields.length === 0 ? value : rewriteObject(value, plan.nullableFields);
  for (const { name, plan: nestedPlan } of plan.nestedFields) {
    const oldValue = result[name];
    const newValue = oldValue === undefined ? oldValue : rewrite(nestedPlan, oldValue, rewriteObject);
    if (newValue === oldValue) continue;
    if (result === value) result = { ...value };
    result[name] = newValue;
  }
  return result;
}

const addNulls: Rewrite = (object, nullableFields) => {
  let result = object;
  for (const { name, type } of nullableFields) {
    const value = object[name];
    if (value !== undefined && !(type.is === 'list' && Array.isArray(value) && value.length === 0)) continue;
    if (result === object) result = Object.assign({}, object);
    result[name] = null;
  }
  return result;
};

const removeNulls: Rewrite = (object, nullableFields) => {
  if (!nullableFields.some(({ name }) => object[name] === null)) return object;
  const result: JsonObject = {};
  for (const name in object) if (object[name] !== null) result[name] = object[name];
  for (const field of nullableFields) if (isRetainedWhenEmpty(field)) result[field.name] ??= [];
  return result;
};
