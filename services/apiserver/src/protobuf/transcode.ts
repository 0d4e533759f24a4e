import { groupVersionOf, type KindInfo } from '@kubelab/api';
import {
  bytesWrittenBy,
  type FieldEncoding,
  fieldEncodingsOf,
  findPlainMessage,
  writeField,
  writeMember,
  writer,
} from './fields.js';
import {
  endOf,
  hasBytes,
  hasEscapes,
  lastChildOf,
  openBrace,
  openBracket,
  parseToken,
  previousOf,
  quote,
  startOf,
  type Token,
  withTokens,
} from './json-tokens.js';
import { findKindMessage, type MessageSpec } from './tables.js';

/**
 * Converts JSON that this apiserver wrote directly to protobuf. The result equals that of encodeMessage().
 * Strings and managed fields make up most of an object, and are copied without being decoded. All other
 * values go through fields.ts. Returns undefined for kinds that must be decoded first.
 */
export function transcodeMessage(kind: KindInfo, json: Uint8Array): Uint8Array | undefined {
  const layout = layoutOfKind(kind);
  if (layout === undefined) return undefined;
  const bytes = Buffer.from(json.buffer, json.byteOffset, json.byteLength);
  return bytesWrittenBy(() => withTokens(bytes, (root) => writeObject(layout, bytes, root)));
}

/** The precomputed data for transcoding one field of a protobuf message. */
interface FieldLayout {
  readonly field: FieldEncoding;
  readonly name: Uint8Array;
  /** The position in `MessageLayout.members`. */
  readonly index: number;
  /** Set if the field's values are messages. */
  readonly nestedLayout: MessageLayout | undefined;
  readonly isString: boolean;
  readonly isRawJson: boolean;
  /** The encoded zero value, which Go writes if the JSON omits the field. */
  readonly zeroBytes: Uint8Array | undefined;
  /** The value that writeDecoded() has encoded last. */
  previous: { readonly write: unknown; readonly json: Uint8Array; readonly encoded: Uint8Array } | undefined;
}

interface MessageLayout {
  /** The message's fields, in the order in which they are written. */
  readonly members: readonly FieldLayout[];
  /** The same fields, indexed by the nameHash() of their JSON names. */
  readonly byNameHash: readonly (readonly FieldLayout[] | undefined)[];
}

const nameHashCount = 64;
/** V8 keeps arrays of up to this size on its heap, so a copy is cheap even if it is never reused. */
const reusedBytesMax = 64;

const layouts = new WeakMap<MessageSpec | KindInfo, MessageLayout | undefined>();

function layoutOfKind(kind: KindInfo): MessageLayout | undefined {
  if (!layouts.has(kind)) {
    // CRD schemas are recursive, and contain integers that JSON.parse would round.
    const isSupported = kind.custom === undefined && kind.kind !== 'CustomResourceDefinition';
    const spec = isSupported ? findKindMessage(groupVersionOf(kind), kind.kind) : undefined;
    layouts.set(kind, spec && layoutOf(spec));
  }
  return layouts.get(kind);
}

function layoutOf(spec: MessageSpec): MessageLayout {
  const cached = layouts.get(spec);
  if (cached !== undefined) return cached;
  const members = fieldEncodingsOf(spec).map((field, index): FieldLayout => {
    const inner = findPlainMessage(field.type, spec.scope);
    return {
      field,
      name: new TextEncoder().encode(field.name),
      index,
      nestedLayout: inner && layoutOf(inner),
      isString: field.type === 'string',
      isRawJson: field.type === 'FieldsV1',
      zeroBytes: field.hasZeroValue ? bytesWrittenBy(() => writeField(field, undefined, 0)) : undefined,
      previous: undefined,
    };
  });
  const byNameHash = Array.from<unknown, FieldLayout[] | undefined>(
    { length: nameHashCount },
    () => undefined,
  );
  for (const member of members) {
    const hash = nameHash(member.name, 0, member.name.length);
    byNameHash[hash] = [...(byNameHash[hash] ?? []), member];
  }
  const layout = { members, byNameHash };
  layouts.set(spec, layout);
  return layout;
}

/** The letter `n`, which begins the literal `null`. */
const startOfNull = 0x6e;

function writeObject(layout: MessageLayout, json: Buffer, object: Token): void {
  const { members } = layout;
  const valueTokens = new Array<Token | undefined>(members.length);
  // Tokens are linked backwards, and keys and values alternate.
  for (let value = lastChildOf(object); value !== 0; value = previousOf(previousOf(value))) {
    const member = findMember(layout, json, previousOf(value));
    if (member !== undefined && json[startOf(value)] !== startOfNull) valueTokens[member.index] = value;
  }
  for (const member of members) {
    const { field, zeroBytes, index } = member;
    const value = field.embedded ? object : (valueTokens[index] ?? 0);
    if (value === 0) {
      if (zeroBytes !== undefined) writer.writeRange(zeroBytes, 0, zeroBytes.length);
    } else if (field.shape === 'one') {
      writeValue(member, json, value);
    } else if (field.shape === 'list' && json[startOf(value)] === openBracket) {
      for (let item = lastChildOf(value); item !== 0; item = previousOf(item)) writeValue(member, json, item);
    } else {
      writeDecoded(member, json, value, writeMember);
    }
  }
}

function nameHash(bytes: Uint8Array, start: number, end: number): number {
  return ((end - start) * 5 + (bytes[start] ?? 0) + (bytes[end - 1] ?? 0) * 3) % nameHashCount;
}

function findMember({ byNameHash }: MessageLayout, json: Buffer, key: Token): FieldLayout | undefined {
  const start = startOf(key) + 1;
  const end = endOf(key) - 1;
  const candidates = byNameHash[nameHash(json, start, end)];
  if (candidates === undefined) return undefined;
  for (const member of candidates) if (hasBytes(json, start, end, member.name)) return member;
  return undefined;
}

function writeValue(member: FieldLayout, json: Buffer, value: Token): void {
  const start = startOf(value);
  const end = endOf(value);
  const sizeBefore = writer.size;
  if (member.isString && json[start] === quote && !hasEscapes(value)) {
    writer.writeRange(json, start + 1, end - 1);
  } else if (member.nestedLayout !== undefined && json[start] === openBrace) {
    writeObject(member.nestedLayout, json, value);
  } else if (member.isRawJson) {
    writer.writeRange(json, start, end);
    writer.writePrefix(1, end - start);
  } else {
    writeDecoded(member, json, value, writeField);
    return;
  }
  writer.writePrefix(member.field.number, writer.size - sizeBefore);
}

/**
 * Writes a value that must be decoded first, such as a time or a map. Neighbors in a list mostly have the
 * same labels, resources and times, so the field's previous result is reused.
 */
function writeDecoded(member: FieldLayout, json: Buffer, value: Token, write: typeof writeMember): void {
  const { previous } = member;
  if (previous?.write === write && hasBytes(json, startOf(value), endOf(value), previous.json)) {
    writer.writeRange(previous.encoded, 0, previous.encoded.length);
    return;
  }
  const sizeBefore = writer.size;
  write(member.field, parseToken(json, value) ?? undefined, 0);
  const text = json.subarray(startOf(value), endOf(value));
  if (text.length <= reusedBytesMax)
    member.previous = {
      write,
      json: new Uint8Array(text),
      encoded: writer.copyLatest(writer.size - sizeBefore),
    };
}
