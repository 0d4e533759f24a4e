export type Fields = Readonly<Record<string, unknown>>;

const decodedBytesMax = 256 * 1024;

export type BodyParser = (bytes: Uint8Array) => unknown;

const decoder = new TextDecoder();
const parseJson: BodyParser = (bytes) => JSON.parse(decoder.decode(bytes));

/**
 * Parses a message body for display and passes it through `redact`, which removes secrets. Returns a
 * placeholder text if the body is too large, or is not an object or array.
 */
export function decodeForDisplay(
  bytes: Uint8Array,
  redact: (value: object) => unknown,
  parse = parseJson,
): unknown {
  if (bytes.byteLength === 0) return undefined;
  if (bytes.byteLength > decodedBytesMax) return `(${bytes.byteLength} bytes, too large to show)`;
  const placeholder = `(${bytes.byteLength} bytes in a form that is not shown)`;
  try {
    const value = parse(bytes);
    return typeof value === 'object' && value !== null ? redact(value) : placeholder;
  } catch {
    // The error of a parser quotes its input, so it must not be shown or logged.
    return placeholder;
  }
}
