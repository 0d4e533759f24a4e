import { durationMs } from '@kubelab/world/duration';
import { getField } from '../json/json.js';
import { canonicalCidr, isIP, parseCidr, standardIp } from '../values/ip.js';

/**
 * The string formats that Kubernetes validates in custom resources (go-openapi's strfmt). Other formats are
 * only documentation.
 * https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#validation
 */
const validatorsByFormat: Readonly<Record<string, (text: string) => boolean>> = {
  datetime: (text) =>
    isDate(text.slice(0, 10)) &&
    /^t([01]\d|2[0-3])(:[0-5]\d){2}(.\d+)?(z|[+-]\d\d:\d\d)$/i.test(text.slice(10)),
  date: isDate,
  duration: isDuration,
  password: () => true,
  byte: (text) => text.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(text),
  uuid: (text) => uuidPattern('[0-9a-f]').test(text),
  uuid3: (text) => uuidPattern('3').test(text),
  uuid4: (text) => uuidPattern('4', '[89ab]').test(text),
  uuid5: (text) => uuidPattern('5', '[89ab]').test(text),
  email: isEmail,
  hostname: isHostname,
  ipv4: (text) => text.includes('.') && isIP(standardIp(text)) !== 0,
  ipv6: (text) => isIP(text) === 6 && !text.includes('%'),
  cidr: (text) => parseCidr(canonicalCidr(text)) !== undefined,
  mac: (text) =>
    [12, 16, 40].includes(text.replace(/[:.-]/g, '').length) &&
    /^(xx(:xx)+|xx(-xx)+|xxxx(\.xxxx)+)$/.test(text.replaceAll('x', '?').replace(/[\da-f]/gi, 'x')),
  uri: isUri,
  bsonobjectid: (text) => /^[0-9a-fA-F]{24}$/.test(text),
  hexcolor: (text) => /^#?([0-9a-fA-F]{3}|[0-9a-fA-F]{6})$/.test(text),
  rgbcolor: (text) => {
    const parts = /^rgb\((.*)\)$/s.exec(text)?.[1]?.split(',') ?? [];
    return (
      parts.length === 3 && parts.every((part) => /^(0|[1-9]\d*)$/.test(part.trim()) && Number(part) < 256)
    );
  },
  isbn10: isIsbn10,
  isbn13: isIsbn13,
  isbn: (text) => isIsbn10(text) || isIsbn13(text),
  creditcard: isCardNumber,
  ssn: (text) => /^\d{3}[- ]\d{2}[- ]\d{4}$/.test(text),
};

/** Dashes in a format's name are ignored, so `date-time` equals `datetime`. */
const validatorOf = (format: string) => getField(validatorsByFormat, format.replaceAll('-', ''));

export function isKnownFormat(format: string): boolean {
  return validatorOf(format) !== undefined;
}

export function matchesFormat(format: string, text: string): boolean {
  return validatorOf(format)?.(text) ?? true;
}

function uuidPattern(version: string, variant = '[0-9a-f]'): RegExp {
  return new RegExp(
    `^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`,
    'i',
  );
}

function isDate(text: string): boolean {
  // Date rolls February 30 over into March.
  return /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text) === true;
}

/** A duration of Go, or any text that contains a number with a unit: `1h30m`, `in 3 days`. */
function isDuration(text: string): boolean {
  return (
    durationMs(text) !== undefined ||
    /\d\s*(nano|micro|milli|sec|min|hour|day|week|([nuµm]?s|[mhdw]|hr|wk)(?![a-zµ]))/i.test(text)
  );
}

/** An address of RFC 5322, which may have a name: `Ada <ada@example.com>`. */
function isEmail(text: string): boolean {
  const address = /^[^<>]*<([^<>]*)>$/.exec(text.trim())?.[1] ?? text.replace(/ \([^()]*\)$/, '').trim();
  const parts = address
    .replace(/^"[^"]+"@/, 'a@')
    .replace(/@\[[\da-f.:]+\]$/i, '@a')
    .split('@');
  return (
    parts.length === 2 &&
    parts.flatMap((part) => part.split('.')).every((atom) => /^[^\s()<>[\]:;\\,"]+$/.test(atom))
  );
}

/**
 * As in Kubernetes, the last label of a dotted name must contain only letters. A name without dots may have a
 * dash only as its second character.
 */
function isHostname(text: string): boolean {
  const labels = text.split('.');
  if (Buffer.byteLength(text) > 255 || labels.some((label) => Buffer.byteLength(label) > 63)) return false;
  if (/[^\d\p{L}\p{S}.-]/u.test(text)) return false;
  if (labels.length === 1) return /^[^-]-?[^-]*$/u.test(text);
  return /\.\p{L}{2,}$/u.test(text) && !labels.some((label) => /^$|^-|-$/.test(label));
}

/** The target of an HTTP request: an absolute URI or path. */
function isUri(text: string): boolean {
  const [target = ''] = text.split('?', 1);
  const host = /^[^/]+:\/\/([^/]*)/.exec(target)?.[1]?.split('@').at(-1) ?? '';
  return (
    /^([a-z][a-z\d+.-]*:|\/|\*$)/i.test(text) &&
    !/\p{Cc}/u.test(text) &&
    !/%(?![\da-f]{2})/i.test(target) &&
    /^(\[.*\]|[^ #:\\^`{|}]*)(:\d*)?$/.test(host)
  );
}

/**
 * Returns the weighted sum of the digits. Positions count from the right, and the digit X has the value 10.
 */
function checksum(digits: string, weigh: (digit: number, at: number) => number): number {
  return [...digits]
    .reverse()
    .reduce((sum, digit, at) => sum + weigh(digit === 'X' ? 10 : Number(digit), at), 0);
}

function isIsbn10(text: string): boolean {
  const digits = text.replace(/[\s-]/g, '');
  return /^\d{9}[\dX]$/.test(digits) && checksum(digits, (digit, at) => digit * (at + 1)) % 11 === 0;
}

function isIsbn13(text: string): boolean {
  const digits = text.replace(/[\s-]/g, '');
  return (
    /^\d{13}$/.test(digits) && checksum(digits, (digit, at) => digit * (at % 2 === 0 ? 1 : 3)) % 10 === 0
  );
}

/** The prefixes of known issuers, by the length of their numbers. */
const cardPrefixes: Readonly<Record<number, RegExp>> = {
  13: /^4/,
  14: /^3(0[0-5]|6|8)/,
  15: /^(34|37|1800|2131)/,
  16: /^(35|4|5[1-5]|6011|65)/,
};

function isCardNumber(text: string): boolean {
  const digits = text.replace(/\D/g, '');
  const luhnWeight = (digit: number, at: number) => (at % 2 === 0 ? digit : 2 * digit - (digit > 4 ? 9 : 0));
  return cardPrefixes[digits.length]?.test(digits) === true && checksum(digits, luhnWeight) % 10 === 0;
}
