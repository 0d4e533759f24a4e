import type { FieldCursor } from './cursor.js';
import { caseInsensitive, type Format, regexFormat, validateDnsSubdomain } from './formats.js';

const urlPathFormat = regexFormat("[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+", 'Invalid path', []);

/** Checks a name such as `example.com/controller`. */
export function checkDomainPath(name: FieldCursor<string>): void {
  const [, domain, path] = /^([^/]+)\/(.+)$/s.exec(name.text) ?? [];
  if (name.text === '') name.required();
  else if (domain === undefined) name.invalid('must be a domain-prefixed path (such as "acme.io/foo")');
  else {
    name.withValue(domain).checkFormat(validateDnsSubdomain);
    name.withValue(path).checkFormat(urlPathFormat);
  }
}

/** Checks the name of a driver for volumes or devices. */
export function checkDriverName(name: FieldCursor<string>): void {
  if (name.text === '') name.required();
  name.maxBytes(63);
  name.checkFormat(caseInsensitive(validateDnsSubdomain));
}

/**
 * Reports a list that contains both the wildcard `*` and other items. Returns whether the list contains the
 * wildcard.
 */
export function checkWildcard(list: FieldCursor<string[]>, itemsName: string): boolean {
  const hasWildcard = list.value?.includes('*') === true;
  if (hasWildcard && list.length > 1) list.invalid(`if '*' is present, must not specify other ${itemsName}`);
  return hasWildcard;
}

export const groupVersionFormat: Format = (text) =>
  text.split('/').length > 2 ? [`unexpected GroupVersion string: ${text}`] : [];
