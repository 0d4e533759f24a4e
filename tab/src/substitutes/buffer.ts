import { Buffer } from 'buffer/index.js';

/*
 * Replaces node:buffer in the browser bundle. It extends the npm package `buffer` with two features of
 * Node.js: base64url, and Uint8Array arguments in place of Buffers. UTF-8 conversion uses the browser's
 * codecs, which are much faster.
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const { from, byteLength } = Buffer;
const { toString: originalToString, write, indexOf } = Buffer.prototype;

const isUtf8 = (encoding: unknown) => encoding === undefined || encoding === 'utf8' || encoding === 'utf-8';
const asBuffer = (bytes: Uint8Array): Buffer =>
  Reflect.apply(from, Buffer, [bytes.buffer, bytes.byteOffset, bytes.byteLength]);

Object.assign(Buffer, {
  from(value: unknown, encoding?: unknown, length?: number): Buffer {
    if (typeof value === 'string' && isUtf8(encoding)) return asBuffer(encoder.encode(value));
    return Reflect.apply(from, Buffer, [value, encoding === 'base64url' ? 'base64' : encoding, length]);
  },
  byteLength(value: string, encoding?: string): number {
    if (typeof value !== 'string' || !isUtf8(encoding)) return byteLength(value, encoding);
    return /[\u0080-\uffff]/.test(value) ? encoder.encode(value).length : value.length;
  },
});

Object.assign(Buffer.prototype, {
  toString(this: Buffer, encoding?: string, start = 0, end = this.length): string {
    if (isUtf8(encoding))
      return decoder.decode(
        new Uint8Array(this.buffer, this.byteOffset, this.length).subarray(
          Math.max(0, start),
          Math.max(0, end),
        ),
      );
    if (encoding !== 'base64url') return originalToString.call(this, encoding, start, end);
    return originalToString
      .call(this, 'base64', start, end)
      .replaceAll('+', '-')
      .replaceAll('/', '_')
      .replaceAll('=', '');
  },
  write(this: Buffer, text: string, ...rest: unknown[]): number {
    if (!isUtf8(rest.find((argument) => typeof argument === 'string')))
      return Reflect.apply(write, this, [text, ...rest]);
    const [offset = 0, length = this.length] = rest.filter((argument) => typeof argument === 'number');
    const destination = new Uint8Array(
      this.buffer,
      this.byteOffset + offset,
      Math.min(length, this.length - offset),
    );
    return encoder.encodeInto(text, destination).written;
  },
  equals(this: Buffer, other: Uint8Array): boolean {
    return this.length === other.length && Buffer.compare(this, other) === 0;
  },
  indexOf(this: Buffer, value: string | number | Uint8Array, offset?: number, encoding?: string): number {
    return indexOf.call(this, typeof value === 'object' ? asBuffer(value) : value, offset, encoding);
  },
  copy(this: Buffer, target: Uint8Array, targetStart = 0, start = 0, end = this.length): number {
    const length = Math.min(Math.min(end, this.length) - start, target.length - targetStart);
    if (length <= 0) return 0;
    target.set(new Uint8Array(this.buffer, this.byteOffset + start, length), targetStart);
    return length;
  },
});

export { Buffer };
