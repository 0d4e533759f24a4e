import type { ApiCall } from './contract.js';

/** Headers by lower-case name. A header that was sent several times has a list of values. */
export type ReceivedHeaders = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Headers that concern only one connection (RFC 9110, 7.6.1), so proxies do not pass them on. */
export const hopByHopHeaders: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/**
 * Whether this is an X-Remote-* header. Extension servers trust these headers for authentication, so a
 * client's values must never be forwarded.
 */
export function isIdentityHeader(name: string): boolean {
  return name.toLowerCase().startsWith('x-remote-');
}

/** Converts received headers to those of an ApiCall, for all transports. */
export function toCallHeaders(receivedHeaders: ReceivedHeaders): Pick<ApiCall, 'headers' | 'repeated'> {
  const headers: Record<string, string> = {};
  const repeated: Record<string, readonly string[]> = {};
  for (const name in receivedHeaders) {
    const value = receivedHeaders[name];
    if (value === undefined) continue;
    headers[name] = typeof value === 'string' ? value : value.join(', ');
    if (typeof value !== 'string' && name.startsWith('impersonate-')) repeated[name] = value;
  }
  return { headers, repeated };
}

const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes header values as UTF-8, which Go's clients send and Node.js reads as Latin-1. Values
 * that are not UTF-8 stay unchanged.
 */
export function decodeUtf8Header(value: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: ASCII needs no decoding.
  if (/^[\x00-\x7f]*$/.test(value)) return value;
  try {
    return decoder.decode(Buffer.from(value, 'latin1'));
  } catch {
    return value;
  }
}
