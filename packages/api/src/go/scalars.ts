// Formats strings and numbers as Go does, so that error messages match those of Kubernetes.

const shortEscapes: Readonly<Record<string, string>> = { '\x07': '\\a', '\v': '\\v' };

/** Quotes a text like Go's `%q`, which makes invisible characters visible. */
export function goQuote(text: string): string {
  const escaped = text.replace(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, (character) => {
    const shortEscape = shortEscapes[character] ?? JSON.stringify(character).slice(1, -1);
    if (/^\\.$/.test(shortEscape)) return shortEscape;
    const code = character.codePointAt(0) ?? 0;
    const [letter, digitCount] = code < 0x80 ? ['x', 2] : code < 0x10000 ? ['u', 4] : ['U', 8];
    return `\\${letter}${code.toString(16).padStart(digitCount, '0')}`;
  });
  return `"${escaped}"`;
}

/** Formats a float like Go's `%v`: `0.5`, `1e-05`. */
export function formatGoFloat(value: number): string {
  return value !== 0 && Math.abs(value) < 1e-4
    ? value.toExponential().replace(/-(\d)$/, '-0$1')
    : String(value);
}
