/**
 * Encodes text as the value of an HTTP header. Go's clients and servers use UTF-8 bytes there. Node.js writes
 * one byte per character and throws at characters beyond Latin-1, so each UTF-8 byte becomes one character.
 * Control characters are not removed, so Node.js still rejects them.
 */
export function encodeHeaderValue(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/**
 * A header cannot contain control characters, and receivers remove spaces at both ends, so ` system:masters`
 * would arrive as another group.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for.
const headerSafePattern = /^(?![ \t])[^\x00-\x1f\x7f]+(?<![ \t])$/;

/** Whether a name passes through an HTTP header unchanged. Other names must not be sent. */
export function isHeaderSafe(name: string): boolean {
  return headerSafePattern.test(name);
}

const closeReasonBytesMax = 123;

/**
 * Cuts text to the length that the close frame of a WebSocket can hold (RFC 6455, 5.5); the ws library throws
 * if the reason is longer.
 */
export function truncateCloseReason(text: string): string {
  const { read: charactersRead } = new TextEncoder().encodeInto(text, new Uint8Array(closeReasonBytesMax));
  return text.slice(0, charactersRead);
}
