import { encodeHeaderValue } from '@kubelab/world';

/** Maximum length of all warnings together, like in apiserver/pkg/endpoints/filters/warning.go. */
const totalCharactersMax = 4 * 1024;
/** Maximum length of each warning if all together exceed the limit. */
const itemCharactersMax = 256;

/**
 * Builds a Warning header (RFC 7234, 5.5) without duplicates, or returns undefined if there are no warnings.
 * Like NewWarningHeader in apimachinery/pkg/util/net, it uses UTF-8 and omits texts with control characters.
 */
export function warningHeader(warnings: readonly string[]): string | undefined {
  const texts = [...new Set(warnings)].filter((text) => text !== '' && !/\p{Cc}/u.test(text));
  const exceedsLimit = texts.reduce((sum, text) => sum + [...text].length, 0) > totalCharactersMax;
  const includedTexts = exceedsLimit ? truncateWarnings(texts) : texts;
  if (includedTexts.length === 0) return undefined;
  const quoted = includedTexts.map((text) => `299 - "${text.replace(/["\\]/g, '\\$&')}"`);
  return encodeHeaderValue(quoted.join(', '));
}

/** Shortens each warning, and omits the last ones if they still exceed the total limit. */
function truncateWarnings(texts: readonly string[]): string[] {
  const includedTexts: string[] = [];
  let remainingCharacters = totalCharactersMax;
  for (const text of texts) {
    const characters = [...text].slice(0, itemCharactersMax);
    remainingCharacters -= characters.length;
    if (remainingCharacters < 0) break;
    includedTexts.push(characters.join(''));
  }
  return includedTexts;
}
