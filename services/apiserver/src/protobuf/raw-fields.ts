import { ProtobufError, ProtobufReader, wireTypes } from '@kubelab/wire/protobuf';

/** An undecoded field of a protobuf message: its field number, and a varint or bytes as the value. */
export interface RawField {
  readonly number: number;
  readonly value: bigint | Uint8Array;
}

/** Yields the fields of a message in their encoded order. Throws ProtobufError for invalid input. */
export function* rawFields(bytes: Uint8Array): Generator<RawField> {
  const reader = new ProtobufReader(bytes);
  while (!reader.done) {
    const tag = reader.uint();
    yield { number: Math.floor(tag / 8), value: readValue(reader, tag % 8) };
  }
}

function readValue(reader: ProtobufReader, wireType: number): bigint | Uint8Array {
  switch (wireType) {
    case wireTypes.varint:
      return reader.bigUint();
    case wireTypes.lengthDelimited:
      return reader.bytes();
    case wireTypes.fixed64:
      return reader.take(8);
    case wireTypes.fixed32:
      return reader.take(4);
    default:
      throw new ProtobufError(`no such wire type: ${wireType}`);
  }
}
