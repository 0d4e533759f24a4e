import { ProtobufError } from '@kubelab/wire/protobuf';
import { isRecord } from '@kubelab/world/helpers';
import { type RawField, rawFields } from './raw-fields.js';
import { type FieldSpec, findKindMessage, findMessage, type MessageSpec } from './tables.js';

const depthMax = 64;
const magic = [0x6b, 0x38, 0x73, 0x00] as const; // "k8s\0"
const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes a Kubernetes protobuf body to the object that its JSON would contain. The body is `k8s\0`, then
 * runtime.Unknown { 1 typeMeta { 1 apiVersion, 2 kind }, 2 raw }. kubectl 1.32 and later send such bodies for
 * generated objects (`create deployment`, `auth can-i`) and do not fall back to JSON.
 */
export function decodeProtobuf(body: Uint8Array): Record<string, unknown> {
  if (magic.some((byte, at) => body[at] !== byte))
    throw new ProtobufError('provided data does not appear to be a protobuf message, expected prefix k8s');
  const envelope = [...rawFields(body.subarray(magic.length))];
  const typeMeta = [...rawFields(bytesField(envelope, 1))];
  const [apiVersion, kind] = [decodeUtf8(bytesField(typeMeta, 1)), decodeUtf8(bytesField(typeMeta, 2))];
  const message = findKindMessage(apiVersion, kind);
  if (message === undefined) throw new ProtobufError(`no kind "${kind}" is registered for "${apiVersion}"`);
  return { apiVersion, kind, ...decodeMessage(message, bytesField(envelope, 2), 0) };
}

function decodeMessage(spec: MessageSpec, bytes: Uint8Array, depth: number): Record<string, unknown> {
  if (depth > depthMax) throw new ProtobufError(`messages are nested deeper than ${depthMax}`);
  const object: Record<string, unknown> = {};
  const lists = new Map<string, unknown[]>();
  const maps = new Map<string, Map<string, unknown>>();
  for (const rawField of rawFields(bytes)) {
    const field = spec.fields.get(rawField.number);
    if (field === undefined) continue; // A field of a later version. Protobuf ignores unknown fields.
    if (field.shape === 'map') {
      const entries = maps.get(field.name) ?? new Map<string, unknown>();
      maps.set(field.name, entries.set(...decodeMapEntry(field, spec.scope, rawField, depth)));
      continue;
    }
    const value = decodeValue(field.type, spec.scope, rawField, depth);
    if (field.shape === 'list') {
      const items = lists.get(field.name) ?? [];
      items.push(value);
      lists.set(field.name, items);
    } else if (field.embedded) Object.assign(object, isRecord(value) ? value : {});
    else if (field.pointer || !isZero(value)) object[field.name] = value;
  }
  for (const [name, items] of lists) object[name] = items;
  for (const [name, entries] of maps) object[name] = Object.fromEntries(entries);
  return object;
}

/** Maps are encoded as a list of messages { 1 key, 2 value }. */
function decodeMapEntry(
  field: FieldSpec,
  scope: string,
  rawField: RawField,
  depth: number,
): [string, unknown] {
  const entry = [...rawFields(asBytes(rawField))];
  const value = entry.find((part) => part.number === 2) ?? { number: 2, value: new Uint8Array(0) };
  return [decodeUtf8(bytesField(entry, 1)), decodeValue(field.type, scope, value, depth + 1)];
}

function decodeValue(type: string, scope: string, rawField: RawField, depth: number): unknown {
  const decodeScalar = scalarDecoders[type];
  if (decodeScalar !== undefined) return decodeScalar(rawField);
  const message = findMessage(type, scope);
  if (message === undefined) throw new ProtobufError(`the type ${type} is not known`);
  const value = decodeMessage(message, asBytes(rawField), depth + 1);
  return unionDecoders[type]?.(value) ?? value;
}

/** Messages that have several possible forms in JSON: parts of a custom resource's schema. */
const unionDecoders: Readonly<Record<string, (value: Record<string, unknown>) => unknown>> = {
  JSONSchemaPropsOrArray: ({ schema, jSONSchemas }) => schema ?? jSONSchemas,
  JSONSchemaPropsOrBool: ({ schema, allows }) => schema ?? allows === true,
  JSONSchemaPropsOrStringArray: ({ schema, property }) => schema ?? property,
};

/** Decoders by Go type name. The numbers are protobuf field numbers in each type's message. */
const scalarDecoders: Readonly<Record<string, (rawField: RawField) => unknown>> = {
  string: (rawField) => decodeUtf8(asBytes(rawField)),
  bool: (rawField) => rawField.value !== 0n,
  int32: decodeInteger,
  int64: decodeInteger,
  float64: (rawField) => {
    const bytes = asBytes(rawField);
    if (bytes.byteLength !== 8) throw new ProtobufError('a number of eight bytes was expected');
    return new DataView(bytes.buffer, bytes.byteOffset, 8).getFloat64(0, true);
  },
  JSON: (rawField) => decodeJson(bytesField([...rawFields(asBytes(rawField))], 1)),
  '[]byte': (rawField) => Buffer.from(asBytes(rawField)).toString('base64'),
  Time: (rawField) => decodeTime(asBytes(rawField), 0),
  MicroTime: (rawField) => decodeTime(asBytes(rawField), 6),
  Duration: (rawField) => `${Number(numberField([...rawFields(asBytes(rawField))], 1)) / 1e9}s`,
  Quantity: (rawField) => decodeUtf8(bytesField([...rawFields(asBytes(rawField))], 1)),
  IntOrString: (rawField) => {
    const fields = [...rawFields(asBytes(rawField))];
    return numberField(fields, 1) === 0n ? Number(numberField(fields, 2)) : decodeUtf8(bytesField(fields, 3));
  },
  FieldsV1: (rawField) => decodeJson(bytesField([...rawFields(asBytes(rawField))], 1)),
  RawExtension: (rawField) => decodeJson(bytesField([...rawFields(asBytes(rawField))], 1)),
  ExtraValue: (rawField) => [...rawFields(asBytes(rawField))].map((part) => decodeUtf8(asBytes(part))),
};

function decodeInteger(rawField: RawField): number {
  if (typeof rawField.value !== 'bigint') throw new ProtobufError('a number was expected');
  return Number(BigInt.asIntN(64, rawField.value));
}

/** Years 1 to 9999, the range of RFC 3339. */
const firstSecond = -62_135_596_800;
const lastSecond = 253_402_300_799;

/** Returns a time in RFC 3339. An empty message is Go's zero time, which JSON omits. */
function decodeTime(bytes: Uint8Array, decimals: 0 | 6): string | undefined {
  const fields = [...rawFields(bytes)];
  if (fields.length === 0) return undefined;
  const seconds = Number(numberField(fields, 1));
  if (seconds < firstSecond || seconds > lastSecond) throw new ProtobufError('a time is out of range');
  const iso = new Date(seconds * 1000).toISOString().slice(0, 19);
  if (decimals === 0) return `${iso}Z`;
  const micros = Math.floor(Number(numberField(fields, 2)) / 1000);
  return `${iso}.${String(micros).padStart(6, '0')}Z`;
}

function decodeJson(bytes: Uint8Array): unknown {
  try {
    return bytes.byteLength === 0 ? undefined : JSON.parse(decodeUtf8(bytes));
  } catch (error) {
    throw new ProtobufError('embedded JSON does not parse', { cause: error });
  }
}

function isZero(value: unknown): boolean {
  return value === undefined || value === '' || value === 0 || value === false;
}

function asBytes(rawField: RawField): Uint8Array {
  if (rawField.value instanceof Uint8Array) return rawField.value;
  throw new ProtobufError(`field ${rawField.number} is a number where bytes were expected`);
}

function bytesField(fields: readonly RawField[], fieldNumber: number): Uint8Array {
  const found = fields.find((field) => field.number === fieldNumber);
  return found === undefined ? new Uint8Array(0) : asBytes(found);
}

function numberField(fields: readonly RawField[], fieldNumber: number): bigint {
  const found = fields.find((field) => field.number === fieldNumber)?.value ?? 0n;
  if (typeof found !== 'bigint') throw new ProtobufError('a number was expected');
  return BigInt.asIntN(64, found);
}

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (error) {
    throw new ProtobufError('a string is not UTF-8', { cause: error });
  }
}
