/**
 * Parses and prints JSON without losing integer precision. Custom resources can contain 64-bit integers, but
 * a JavaScript number holds only 53 bits, so larger integers become bigints. JSON without a long run of
 * digits takes the fast path, plain JSON.parse.
 */
const stringOrNumberPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/**
 * Prefix of the strings that temporarily replace bigints. A real string that starts with this character is
 * escaped by doubling it.
 */
const bigintMarker = '\u0001';
const escapedMarker = '"\\u0001';

/** Integers with fewer digits are always exact. */
const digitsMin = 16;

/**
 * Whether the text has a run of 16 digits. Sampling every 16th character is enough to hit any such run. This
 * takes at most a twentieth of the time of JSON.parse.
 */
function hasLongNumber(text: string): boolean {
  const isDigit = (at: number) => {
    const code = text.charCodeAt(at);
    return code >= 48 && code <= 57;
  };
  for (let at = digitsMin - 1; at < text.length; at += digitsMin) {
    if (!isDigit(at)) continue;
    let [start, end] = [at, at + 1];
    while (isDigit(start - 1)) start -= 1;
    while (isDigit(end)) end += 1;
    if (end - start >= digitsMin) return true;
  }
  return false;
}

/** Throws SyntaxError like JSON.parse. */
export function parseExact(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!hasLongNumber(text)) return value;
  let hasBigint = false;
  const markedJson = text.replace(stringOrNumberPattern, (token) => {
    if (token.startsWith('"'))
      return token.startsWith(escapedMarker) ? escapedMarker + token.slice(1) : token;
    const integer = parseExactNumber(token);
    if (typeof integer !== 'bigint') return token;
    hasBigint = true;
    return `${escapedMarker}${token}"`;
  });
  return hasBigint ? restoreBigints(JSON.parse(markedJson)) : value;
}

/** Returns a bigint if the text is an int64 that no number holds exactly, else a number. */
export function parseExactNumber(text: string): number | bigint {
  const number = Number(text);
  if (!/^-?\d{16,19}$/.test(text) || Number.isSafeInteger(number)) return number;
  const integer = BigInt(text);
  return BigInt.asIntN(64, integer) === integer ? integer : number;
}

function restoreBigints(value: unknown): unknown {
  if (typeof value === 'string') {
    if (!value.startsWith(bigintMarker)) return value;
    return value.startsWith(bigintMarker, 1) ? value.slice(1) : BigInt(value.slice(1));
  }
  if (Array.isArray(value)) return value.map(restoreBigints);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, item]) => [key.startsWith(bigintMarker) ? key.slice(1) : key, restoreBigints(item)]),
  );
}

/** JSON.stringify for values that may contain bigints. */
export function jsonText(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent) ?? 'null';
  } catch (error) {
    // JSON.stringify throws a TypeError for bigints, which the slower path below handles.
    if (!(error instanceof TypeError)) throw error;
  }
  const markedJson = JSON.stringify(
    value,
    (_key, item: unknown) => {
      if (typeof item === 'bigint') return bigintMarker + item;
      return typeof item === 'string' && item.startsWith(bigintMarker) ? bigintMarker + item : item;
    },
    indent,
  );
  return markedJson.replace(stringOrNumberPattern, (token, at: number) => {
    const isKey = markedJson.charAt(at + token.length) === ':';
    if (isKey || !token.startsWith(escapedMarker)) return token;
    const afterMarker = token.slice(escapedMarker.length);
    return afterMarker.startsWith('\\u0001') ? `"${afterMarker}` : afterMarker.slice(0, -1);
  });
}
