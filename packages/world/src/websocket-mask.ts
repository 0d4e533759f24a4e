// The masking of WebSocket frames (RFC 6455, 5.3). `ws` masks byte by byte unless it finds the native module
// `bufferutil`, so the bundles provide this module under that name (scripts/build/bundles.mjs).

const keyBytes = new Uint8Array(4);
const keyWords = new Int32Array(keyBytes.buffer);

/** Applies the four bytes of `key` to `bytes` in place. */
export function unmask(bytes: Uint8Array, key: Uint8Array): void {
  // An Int32Array must begin at a multiple of four.
  const wordsStart = Math.min(-bytes.byteOffset & 3, bytes.length);
  const wordCount = ((bytes.length - wordsStart) >>> 4) * 4;
  maskBytes(bytes, key, 0, wordsStart);
  maskBytes(bytes, key, wordsStart + 4 * wordCount, bytes.length);
  if (wordCount === 0) return;
  for (let index = 0; index < 4; index++) keyBytes[index] = key[(wordsStart + index) & 3] ?? 0;
  maskWords(new Int32Array(bytes.buffer, bytes.byteOffset + wordsStart, wordCount), keyWords[0] ?? 0);
}

/** Writes the first `length` bytes of `source`, masked, to `output` at `offset`. */
export function mask(
  source: Uint8Array,
  key: Uint8Array,
  output: Uint8Array,
  offset: number,
  length: number,
): void {
  output.set(source.subarray(0, length), offset);
  unmask(output.subarray(offset, offset + length), key);
}

function maskBytes(bytes: Uint8Array, key: Uint8Array, start: number, end: number): void {
  for (let index = start; index < end; index++) bytes[index] = (bytes[index] ?? 0) ^ (key[index & 3] ?? 0);
}

/** The loop is unrolled, which doubles its speed. The number of words is a multiple of four. */
function maskWords(words: Int32Array, key: number): void {
  const { length } = words;
  for (let index = 0; index < length; index += 4) {
    words[index] = (words[index] ?? 0) ^ key;
    words[index + 1] = (words[index + 1] ?? 0) ^ key;
    words[index + 2] = (words[index + 2] ?? 0) ^ key;
    words[index + 3] = (words[index + 3] ?? 0) ^ key;
  }
}
