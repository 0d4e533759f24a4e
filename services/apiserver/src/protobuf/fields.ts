import { goJson, internString, isObject, jsonText } from '@kubelab/api';
import { ProtobufError, ProtobufWriter } from '@kubelab/wire/protobuf';
import { rawExtensionText } from '../storage/raw-json.js';
import { type FieldSpec, findMessage, type MessageSpec } from './tables.js';

const depthMax = 64;

/**
 * Encodes objects like Kubernetes' Go types (k8s.io/apimachinery pkg/runtime/serializer/protobuf), with
 * the same tables as the decoder. Fields are sorted by number and maps by key. Fields that are not a
 * pointer, list or map in Go are always written, with a zero value if JSON omits them. Throws
 * ProtobufError if a value has the wrong type.
 *
 * Encoding is synchronous, so all calls can share one writer. It writes backwards: the last field first, and
 * a value before its length and tag.
 */
export const writer = new ProtobufWriter();

/**
 * Runs `write` and returns its output. After an error, the partial output is discarded, so that the shared
 * writer is empty again.
 */
export function bytesWrittenBy(write: () => void): Uint8Array {
  try {
    write();
  } catch (error) {
    writer.take();
    throw error;
  }
  return writer.take();
}

/* ---------------------------------------------------------------- messages */

/** Writes a value without its tag. `undefined` stands for Go's zero value. */
type WriteValue = (value: unknown, name: string, depth: number) => void;

interface Encoding {
  /** 0: varint; 1: eight bytes; 2: bytes with a length. */
  readonly wireType: 0 | 1 | 2;
  readonly write: WriteValue;
}

export interface FieldEncoding
  extends Pick<FieldSpec, 'name' | 'number' | 'shape' | 'type' | 'embedded'>,
    Encoding {
  /** Go writes the field even if JSON omits it. */
  readonly hasZeroValue: boolean;
}

/** The fields of a message in descending order, because the writer works backwards. */
type FieldEncodings = readonly FieldEncoding[];

const encodingsBySpec = new Map<MessageSpec, FieldEncodings>();

export function fieldEncodingsOf(spec: MessageSpec): FieldEncodings {
  const cached = encodingsBySpec.get(spec);
  if (cached !== undefined) return cached;
  const fields = [...spec.fields.values()].sort((a, b) => b.number - a.number);
  // A spread would give each field a hidden class of its own, and V8 would look up each property by name.
  const encodings = fields.map(({ name, number, shape, type, embedded, pointer }) => {
    const { wireType, write } = encodingOf(type, spec.scope);
    const hasZeroValue = shape !== 'list' && shape !== 'map' && !pointer && type !== '[]byte';
    return { name: internString(name), number, shape, type, embedded, hasZeroValue, wireType, write };
  });
  encodingsBySpec.set(spec, encodings);
  return encodings;
}

/** Returns a type's message definition, unless the type has a special JSON form, such as Time or Quantity. */
export function findPlainMessage(type: string, scope: string): MessageSpec | undefined {
  return type in scalarEncodings || type in unionConverters ? undefined : findMessage(type, scope);
}

function encodingOf(type: string, scope: string): Encoding {
  const scalarEncoding = scalarEncodings[type];
  if (scalarEncoding !== undefined) return scalarEncoding;
  const message = findMessage(type, scope);
  if (message === undefined) throw new ProtobufError(`the type ${type} is not known`);
  const convertUnion = unionConverters[type];
  const write: WriteValue = (value, name, depth) =>
    writeMessage(
      fieldEncodingsOf(message),
      convertUnion === undefined ? requireObject(value ?? {}, name) : convertUnion(value),
      depth + 1,
    );
  return { wireType: 2, write };
}

export function writeMessage(
  fields: FieldEncodings,
  object: Readonly<Record<string, unknown>>,
  depth: number,
): void {
  if (depth > depthMax) throw new ProtobufError(`messages are nested deeper than ${depthMax}`);
  for (const field of fields) {
    if (field.embedded) {
      writeField(field, object, depth);
      continue;
    }
    const value = object[field.name] ?? undefined;
    if (value !== undefined || field.hasZeroValue) writeMember(field, value, depth);
  }
}

/** Writes a single-valued, list or map field. */
export function writeMember(field: FieldEncoding, value: unknown, depth: number): void {
  if (field.shape === 'list') writeList(field, value, depth);
  else if (field.shape === 'map') writeMap(field, value, depth);
  else writeField(field, value, depth);
}

export function writeField(field: FieldEncoding, value: unknown, depth: number, number = field.number): void {
  const sizeBefore = writer.size;
  field.write(value, field.name, depth);
  if (field.wireType === 2) writer.varint(writer.size - sizeBefore);
  writer.varint(number * 8 + field.wireType);
}

/** Writes each element separately. Kubernetes does not pack numbers either. */
function writeList(field: FieldEncoding, value: unknown, depth: number): void {
  if (!Array.isArray(value)) throw typeMismatch(field.name, 'a list');
  for (let index = value.length - 1; index >= 0; index -= 1)
    writeField(field, value[index] ?? undefined, depth);
}

/** Writes messages { 1 key, 2 value }, sorted by key like in Go. */
function writeMap(field: FieldEncoding, value: unknown, depth: number): void {
  const entries = requireObject(value, field.name);
  for (const key of Object.keys(entries).sort().reverse()) {
    const entry = entries[key] ?? undefined;
    const sizeBefore = writer.size;
    if (entry !== undefined || field.type !== '[]byte') writeField(field, entry, depth, 2);
    writeText(1, key);
    writer.writePrefix(field.number, writer.size - sizeBefore);
  }
}

export function writeText(number: number, text: string): void {
  const sizeBefore = writer.size;
  writer.text(text);
  writer.writePrefix(number, writer.size - sizeBefore);
}

function writeNumber(number: number, value: number): void {
  writer.varint(value);
  writer.varint(number * 8);
}

/* ---------------------------------------------------------------- values */

const integerEncoding: Encoding = {
  wireType: 0,
  write: (value = 0, name) => {
    if (typeof value !== 'number' || !Number.isInteger(value)) throw typeMismatch(name, 'an integer');
    writer.varint(value);
  },
};

/** A message { 1 raw } that contains JSON. */
const embeddedJson = (toText: (value: unknown) => string): Encoding => ({
  wireType: 2,
  write: (value) => value === undefined || writeText(1, toText(value)),
});

const stringListEncoding: Encoding = {
  wireType: 2,
  write: (value = [], name) => {
    if (!Array.isArray(value)) throw typeMismatch(name, 'a list');
    for (let index = value.length - 1; index >= 0; index -= 1)
      writeText(1, requireString(value[index], name));
  },
};

const scalarEncodings: Readonly<Record<string, Encoding>> = {
  string: { wireType: 2, write: (value = '', name) => writer.text(requireString(value, name)) },
  bool: {
    wireType: 0,
    write: (value = false, name) => {
      if (typeof value !== 'boolean') throw typeMismatch(name, 'a boolean');
      writer.byte(value ? 1 : 0);
    },
  },
  int32: integerEncoding,
  int64: integerEncoding,
  float64: {
    wireType: 1,
    write: (value = 0, name) => {
      if (typeof value !== 'number') throw typeMismatch(name, 'a number');
      writer.double(value);
    },
  },
  '[]byte': {
    wireType: 2,
    write: (value = '', name) => writer.bytes(Buffer.from(requireString(value, name), 'base64')),
  },
  Time: { wireType: 2, write: (value, name) => writeTime(value, name, 'seconds') },
  MicroTime: { wireType: 2, write: (value, name) => writeTime(value, name, 'microseconds') },
  // Go's zero value is "0". JSON may contain a number instead of a string.
  Quantity: {
    wireType: 2,
    write: (value = '0', name) =>
      writeText(1, typeof value === 'number' ? String(value) : requireString(value, name)),
  },
  IntOrString: {
    wireType: 2,
    write: (value = 0, name) => {
      if (typeof value !== 'number' && typeof value !== 'string')
        throw typeMismatch(name, 'a number or a string');
      writeText(3, typeof value === 'string' ? value : '');
      writeNumber(2, typeof value === 'number' ? value : 0);
      writeNumber(1, typeof value === 'number' ? 0 : 1);
    },
  },
  JSON: embeddedJson(goJson),
  FieldsV1: embeddedJson(jsonText),
  RawExtension: embeddedJson(rawExtensionText),
  ExtraValue: stringListEncoding,
  Verbs: stringListEncoding,
};

/** Messages that have several possible forms in JSON: parts of a custom resource's schema. */
const unionConverters: Readonly<Record<string, (value: unknown) => Readonly<Record<string, unknown>>>> = {
  JSONSchemaPropsOrArray: (value) => (Array.isArray(value) ? { jSONSchemas: value } : { schema: value }),
  JSONSchemaPropsOrBool: (value) =>
    typeof value === 'boolean' ? { allows: value } : { allows: true, schema: value },
  JSONSchemaPropsOrStringArray: (value) => (Array.isArray(value) ? { property: value } : { schema: value }),
};

/**
 * Writes a Timestamp { 1 seconds, 2 nanos }. Go's zero time is an empty message. The type
 * Time has no fractions of seconds.
 */
function writeTime(value: unknown, name: string, precision: 'seconds' | 'microseconds'): void {
  // Go writes its zero time as an empty message.
  if (value === undefined || value === '0001-01-01T00:00:00Z') return;
  const text = requireString(value, name);
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) throw typeMismatch(name, 'a time');
  const fraction = /\.(\d{1,6})/.exec(text)?.[1] ?? '';
  writeNumber(2, precision === 'seconds' ? 0 : Number(fraction.padEnd(6, '0')) * 1000);
  writeNumber(1, Math.floor(ms / 1000));
}

function requireString(value: unknown, name: string): string {
  if (typeof value === 'string') return value;
  throw typeMismatch(name, 'a string');
}

export function requireObject(value: unknown, name: string): Readonly<Record<string, unknown>> {
  if (isObject(value)) return value;
  throw typeMismatch(name, 'an object');
}

function typeMismatch(name: string, expectedType: string): ProtobufError {
  return new ProtobufError(`the field ${name} is not ${expectedType}`);
}
