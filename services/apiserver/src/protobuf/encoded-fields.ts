import { ProtobufWriter } from '@kubelab/wire/protobuf';

/**
 * One encoded protobuf field. openapi/gnostic.ts builds the protobuf form of the OpenAPI v2 document from
 * such fields.
 */
export type EncodedField = Uint8Array;

/**
 * All functions are synchronous, so they can share one writer. The writer fills its buffer backwards: a value
 * is written before its length and tag.
 */
const writer = new ProtobufWriter();

export function textField(fieldNumber: number, text: string): EncodedField {
  writer.text(text);
  writer.writePrefix(fieldNumber, writer.size);
  return writer.take();
}

export function messageField(fieldNumber: number, fields: readonly EncodedField[]): EncodedField {
  for (const field of fields.toReversed()) writer.bytes(field);
  writer.writePrefix(fieldNumber, writer.size);
  return writer.take();
}

export function boolField(fieldNumber: number, value: boolean): EncodedField {
  writer.byte(value ? 1 : 0);
  writer.tag(fieldNumber, 0);
  return writer.take();
}
