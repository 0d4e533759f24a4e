import { bigVarintBytes, varintBytes, writeBigVarint, writeVarint } from '../varint.js';
import { wireTypes } from './reader.js';

const initialBytes = 256;
/** Up to this length, a loop copies a text faster than the two native calls that UTF-8 needs. */
const loopCopyLengthMax = 64;
/** Larger buffers are released by take(). */
const retainedBytesMax = 256 * 1024;
/**
 * Free space in front of the content after growth, so that the few fields still
 * to come cause no further copy.
 */
const headroomBytes = 256;

/**
 * Encodes protobuf backwards, from the end of the buffer to its front. The length of a message is then known
 * when its length field is written, so one pass without copies is enough. A field is written as its value,
 * its length, then its tag.
 */
export class ProtobufWriter {
  #buffer = Buffer.allocUnsafe(initialBytes);
  #contentStart = initialBytes;

  /** Number of written bytes. */
  get size(): number {
    return this.#buffer.length - this.#contentStart;
  }

  byte(value: number): void {
    const offset = this.#reserve(1);
    this.#buffer[offset] = value;
  }

  bytes(value: Uint8Array): void {
    const offset = this.#reserve(value.byteLength);
    this.#buffer.set(value, offset);
  }

  /** Like bytes(), for a part of `source`. */
  writeRange(source: Uint8Array, start: number, end: number): void {
    let offset = this.#reserve(end - start);
    const buffer = this.#buffer;
    if (end - start > loopCopyLengthMax) buffer.set(source.subarray(start, end), offset);
    else
      for (let sourceOffset = start; sourceOffset < end; sourceOffset += 1)
        buffer[offset++] = source[sourceOffset] ?? 0;
  }

  text(value: string): void {
    if (value.length <= loopCopyLengthMax && this.#tryWriteAscii(value)) return;
    const offset = this.#reserve(Buffer.byteLength(value));
    this.#buffer.write(value, offset);
  }

  /** A whole number between -2^53 and 2^53. Negative numbers take 10 bytes (64-bit two's complement). */
  varint(value: number): void {
    // Most tags and lengths have one byte.
    if (value >= 0 && value < 0x80 && this.#contentStart > 0) {
      this.#contentStart -= 1;
      this.#buffer[this.#contentStart] = value;
      return;
    }
    if (value < 0) {
      this.bigVarint(BigInt.asUintN(64, BigInt(value)));
      return;
    }
    const offset = this.#reserve(varintBytes(value));
    writeVarint(this.#buffer, offset, value);
  }

  /** A whole number from 0 to 2^64 - 1. */
  bigVarint(value: bigint): void {
    const offset = this.#reserve(bigVarintBytes(value));
    writeBigVarint(this.#buffer, offset, value);
  }

  double(value: number): void {
    const offset = this.#reserve(8);
    this.#buffer.writeDoubleLE(value, offset);
  }

  tag(field: number, wireType: number): void {
    this.varint(field * 8 + wireType);
  }

  /** Writes the length and tag of a length-delimited field whose value is the last `size` bytes. */
  writePrefix(field: number, size: number): void {
    this.varint(size);
    this.tag(field, wireTypes.lengthDelimited);
  }

  /** Returns the written bytes. The writer must not be used afterwards. */
  finish(): Buffer {
    return this.#buffer.subarray(this.#contentStart);
  }

  /** Returns a copy of the `size` bytes that were written last. */
  copyLatest(size: number): Uint8Array {
    return new Uint8Array(this.#buffer.subarray(this.#contentStart, this.#contentStart + size));
  }

  /** Returns a copy of the written bytes and empties the writer. */
  take(): Uint8Array {
    const copy = new Uint8Array(this.#buffer.subarray(this.#contentStart));
    if (this.#buffer.length > retainedBytesMax) this.#buffer = Buffer.allocUnsafe(initialBytes);
    this.#contentStart = this.#buffer.length;
    return copy;
  }

  /** Returns false, and writes nothing, if the text has non-ASCII characters. */
  #tryWriteAscii(value: string): boolean {
    const start = this.#reserve(value.length);
    const buffer = this.#buffer;
    let allBits = 0;
    for (let offset = 0; offset < value.length; offset += 1) {
      const code = value.charCodeAt(offset);
      allBits |= code;
      buffer[start + offset] = code;
    }
    if (allBits >= 0x80) this.#contentStart += value.length;
    return allBits < 0x80;
  }

  /** Moves the front of the content by `size` bytes and returns its new position. May replace the buffer. */
  #reserve(size: number): number {
    if (size > this.#contentStart) {
      const usedBytes = this.size;
      const newBuffer = Buffer.allocUnsafe(
        Math.max(2 * this.#buffer.length, usedBytes + size + headroomBytes),
      );
      this.#buffer.copy(newBuffer, newBuffer.length - usedBytes, this.#contentStart);
      this.#contentStart = newBuffer.length - usedBytes;
      this.#buffer = newBuffer;
    }
    this.#contentStart -= size;
    return this.#contentStart;
  }
}
