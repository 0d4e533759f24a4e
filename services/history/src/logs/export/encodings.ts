import { isObject } from '@kubelab/api';
import {
  int,
  message,
  nestedMessage,
  ProtobufError,
  ProtobufWriter,
  wireTypes,
} from '@kubelab/wire/protobuf';
import type { AnyValue, KeyValue, LogRecord, ResourceLogs } from './records.js';

/** A wire format for exporting logs over OTLP/HTTP. */
export interface Encoding {
  readonly contentType: 'application/json' | 'application/x-protobuf';
  /** Returns an ExportLogsServiceRequest. */
  encodeRequest(resourceLogs: readonly ResourceLogs[]): string | Uint8Array;
  /** Returns the number of rejected lines in an ExportLogsServiceResponse, or 0 if it cannot be parsed. */
  readRejectedCount(response: Uint8Array): number;
}

const partialSuccessSchema = message({ rejectedLogRecords: int(1) });
const responseSchema = message({ partialSuccess: nestedMessage(1, () => partialSuccessSchema) });

export const encodings: Readonly<Record<'http/protobuf' | 'http/json', Encoding>> = {
  'http/protobuf': {
    contentType: 'application/x-protobuf',
    encodeRequest: (resourceLogs) => {
      const writer = new ProtobufWriter();
      writeEach(writer, 1, resourceLogs, writeResourceLogs);
      return writer.finish();
    },
    readRejectedCount: (reply) => parseRejectedCount(() => responseSchema.decode(reply)),
  },
  'http/json': {
    contentType: 'application/json',
    encodeRequest: (resourceLogs) => JSON.stringify({ resourceLogs }),
    readRejectedCount: (response) => parseRejectedCount(() => JSON.parse(new TextDecoder().decode(response))),
  },
};

function parseRejectedCount(decode: () => unknown): number {
  try {
    const response = decode();
    const { rejectedLogRecords } =
      isObject(response) && isObject(response.partialSuccess) ? response.partialSuccess : {};
    return Math.max(0, Number(rejectedLogRecords) || 0);
  } catch (error) {
    if (error instanceof ProtobufError || error instanceof SyntaxError) return 0;
    throw error;
  }
}

/*
 * The message() schemas support neither fixed64 nor oneof, so the request is written by hand. The numeric
 * arguments are the field numbers in OpenTelemetry's .proto files. A ProtobufWriter writes backwards: the
 * last field first, and each value before its tag.
 */

function writeResourceLogs(writer: ProtobufWriter, { resource, scopeLogs }: ResourceLogs): void {
  writeEach(writer, 2, scopeLogs, (_, { scope, logRecords }) => {
    writeEach(writer, 2, logRecords, writeRecord);
    writeEach(writer, 1, [scope], () => writeText(writer, 1, scope.name));
  });
  writeEach(writer, 1, [resource], () => writeEach(writer, 1, resource.attributes, writeKeyValue));
}

function writeRecord(writer: ProtobufWriter, record: LogRecord): void {
  const { traceId, severityText, severityNumber } = record;
  if (traceId !== undefined) writeEach(writer, 9, [traceId], () => writer.bytes(Buffer.from(traceId, 'hex')));
  writeEach(writer, 6, record.attributes, writeKeyValue);
  writeEach(writer, 5, [record.body], writeValue);
  if (severityText !== undefined) writeText(writer, 3, severityText);
  if (severityNumber !== undefined) writeInt(writer, 2, severityNumber);
  const time = Buffer.allocUnsafe(8);
  time.writeBigUInt64LE(BigInt(record.timeUnixNano));
  writer.bytes(time);
  writer.tag(1, wireTypes.fixed64);
}

function writeKeyValue(writer: ProtobufWriter, { key, value }: KeyValue): void {
  writeEach(writer, 2, [value], writeValue);
  writeText(writer, 1, key);
}

function writeValue(writer: ProtobufWriter, value: AnyValue): void {
  if ('stringValue' in value) writeText(writer, 1, value.stringValue);
  else writeInt(writer, 3, value.intValue);
}

function writeInt(writer: ProtobufWriter, field: number, value: number): void {
  writer.varint(value);
  writer.tag(field, wireTypes.varint);
}

function writeText(writer: ProtobufWriter, field: number, value: string): void {
  writeEach(writer, field, [value], () => writer.text(value));
}

/** Writes each value as a length-delimited field. */
function writeEach<T>(
  writer: ProtobufWriter,
  field: number,
  values: readonly T[],
  write: (writer: ProtobufWriter, value: T) => void,
): void {
  for (const value of values.toReversed()) {
    const sizeBefore = writer.size;
    write(writer, value);
    writer.writePrefix(field, writer.size - sizeBefore);
  }
}
