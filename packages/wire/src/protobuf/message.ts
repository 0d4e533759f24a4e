// A small protobuf codec. Schemas are declared in TypeScript, with each field's number as its first argument:
// `message({ name: text(1), size: int(2) })`.

import { ProtobufError, ProtobufReader, wireTypes } from './reader.js';
import { ProtobufWriter } from './writer.js';

const { varint, lengthDelimited } = wireTypes;

/** Encoding of one value of a field, without its tag. */
interface ValueCodec<Out, In = Out> {
  readonly wireType: number;
  /** Value of an absent field; undefined for messages, which may be absent. */
  readonly zero: Out | undefined;
  isZero(value: In): boolean;
  read(reader: ProtobufReader): Out;
  write(writer: ProtobufWriter, value: In): void;
}

export interface Field<Out, In = Out, Optional extends boolean = boolean> {
  readonly id: number;
  readonly optional: Optional;
  readonly wireType: number;
  /** Value before any input was read. */
  initial(): Out | undefined;
  /** `before`: the value from earlier occurrences of the field in the same message. */
  read(reader: ProtobufReader, wire: number, before: Out | undefined): Out;
  /** Writes the value with its tag, or nothing for a zero value. */
  write(writer: ProtobufWriter, value: In): void;
}

type Fields = Readonly<Record<string, Field<unknown>>>;
type Simplify<T> = { [K in keyof T]: T[K] };
type OutOf<F> = F extends Field<infer Out, infer _In> ? Out : never;
type InOf<F> = F extends Field<infer _Out, infer In> ? In : never;
type Decoded<F extends Fields> = Simplify<
  { readonly [K in keyof F as F[K]['optional'] extends true ? never : K]: OutOf<F[K]> } & {
    readonly [K in keyof F as F[K]['optional'] extends true ? K : never]?: OutOf<F[K]> | undefined;
  }
>;
type Encodable<F extends Fields> = { readonly [K in keyof F]?: InOf<F[K]> | undefined };

/**
 * decode() returns `Out`, with zero values for absent fields. encode() takes
 * `In`, where fields may be omitted.
 */
export interface MessageType<Out, In = Out> {
  decode(bytes: Uint8Array): Out;
  encode(value: In): Buffer;
  read(reader: ProtobufReader): Out;
  write(writer: ProtobufWriter, value: In): void;
}

export type Message<T> = T extends MessageType<infer Out, infer _In> ? Out : never;
export type MessageInput<T> = T extends MessageType<infer _Out, infer In> ? In : never;

/**
 * Declares a message as a table of fields, from which its TypeScript type follows. The output
 * equals that of Go's gogo/protobuf for etcd, byte for byte: fields in the order of their numbers,
 * no zero values, empty messages kept.
 */
export function message<F extends Fields>(fields: F): MessageType<Decoded<F>, Encodable<F>>;
export function message(fields: Fields): MessageType<Record<string, unknown>> {
  const entries = Object.entries(fields).sort(([, a], [, b]) => a.id - b.id);
  // ProtobufWriter fills its buffer from the end, so everything is written in reverse order.
  const reversedEntries = entries.toReversed();
  const fieldsById = new Map(entries.map((entry) => [entry[1].id, entry]));
  const read = (reader: ProtobufReader): Record<string, unknown> => {
    const value: Record<string, unknown> = {};
    for (const [name, field] of entries) value[name] = field.initial();
    while (!reader.done) {
      const tag = reader.uint();
      const wire = tag % 8;
      const entry = fieldsById.get(Math.floor(tag / 8));
      if (entry === undefined) reader.skipField(wire);
      else value[entry[0]] = entry[1].read(reader, wire, value[entry[0]]);
    }
    return value;
  };
  const write = (writer: ProtobufWriter, value: Record<string, unknown>): void => {
    for (const [name, field] of reversedEntries) {
      const fieldValue = value[name];
      if (fieldValue !== undefined) field.write(writer, fieldValue);
    }
  };
  return {
    read,
    write,
    decode: (bytes) => read(new ProtobufReader(bytes)),
    encode: (value) => {
      const writer = new ProtobufWriter();
      write(writer, value);
      return writer.finish();
    },
  };
}

function plainField<Out, In>(id: number, codec: ValueCodec<Out, In>): Field<Out, In, false> {
  return { ...singularField(id, codec), optional: false };
}

function singularField<Out, In>(id: number, codec: ValueCodec<Out, In>): Omit<Field<Out, In>, 'optional'> {
  const { wireType } = codec;
  return {
    id,
    wireType,
    initial: () => codec.zero,
    read: (reader, actualWireType) => {
      requireWireType(id, actualWireType, wireType);
      return codec.read(reader);
    },
    write: (writer, value) => {
      if (codec.isZero(value)) return;
      codec.write(writer, value);
      writer.tag(id, wireType);
    },
  };
}

function requireWireType(id: number, actualWireType: number, expectedWireType: number): void {
  if (actualWireType !== expectedWireType)
    throw new ProtobufError(`field ${id} has wire type ${actualWireType}, not ${expectedWireType}`);
}

const bytesCodec: ValueCodec<Uint8Array> = {
  wireType: lengthDelimited,
  zero: new Uint8Array(),
  isZero: (value) => value.byteLength === 0,
  read: (reader) => reader.bytes(),
  write: (writer, value) => {
    writer.bytes(value);
    writer.varint(value.byteLength);
  },
};

const textCodec: ValueCodec<string> = {
  wireType: lengthDelimited,
  zero: '',
  isZero: (value) => value === '',
  read: (reader) => reader.text(),
  write: (writer, value) => {
    const before = writer.size;
    writer.text(value);
    writer.varint(writer.size - before);
  },
};

const intCodec: ValueCodec<number> = {
  wireType: varint,
  zero: 0,
  isZero: (value) => value === 0,
  read: (reader) => reader.int(),
  write: (writer, value) => writer.varint(value),
};

const boolCodec: ValueCodec<boolean> = {
  wireType: varint,
  zero: false,
  isZero: (value) => !value,
  read: (reader) => reader.bigUint() !== 0n,
  write: (writer) => writer.varint(1),
};

const int64Codec: ValueCodec<bigint> = {
  wireType: varint,
  zero: 0n,
  isZero: (value) => value === 0n,
  read: (reader) => BigInt.asIntN(64, reader.bigUint()),
  write: (writer, value) => writer.bigVarint(BigInt.asUintN(64, value)),
};

/**
 * Small ids are numbers, which are faster. A given value is always a number or always a bigint, so ids can be
 * compared and used as keys.
 */
const idCodec: ValueCodec<number | bigint> = {
  wireType: varint,
  zero: 0,
  isZero: (value) => value === 0,
  read: (reader) => {
    const value = BigInt.asIntN(64, reader.bigUint());
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  },
  write: (writer, value) => {
    if (typeof value === 'number') writer.varint(value);
    else writer.bigVarint(BigInt.asUintN(64, value));
  },
};

const hexZero = '0'.repeat(16);
const hexCodec: ValueCodec<string> = {
  wireType: varint,
  zero: hexZero,
  isZero: (value) => value === '' || value === hexZero,
  read: (reader) => reader.bigUint().toString(16).padStart(16, '0'),
  write: (writer, value) => {
    if (!/^[0-9a-f]{1,16}$/.test(value)) throw new ProtobufError(`not 16 hex digits: ${value}`);
    writer.bigVarint(BigInt(`0x${value}`));
  },
};

/** `onUnknown` throws the error for an unknown number. */
function enumCodec<const Names extends readonly string[]>(
  names: Names,
  onUnknown?: () => never,
): ValueCodec<Names[number]> {
  const zero: Names[number] | undefined = names[0];
  return {
    wireType: varint,
    zero,
    isZero: (value) => value === zero,
    read: (reader) => {
      const index = reader.int();
      const name: Names[number] | undefined = names[index];
      if (name === undefined) onUnknown?.();
      if (name === undefined) throw new ProtobufError(`no such choice: ${index} of ${names.join(', ')}`);
      return name;
    },
    write: (writer, value) => {
      const index = names.indexOf(value);
      if (index < 0) throw new ProtobufError(`no such choice: ${value} of ${names.join(', ')}`);
      writer.varint(index);
    },
  };
}

/** `type` is a function, because messages may refer to each other. */
function messageCodec<Out, In>(type: () => MessageType<Out, In>): ValueCodec<Out, In> {
  return {
    wireType: lengthDelimited,
    zero: undefined,
    isZero: () => false,
    read: (reader) => type().read(reader.subReader()),
    write: (writer, value) => {
      const before = writer.size;
      type().write(writer, value);
      writer.varint(writer.size - before);
    },
  };
}

function repeatedField<Out, In>(id: number, codec: ValueCodec<Out, In>): Field<Out[], readonly In[], false> {
  const { wireType } = codec;
  const isPacked = wireType === varint;
  return {
    id,
    optional: false,
    wireType,
    initial: () => [],
    // Decoders must accept numbers packed or one by one, whatever the schema says.
    read: (reader, actualWireType, before = []) => {
      if (!(isPacked && actualWireType === lengthDelimited)) {
        requireWireType(id, actualWireType, wireType);
        before.push(codec.read(reader));
      } else
        for (const submessage = reader.subReader(); !submessage.done; ) before.push(codec.read(submessage));
      return before;
    },
    write: (writer, values) => {
      if (values.length === 0) return;
      const startSize = writer.size;
      for (const value of values.toReversed()) {
        codec.write(writer, value);
        if (!isPacked) writer.tag(id, wireType);
      }
      if (!isPacked) return;
      writer.varint(writer.size - startSize);
      writer.tag(id, lengthDelimited);
    },
  };
}

export const bytes = (id: number) => plainField(id, bytesCodec);
/** Undefined if the field is absent or empty. */
export function optionalBytes(id: number): Field<Uint8Array, Uint8Array, true> {
  return { ...singularField(id, bytesCodec), optional: true, initial: () => undefined };
}
export const text = (id: number) => plainField(id, textCodec);
export const bool = (id: number) => plainField(id, boolCodec);
/** Any of protobuf's varint types. Values beyond 2^53 are clamped to the safe integers. */
export const int = (id: number) => plainField(id, intCodec);
export const int64 = (id: number) => plainField(id, int64Codec);
/** An int64 that is usually small and must be exact: a number, or a bigint beyond 2^53. */
export const exactId = (id: number) => plainField(id, idCodec);
/** A uint64 that serves as an id, as 16 hex digits. */
export const hex = (id: number) => plainField(id, hexCodec);
/** An enum. `names` are in the order of their numbers, from 0. */
export const enumField = <const Names extends readonly string[]>(
  id: number,
  names: Names,
  onUnknown?: () => never,
) => plainField(id, enumCodec(names, onUnknown));
export function nestedMessage<Out, In>(id: number, type: () => MessageType<Out, In>): Field<Out, In, true> {
  return { ...singularField(id, messageCodec(type)), optional: true };
}
export const messageList = <Out, In>(id: number, type: () => MessageType<Out, In>) =>
  repeatedField(id, messageCodec(type));
export const bytesList = (id: number) => repeatedField(id, bytesCodec);
export const textList = (id: number) => repeatedField(id, textCodec);
export const intList = (id: number) => repeatedField(id, intCodec);
/** A `map<string, string>`, which has the format of a list of pairs. */
export function textMap(id: number): Field<Record<string, string>, Readonly<Record<string, string>>, false> {
  const pair = message({ key: text(1), value: text(2) });
  const pairsField = messageList(id, () => pair);
  return {
    ...pairsField,
    initial: () => ({}),
    read: (reader, wire, before) => ({
      ...before,
      ...Object.fromEntries(pairsField.read(reader, wire, undefined).map(({ key, value }) => [key, value])),
    }),
    write: (writer, map) =>
      pairsField.write(
        writer,
        Object.entries(map).map(([key, value]) => ({ key, value })),
      ),
  };
}
/** A repeated enum. Numbers without a name are ignored, like in etcd. */
export function enumList<const Names extends readonly string[]>(id: number, names: Names) {
  const numberField = repeatedField(id, intCodec);
  const toNames = (list: readonly number[]) =>
    list.flatMap((index): Names[number][] => {
      const name: Names[number] | undefined = names[index];
      return name === undefined ? [] : [name];
    });
  const field: Field<Names[number][], readonly Names[number][], false> = {
    ...numberField,
    initial: () => [],
    read: (reader, wire, before = []) => [...before, ...toNames(numberField.read(reader, wire, undefined))],
    write: (writer, list) =>
      numberField.write(
        writer,
        list.map((name) => names.indexOf(name)),
      ),
  };
  return field;
}
