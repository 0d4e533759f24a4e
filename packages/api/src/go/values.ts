import { internalGoFields } from '../generated/go-names.js';
import { isObject, type JsonObject } from '../json/json.js';
import { droppedCollection, inheritDropped, isAddedList } from '../normalize/empty-collections.js';
import { goType } from '../normalize/go-type.js';
import { shortType } from '../rules/index.js';
import { type FieldType, objectType, type ScalarType } from '../schema.js';

/*
 * Kubernetes validates objects in an internal form, and its messages print that form as JSON: with the names
 * of Go's fields, and with zero values. `{"Type":"Recreate","RollingUpdate":null}` is an example.
 */

const zeroValueByMark: Readonly<Record<string, unknown>> = { '?': null, '"': '', '0': 0, '!': false };
const zeroScalars: Partial<Record<ScalarType, unknown>> = {
  string: '',
  boolean: false,
  int32: 0,
  int64: 0,
  intOrString: 0,
  quantity: '0',
};

/** Converts a field's value to the internal form. */
export function toGoValue(type: FieldType | undefined, value: unknown): unknown {
  if (type === undefined || type.is === 'scalar') return value ?? null;
  if (type.is === 'object') return isObject(value) ? toGoStruct(type.name, value) : (value ?? null);
  if (Array.isArray(value)) return isAddedList(value) ? null : value.map((item) => toGoValue(type.of, item));
  if (!isObject(value)) return value ?? null;
  return Object.fromEntries(
    Object.keys(value)
      .sort()
      .map((key) => [key, toGoValue(type.of, value[key])]),
  );
}

/** Returns the value of a field that is not set. */
export function unsetGoValue(typeName: string, name: string): unknown {
  const field = goType(typeName).fields.get(name);
  return field?.omitsZero || field?.unset === 'zero' ? zeroValueOf(field.type) : null;
}

function zeroValueOf(type: FieldType | undefined): unknown {
  if (type?.is === 'object') return toGoStruct(type.name, {});
  return type?.is === 'scalar' ? (zeroScalars[type.scalar] ?? null) : null;
}

/**
 * Converts an object to the internal form. Pass `layout` to print a different Go struct, which has only some
 * of the type's fields.
 */
export function toGoStruct(typeName: string, object: JsonObject, layout = shortType(typeName)): JsonObject {
  const fields = internalGoFields[layout];
  if (fields === undefined) return object;
  const source = layout === 'core.v1.PodSpec' ? withInternalSecurityContext(object) : object;
  const struct: JsonObject = {};
  for (const field of fields.split(' ')) {
    const [name = '', jsonName = name.charAt(0).toLowerCase() + name.slice(1)] = field.slice(1).split('=');
    const type = objectType(typeName).get(jsonName)?.type;
    // The first character of an entry says how an unset field is printed: `-` omits it, `+` prints the zero
    // value of its type, and the other marks are in `zeroValueByMark`.
    const mark = field.charAt(0);
    const value = mark === '-' ? source[jsonName] : (source[jsonName] ?? droppedCollection(object, jsonName));
    if (name === 'ObjectMeta') Object.assign(struct, toGoValue(type, value));
    else if (value !== undefined) struct[name] = toGoValue(type, value);
    else if (mark !== '-') struct[name] = mark === '+' ? zeroValueOf(type) : zeroValueByMark[mark];
  }
  return struct;
}

/** In Kubernetes' internal types, fields such as hostNetwork are part of the pod's security context. */
function withInternalSecurityContext(spec: JsonObject): JsonObject {
  const { hostNetwork, hostPID, hostIPC, hostUsers, shareProcessNamespace } = spec;
  const namespaces = { hostNetwork, hostPID, hostIPC, hostUsers, shareProcessNamespace };
  const securityContext = Object.assign(namespaces, spec.securityContext);
  return { ...spec, securityContext: inheritDropped(securityContext, spec.securityContext) };
}
