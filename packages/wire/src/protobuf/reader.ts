import { ByteReader } from '../bytes.js';

/** The input is not a valid message of the expected type. */
export class ProtobufError extends Error {
  override readonly name = 'ProtobufError';
}

/** How a field's value is encoded (https://protobuf.dev/programming-guides/encoding/). */
export const wireTypes = { varint: 0, fixed64: 1, lengthDelimited: 2, fixed32: 5 } as const;

/**
 * Deepest nesting of messages, so that hostile input cannot exhaust the stack. etcd's own messages nest 4
 * deep, and 2 more for each nested txn.
 */
const depthMax = 64;

/** Decodes a message. Byte fields are views of the input. Throws ProtobufError for invalid input. */
export class ProtobufReader extends ByteReader {
  readonly #depth: number;

  constructor(buffer: Uint8Array, offset?: number, end?: number, depth = 0) {
    super(buffer, offset, end);
    this.#depth = depth;
    if (depth > depthMax) throw this.createError(`messages nested deeper than ${depthMax}`);
  }

  protected override createError(message: string): ProtobufError {
    return new ProtobufError(message);
  }

  /**
   * Clamps to the range of safe integers, instead of throwing. That is harmless for limits and revisions,
   * whose real values never get so large.
   */
  protected override handleOverflow(value: number): number {
    return value < 0 ? Number.MIN_SAFE_INTEGER : Number.MAX_SAFE_INTEGER;
  }

  /** Returns a reader for the content of a length-delimited field; this reader continues after it. */
  subReader(): ProtobufReader {
    const length = this.uint();
    const start = this.offset;
    this.skipBytes(length);
    return new ProtobufReader(this.buffer, start, this.offset, this.#depth + 1);
  }

  /** Skips a field's value. */
  skipField(wireType: number): void {
    if (wireType === wireTypes.varint) this.bigUint();
    else if (wireType === wireTypes.lengthDelimited) this.skipBytes(this.uint());
    else if (wireType === wireTypes.fixed64) this.skipBytes(8);
    else if (wireType === wireTypes.fixed32) this.skipBytes(4);
    else throw this.createError(`no such wire type: ${wireType}`);
  }
}
