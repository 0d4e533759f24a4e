import { concatBytes } from '@kubelab/world/helpers';

/**
 * Frames of SPDY/3.1 (https://www.chromium.org/spdy/spdy-protocol/spdy-protocol-draft3-1/, section 2.2). A
 * control frame is `[1 bit set, 15 bits version][u16 type][u8 flags][u24 length]`, a data frame `[u31
 * stream][u8 flags][u24 length]`; big endian.
 */
export type Frame =
  | { readonly type: 'data'; readonly stream: number; readonly fin: boolean; readonly payload: Uint8Array }
  | {
      readonly type: 'synStream' | 'synReply' | 'headers';
      readonly stream: number;
      readonly fin: boolean;
      /** The headers, still compressed. */
      readonly block: Uint8Array;
    }
  | { readonly type: 'reset'; readonly stream: number; readonly status: number }
  | { readonly type: 'ping'; readonly id: number }
  | { readonly type: 'goAway' }
  /**
   * Frames that need no response, such as SETTINGS and WINDOW_UPDATE. Kubernetes
   * does not use SPDY's flow control.
   */
  | { readonly type: 'other' };

export const resetStatus = { refusedStream: 3 } as const;

/** Kubernetes' clients send up to 32 KiB at once. */
const frameBytesMax = 2 ** 20;
const payloadBytesMax = 64 * 1024;
const headerBytes = 8;
const finFlag = 1;
const spdyVersion = 3;
const controlFrameTypes = { synStream: 1, synReply: 2, reset: 3, ping: 6, goAway: 7, headers: 8 } as const;

export class SpdyError extends Error {
  override readonly name = 'SpdyError';
}

/** Splits a stream of bytes into frames. Only a frame that spans several chunks is copied, and only once. */
export class FrameReader {
  /** Has the size of a header until the header is complete, and then the size of its frame. */
  #partial: Uint8Array = new Uint8Array(headerBytes);
  #filledBytes = 0;

  push(chunk: Uint8Array): Frame[] {
    const frames: Frame[] = [];
    for (let rest = chunk; rest.length > 0; ) {
      const size = this.#filledBytes === 0 && rest.length >= headerBytes ? frameSizeOf(rest) : Infinity;
      const piece = rest.subarray(0, size <= rest.length ? size : this.#partial.length - this.#filledBytes);
      rest = rest.subarray(piece.length);
      const frame = piece.length === size ? piece : this.#append(piece);
      if (frame !== undefined) frames.push(parseFrame(viewOf(frame), frame.subarray(headerBytes)));
    }
    return frames;
  }

  /** Returns the frame if the piece completes it. */
  #append(piece: Uint8Array): Uint8Array | undefined {
    const partial = this.#partial;
    partial.set(piece, this.#filledBytes);
    this.#filledBytes += piece.length;
    if (this.#filledBytes < partial.length) return undefined;
    const size = frameSizeOf(partial);
    if (size > partial.length) {
      this.#partial = new Uint8Array(size);
      this.#partial.set(partial);
      return undefined;
    }
    this.#partial = new Uint8Array(headerBytes);
    this.#filledBytes = 0;
    return partial;
  }
}

function frameSizeOf(header: Uint8Array): number {
  const length = viewOf(header).getUint32(4) & 0xff_ffff;
  if (length > frameBytesMax)
    throw new SpdyError(`a frame of ${length} bytes exceeds the limit of ${frameBytesMax}`);
  return headerBytes + length;
}

function parseFrame(header: DataView, body: Uint8Array): Frame {
  const firstWord = header.getUint32(0);
  const fin = (header.getUint8(4) & finFlag) !== 0;
  if (firstWord < 0x8000_0000) return { type: 'data', stream: firstWord, fin, payload: body };
  const version = (firstWord >>> 16) & 0x7fff;
  if (version !== spdyVersion)
    throw new SpdyError(`SPDY version ${version} is not supported; expected version 3`);
  const view = viewOf(body);
  const readStreamId = () => requireLength(body, 4) && view.getUint32(0) & 0x7fff_ffff;
  switch (firstWord & 0xffff) {
    case controlFrameTypes.synStream:
      requireLength(body, 10);
      return { type: 'synStream', stream: readStreamId(), fin, block: body.subarray(10) };
    case controlFrameTypes.synReply:
      return { type: 'synReply', stream: readStreamId(), fin, block: body.subarray(4) };
    case controlFrameTypes.headers:
      return { type: 'headers', stream: readStreamId(), fin, block: body.subarray(4) };
    case controlFrameTypes.reset:
      requireLength(body, 8);
      return { type: 'reset', stream: readStreamId(), status: view.getUint32(4) };
    case controlFrameTypes.ping:
      requireLength(body, 4);
      return { type: 'ping', id: view.getUint32(0) };
    case controlFrameTypes.goAway:
      return { type: 'goAway' };
    default:
      return { type: 'other' };
  }
}

function requireLength(body: Uint8Array, bytes: number): number {
  if (body.length < bytes) throw new SpdyError(`a frame's body of ${body.length} bytes; ${bytes} are needed`);
  return bytes;
}

export function synStreamFrame(stream: number, block: Uint8Array, fin: boolean): Uint8Array {
  const fields = new Uint8Array(10);
  viewOf(fields).setUint32(0, stream);
  return controlFrame(controlFrameTypes.synStream, fin ? finFlag : 0, [fields, block]);
}

export function synReplyFrame(stream: number, block: Uint8Array): Uint8Array {
  return controlFrame(controlFrameTypes.synReply, 0, [encodeUint32s(stream), block]);
}

export function resetFrame(stream: number, status: number): Uint8Array {
  return controlFrame(controlFrameTypes.reset, 0, [encodeUint32s(stream, status)]);
}

export function pingFrame(id: number): Uint8Array {
  return controlFrame(controlFrameTypes.ping, 0, [encodeUint32s(id)]);
}

/** Splits a payload into frames. */
export function dataFrames(stream: number, payload: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = [];
  for (let offset = 0; offset < payload.length; offset += payloadBytesMax) {
    const piece = payload.subarray(offset, offset + payloadBytesMax);
    parts.push(encodeUint32s(stream, piece.length), piece);
  }
  return Buffer.concat(parts);
}

export function finFrame(stream: number): Uint8Array {
  return encodeUint32s(stream, finFlag << 24);
}

function controlFrame(type: number, flags: number, body: readonly Uint8Array[]): Uint8Array {
  const length = body.reduce((sum, part) => sum + part.length, 0);
  return concatBytes([
    encodeUint32s((0x8000_0000 | (spdyVersion << 16) | type) >>> 0, (flags << 24) | length),
    ...body,
  ]);
}

function encodeUint32s(...values: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(4 * values.length);
  const view = viewOf(bytes);
  for (const [index, value] of values.entries()) view.setUint32(4 * index, value);
  return bytes;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
