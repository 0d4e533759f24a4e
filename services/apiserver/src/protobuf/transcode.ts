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
import { hasText, openBrace, openBracket, parseToken, quote, readToken, type Token } from './json-tokens.js';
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
  return bytesWrittenBy(() => writeObject(layout, bytes, readToken(bytes, 0, undefined)));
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
}

interface MessageLayout {
  /** The message's fields, in the order in which they are written. */
  readonly members: readonly FieldLayout[];
  /** The same fields, indexed by the nameHash() of their JSON names. */
  readonly byNameHash: ReadonlyMap<number, readonly FieldLayout[]>;
}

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
    };
  });
  const byNameHash = new Map<number, FieldLayout[]>();
  for (const member of members) {
    const hash = nameHash(member.name, 0, member.name.length);
    byNameHash.set(hash, [...(byNameHash.get(hash) ?? []), member]);
  }
  const layout = { members, byNameHash };
  layouts.set(spec, layout);
  return layout;
}

/** The letter `n`, which begins the literal `null`. */
const startOfNull = 0x6e;

function writeObject(layout: MessageLayout, json: Buffer, object: Token): void {
  const valueTokens = new Array<Token | undefined>(layout.members.length);
  // Tokens are linked backwards, and keys and values alternate, so `value.previous` is the key.
  for (let value = object.lastChild; value?.previous !== undefined; value = value.previous.previous) {
    const member = findMember(layout, json, value.previous);
    if (member !== undefined && json[value.start] !== startOfNull) valueTokens[member.index] = value;
  }
  for (const member of layout.members) {
    const { field, zeroBytes } = member;
    const value = field.embedded ? object : valueTokens[member.index];
    if (value === undefined) {
      if (zeroBytes !== undefined) writer.writeRange(zeroBytes, 0, zeroBytes.length);
    } else if (field.shape === 'one') {
      writeValue(member, json, value);
    } else if (field.shape === 'list' && json[value.start] === openBracket) {
      for (let item = value.lastChild; item !== undefined; item = item.previous)
        writeValue(member, json, item);
    } else {
      writeMember(field, parseToken(json, value), 0);
    }
  }
}

function nameHash(bytes: Uint8Array, start: number, end: number): number {
  return ((end - start) << 8) | (bytes[start] ?? 0);
}

function findMember({ byNameHash }: MessageLayout, json: Buffer, key: Token): FieldLayout | undefined {
  const candidates = byNameHash.get(nameHash(json, key.start + 1, key.end - 1));
  if (candidates === undefined) return undefined;
  for (const member of candidates) if (hasText(json, key, member.name)) return member;
  return undefined;
}

function writeValue(
  { field, nestedLayout, isString, isRawJson }: FieldLayout,
  json: Buffer,
  value: Token,
): void {
  const { start, end } = value;
  const sizeBefore = writer.size;
  if (isString && json[start] === quote && !value.hasEscapes) {
    writer.writeRange(json, start + 1, end - 1);
  } else if (nestedLayout !== undefined && json[start] === openBrace) {
    writeObject(nestedLayout, json, value);
  } else if (isRawJson) {
    writer.writeRange(json, start, end);
    writer.writePrefix(1, end - start);
  } else {
    writeField(field, parseToken(json, value) ?? undefined, 0);
    return;
  }
  writer.writePrefix(field.number, writer.size - sizeBefore);
}
