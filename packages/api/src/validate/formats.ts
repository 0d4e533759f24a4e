import type { FieldError } from '../contract.js';
import type { TextFormat } from '../rules/contract.js';
import { fieldErrors } from '../status-errors.js';
import { nameDetails, qualifiedNameDetails } from './common.js';

/** Checks the form of a text. Only an absent one is not checked: an empty one is invalid in most formats. */
export function formatErrors(format: TextFormat, field: string, text: string | undefined): FieldError[] {
  if (text === undefined) return [];
  return formatDetails(format, text).map((detail) => fieldErrors.invalid(field, text, detail));
}

function formatDetails(format: TextFormat, text: string): string[] {
  switch (format) {
    case 'qualifiedName':
      return qualifiedNameDetails(text);
    case 'driverName':
      return nameDetails('subdomain', text.toLowerCase());
    case 'provisioner':
      return qualifiedNameDetails(text.toLowerCase());
    case 'domainPath':
      return domainPathDetails(text);
    default:
      return nameDetails(format, text);
  }
}

function domainPathDetails(text: string): string[] {
  const slash = text.indexOf('/');
  if (slash < 1 || slash === text.length - 1)
    return ['must be a domain-prefixed path (such as "acme.io/foo")'];
  return nameDetails('subdomain', text.slice(0, slash));
}
