/** The placeholder for a redacted value in the history, in reports and in component logs. */
export const hiddenValue = '(not kept)';

/**
 * Words that mark a name as a credential. `shortWords` are listed separately because they also occur inside
 * harmless words, such as `bypass` and `monkey`.
 */
const longWords =
  'passw(?:or)?d|passphrase|requirepass|masterauth|secret|token|credentials?|authorization|bearer|(?:api|access|private|secret)key';
const shortWords = 'pass|pwd?|jwt|dsn|auth|key';
export const credentialWords = `${longWords}|${shortWords}`;

const mentionPattern = new RegExp(`${credentialWords}|private|cert`, 'i');
const credentialSuffix = new RegExp(`(?:${longWords}|(?<![a-z])(?:${shortWords}))$`, 'i');

/**
 * Credentials that are recognizable in any sentence. Capture group 1 is a prefix that stays unmasked. Every
 * repetition that can fail is bounded, so the work is linear in the length of the text.
 */
const credentialPatterns = [
  /()-----BEGIN [A-Z ]{0,30}PRIVATE KEY.*/gs,
  // A JWT.
  /()\beyJ[\w-]{8,500}\.[\w.-]+/g,
  // A URL with a password, or with a token in place of the user.
  /(:\/\/[^\s:/@"]{0,200}:)[^\s"]{1,300}(?=@(?!sha\d+:))/g,
  /(:\/\/)[^\s:/@"]{1,300}(?=@)/g,
  // The connection string of Go's MySQL driver.
  /(:)[^\s:"]{1,200}(?=@(?:tcp|unix)\()/g,
  /(Bearer |Authorization: Basic )[\w.~+/=-]+/g,
];
/** Any PEM block, the start of a JWT, a bootstrap token, `user:password@`, and a URL query. */
const suspiciousPattern =
  /-----BEGIN|eyJ[\w-]{8}|^[a-z\d]{6}\.[a-z\d]{16}$|:[^\s:/@]{1,300}@(?!sha\d+:)|\?[^\s=]{1,100}=/;

/**
 * This pattern and `assignmentPattern` match a name and the separator before its value, as in `--token=` and
 * `password: `.
 */
const flagOrQueryPattern = /(?<![\w-])--([\w.-]{1,100})(?:=| (?!-)|",(?="[^-]))|[?&]([\w.-]{1,100})=/g;
const assignmentPattern = /(?<![\w.-])([\w.-]{1,100})(?:\\?["'])?(?: ?= ?|: |:(?=\\?["']))/g;
/**
 * Matches the value after such a name. It skips booleans, nested objects and variable references, which are
 * not credentials.
 */
const valuePattern =
  /(?!(?:true|false|null)\b|[{[]|"?(?:\$[({]|\$[A-Z_]+\b|\(not kept\)))(?:"(?:[^"\\\n]|\\.){0,2000}"|'[^'\n]{0,2000}'|(?:\\?")?[^\s"]+)/y;

/** True for `DB_PW`, `signing-key` and `apiKey`, but not for `TOKEN_PATH`. */
export function isCredentialName(name: string): boolean {
  // Selectors, tolerations and most examples have a plain `key`.
  return name !== 'key' && credentialSuffix.test(name.replace(/([a-z])([A-Z])/g, '$1_$2'));
}

/** A wider test than isCredentialName, for callers that hide a value when in doubt. */
export function mentionsCredential(text: string): boolean {
  return mentionPattern.test(text);
}

/** A wider test than redactText, for callers that hide a value when in doubt. */
export function resemblesCredential(text: string): boolean {
  return suspiciousPattern.test(text) || redactText(text) !== text;
}

/** Masks unmistakable credentials. It leaves object names, images and selectors in a sentence intact. */
export function redactText(text: string): string {
  return redactSentence(text, []);
}

/** Like redactText, but also masks the ranges in `knownRanges`. */
export function redactSentence(text: string, knownRanges: readonly Range[]): string {
  return maskRanges(text, [...knownRanges, ...findCredentialRanges(text)]);
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

/**
 * For configuration and program output: also masks `password=VALUE`, `"token": "VALUE"` and the ranges in
 * `knownRanges`. Every rule sees the original text, because a partly masked credential is no longer
 * recognizable.
 */
export function redactFreeText(text: string, knownRanges: readonly Range[] = []): string {
  return maskRanges(text, [
    ...knownRanges,
    ...findCredentialRanges(text),
    ...findNamedValues(text, assignmentPattern),
  ]);
}

function findCredentialRanges(text: string): Range[] {
  const ranges = findNamedValues(text, flagOrQueryPattern);
  for (const pattern of credentialPatterns) {
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text))
      ranges.push({ start: match.index + (match[1]?.length ?? 0), end: pattern.lastIndex });
  }
  return ranges;
}

function findNamedValues(text: string, namePattern: RegExp): Range[] {
  const ranges: Range[] = [];
  for (const match of text.matchAll(namePattern)) {
    if (match.index < (ranges.at(-1)?.end ?? 0) || !isCredentialName(match[1] ?? match[2] ?? '')) continue;
    const start = match.index + match[0].length;
    valuePattern.lastIndex = start;
    if (valuePattern.test(text)) ranges.push({ start, end: valuePattern.lastIndex });
  }
  return ranges;
}

/** Ranges that overlap or touch get one mask. */
function maskRanges(text: string, ranges: readonly Range[]): string {
  let result = '';
  let maskedUntil = 0;
  for (const { start, end } of mergeRanges(ranges)) {
    result += `${text.slice(maskedUntil, start)}${hiddenValue}`;
    maskedUntil = end;
  }
  return result + text.slice(maskedUntil);
}

/** Sorts the ranges, and joins those that overlap or touch. */
export function mergeRanges(ranges: readonly Range[]): Range[] {
  const merged: { start: number; end: number }[] = [];
  for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
    const last = merged.at(-1);
    if (last !== undefined && start <= last.end) last.end = Math.max(last.end, end);
    else merged.push({ start, end });
  }
  return merged;
}

export function findRanges(text: string, pattern: RegExp): Range[] {
  return Array.from(text.matchAll(pattern), (match) => ({
    start: match.index,
    end: match.index + match[0].length,
  }));
}
