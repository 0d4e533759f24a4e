/**
 * All control characters except tab and line feed. C1 characters are included, because terminals treat them
 * as escape sequences, and the two Unicode characters that override text direction are included too.
 */
const controlCharacters = /[^\P{Cc}\t\n]|[\u202d\u202e]/gu;

/**
 * Makes a text safe for terminals: characters that could move the cursor, change colours or rename the
 * window become visible. ESC and CR are printed as by kubectl (`^[`, `\r`;
 * cli-runtime/pkg/printers/terminal.go), others as in JSON (`\u0007`).
 */
export function printable(text: string): string {
  return text.replace(controlCharacters, (character) => {
    if (character === '\x1b') return '^[';
    if (character === '\r') return '\\r';
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}
