/**
 * Imitations of how common languages escape or encode a string. The redaction tests use them to check that a
 * password is masked in each form. Quotes around the result are omitted.
 */
export type Encoder = (text: string) => string;

const codePointOf = (character: string): number => character.codePointAt(0) ?? 0;
const toHex = (code: number, width: number): string => code.toString(16).padStart(width, '0');
const toLatin1: Encoder = (text) => Buffer.from(text).toString('latin1');
const toBase64: Encoder = (text) => Buffer.from(text).toString('base64');
const escapeJson: Encoder = (text) => JSON.stringify(text).slice(1, -1);
const escapeUnicode: Encoder = (text) => text.replace(/./gs, (unit) => `\\u${toHex(codePointOf(unit), 4)}`);
const escapeAsciiJson: Encoder = (text) => escapeJson(text).replace(/[^ -~]/g, escapeUnicode);
const percentEncode: Encoder = (text) =>
  Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&');
const createUrlEncoder =
  (unsafePattern: RegExp, encodedSpace = '%20'): Encoder =>
  (text) =>
    text.replace(unsafePattern, (character) => (character === ' ' ? encodedSpace : percentEncode(character)));
const htmlEntities: Readonly<Record<string, string>> = {
  '&': 'amp',
  '<': 'lt',
  '>': 'gt',
  '"': 'quot',
  "'": '#x27',
};

const escapePythonAscii: Encoder = (text) =>
  text
    .replace(text.includes('"') ? /[\\']/g : /\\/g, '\\$&')
    .replaceAll('\t', '\\t')
    .replace(/[^ -~]/gu, (character) => {
      const code = codePointOf(character);
      if (code > 0xffff) return `\\U${toHex(code, 8)}`;
      return code > 0xff ? escapeUnicode(character) : `\\x${toHex(code, 2)}`;
    });

export const escapingEncoders: Readonly<Record<string, Encoder>> = {
  'node encodeURIComponent': encodeURIComponent,
  'node encodeURI': encodeURI,
  'node URL.password': (password) => Object.assign(new URL('postgres://app@db'), { password }).password,
  'node JSON.stringify': escapeJson,
  'python quote': createUrlEncoder(/[^\w.~/-]/gu),
  'python quote_plus': createUrlEncoder(/[^\w.~-]/gu, '+'),
  'python json.dumps': escapeAsciiJson,
  'python ascii': escapePythonAscii,
  'python bytes': (text) => escapePythonAscii(toLatin1(text)),
  'python html.escape': (text) => text.replace(/[&<>"']/g, (character) => `&${htmlEntities[character]};`),
  'python shlex.quote': (text) => text.replaceAll("'", `'"'"'`),
  'java URLEncoder': createUrlEncoder(/[^\w.*-]/gu, '+'),
  'java Properties': (text) =>
    text
      .replace(/[\\=:#!]/g, '\\$&')
      .replaceAll('\t', '\\t')
      .replace(/[^ -~]/g, (unit) => `\\u${toHex(codePointOf(unit), 4).toUpperCase()}`),
  'java US_ASCII': (text) => text.replace(/\P{ASCII}/gu, '?'),
  'perl Data::Dumper': (text) =>
    text
      .replace(/[\\"$@]/g, '\\$&')
      .replaceAll('\t', '\\t')
      .replace(/[^ -~]/gu, (character) => `\\x{${toHex(codePointOf(character), 1)}}`),
  'perl quotemeta': (text) => toLatin1(text).replace(/\W/g, '\\$&'),
  'go json.Marshal': (text) => escapeJson(text).replace(/[<>&]/g, escapeUnicode),
  'php json_encode': (text) => escapeAsciiJson(text).replaceAll('/', '\\/'),
  'sql literal': (text) => text.replaceAll("'", "''"),
};

export const blockEncoders: Readonly<Record<string, Encoder>> = {
  'python b64encode': toBase64,
  'python hex': (text) => Buffer.from(text).toString('hex'),
  'java Base64 URL': (text) => Buffer.from(text).toString('base64url'),
  'perl encode_base64': (text) => toBase64(text).replace(/.{76}(?=.)/g, '$&\n'),
};

/**
 * Ways to escape a single character. Tests mix them at random to cover encoders that are not listed above.
 */
export const characterEncoders: readonly Encoder[] = [
  (character) => character,
  (character) => character.replace(' ', '+'),
  percentEncode,
  (character) => percentEncode(character).toLowerCase(),
  escapeUnicode,
  (character) => `\\u{${toHex(codePointOf(character), 1).toUpperCase()}}`,
  (character) => `&#${codePointOf(character)};`,
  (character) =>
    Array.from(Buffer.from(character), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join(''),
];
