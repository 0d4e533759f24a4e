import { namedGoTypes } from '../generated/go-names.js';
import { shortType } from '../rules/index.js';
import type { Field, FieldType, ScalarType } from '../schema.js';

/*
 * Reproduces the error messages of Go's decoders, so that kubelab rejects malformed values with the same text
 * as Kubernetes.
 */

const scalarNames: Readonly<Record<ScalarType, string>> = {
  string: 'string',
  boolean: 'bool',
  number: 'float64',
  int32: 'int32',
  int64: 'int64',
  time: 'v1.Time',
  microTime: 'v1.MicroTime',
  bytes: '[]uint8',
  quantity: 'resource.Quantity',
  intOrString: 'int32',
  any: 'v1.JSON',
};

function goTypeName(type: FieldType): string {
  if (type.is === 'scalar') return scalarNames[type.scalar];
  if (type.is === 'object') return type.name.split('.').slice(-2).join('.');
  return `${type.is === 'list' ? '[]' : 'map[string]'}${goTypeName(type.of)}`;
}

export function jsonTypeOf(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'bigint' ? 'number' : typeof value;
}

/**
 * A value of the wrong JSON type. The decoder builds the field path by calling `addField` at each level as
 * the error propagates.
 */
export class MismatchError extends Error {
  readonly #type: FieldType;
  readonly #actualType: string;
  readonly #path: string[] = [];
  #expectedType: string;
  #structName = '';

  constructor(type: FieldType, value: unknown) {
    super('a value has the wrong type');
    this.#type = type;
    this.#expectedType = goTypeName(type).replace(/^v1\.(Micro)?Time$/, 'string');
    this.#actualType =
      typeof value === 'number' && this.#expectedType.startsWith('int')
        ? `number ${value}`
        : jsonTypeOf(value);
  }

  addField(typeName: string, field: Field): void {
    // Only the innermost field determines the struct name and the expected type.
    if (this.#path.unshift(field.name) > 1) return;
    this.#structName = typeName.slice(typeName.lastIndexOf('.') + 1);
    // Each row of `namedGoTypes` is a space-separated list of `field=GoType` entries.
    const entry = namedGoTypes[shortType(typeName)]
      ?.split(' ')
      .find((text) => text.startsWith(`${field.name}=`));
    const namedType = entry?.slice(field.name.length + 1);
    if (field.type.is === this.#type.is) this.#expectedType = namedType ?? this.#expectedType;
    else if ('of' in field.type && field.type.of.is === this.#type.is)
      this.#expectedType = namedType?.split(']')[1] || this.#expectedType;
  }

  get text(): string {
    const target =
      this.#structName === '' ? 'value' : `struct field ${this.#structName}.${this.#path.join('.')}`;
    return `json: cannot unmarshal ${this.#actualType} into Go ${target} of type ${this.#expectedType}`;
  }
}

export function base64ErrorMessage(text: string): string {
  const invalidIndex = text.search(/[^A-Za-z0-9+/\r\n]/);
  return `illegal base64 data at input byte ${invalidIndex >= 0 ? invalidIndex : text.length - (text.length % 4)}`;
}

const quantityPattern = '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$';

export function quantityErrorMessage(text: string): string {
  if (/^[+-]?\.?([PE]i|[eE]-\d+)$/.test(text)) return 'unable to parse numeric part of quantity';
  return /^(?=.)[+-]?\d*(\.\d*)?(([eEinumkKMGTP]+[-+]?|[-+])\d*)?$/.test(text)
    ? "unable to parse quantity's suffix"
    : `quantities must match the regular expression '${quantityPattern}'`;
}

const layoutParts = ['2006', '-', '01', '-', '02', 'T', '15', ':', '04', ':', '05', '.000000', 'Z07:00'];

/** Returns Go's error for a malformed time, which names the first layout element that does not match. */
export function timeErrorMessage(text: string, type: 'time' | 'microTime'): string {
  const parts = layoutParts.filter((part) => part !== '.000000' || type === 'microTime');
  let remainingText = text;
  for (const part of parts) {
    const partPattern =
      part === 'Z07:00' ? '(\\.\\d+)?(Z|[+-]\\d\\d:\\d\\d)' : part.replace('.', '\\.').replace(/\d/g, '\\d');
    const [matchedText] = new RegExp(`^${partPattern}`).exec(remainingText) ?? [];
    if (matchedText === undefined)
      return `parsing time "${text}" as "${parts.join('')}": cannot parse "${remainingText}" as "${part}"`;
    remainingText = remainingText.slice(matchedText.length);
  }
  return `parsing time "${text}": ${remainingText === '' ? 'out of range' : `extra text: "${remainingText}"`}`;
}

/** Returns the kind of a Go type for error messages: `slice`, `map`, `struct`, or the name of a scalar. */
export function goKindOf(name: string): string {
  if (name.startsWith('[]')) return 'slice';
  if (name.startsWith('map[') || name === 'v1.ResourceList') return 'map';
  if (!name.includes('.')) return name;
  const isNamedStringType = Object.values(namedGoTypes).some((row) =>
    row.split(/ |=(?:\[\])?/).includes(name),
  );
  return isNamedStringType ? 'string' : 'struct';
}
