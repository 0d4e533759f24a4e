import type { FieldError } from '../contract.js';
import { fieldErrors } from '../status-errors.js';
import { FieldCursor } from './cursor.js';
import {
  validateDns1035Label,
  validateDnsLabel,
  validateDnsSubdomain,
  validatePathSegment,
} from './formats.js';
import { checkAnnotations, checkLabels } from './metadata.js';

/*
 * Name, label and annotation validation for callers that have a plain value and a field path instead of a
 * `FieldCursor`.
 */

const nameFormats = {
  subdomain: validateDnsSubdomain,
  label: validateDnsLabel,
  dns1035: validateDns1035Label,
  path: validatePathSegment,
};
export type NameRule = keyof typeof nameFormats;

/** Runs a check on a value that is not part of a built-in object. */
export function collectErrors<T>(
  field: string,
  value: T | undefined,
  check: (cursor: FieldCursor<T>) => void,
): FieldError[] {
  const cursor = new FieldCursor(value, '').withErrorPath(field);
  check(cursor);
  return cursor.errors;
}

export function nameFormatMessages(rule: NameRule, name: string): string[] {
  return nameFormats[rule](name);
}

/** An absent name is an error. */
export function nameErrors(rule: NameRule, field: string, name: string | undefined): FieldError[] {
  if (name === undefined || name === '') return [fieldErrors.required(field)];
  return nameFormatMessages(rule, name).map((detail) => fieldErrors.invalid(field, name, detail));
}

export function labelErrors(
  labels: Readonly<Record<string, string>> | undefined,
  field: string,
): FieldError[] {
  return collectErrors(field, labels, checkLabels);
}

export function annotationErrors(
  annotations: Readonly<Record<string, string>> | undefined,
  field = 'metadata.annotations',
): FieldError[] {
  return collectErrors(field, annotations, checkAnnotations);
}

export function immutableErrors(field: string, value: unknown, old: unknown): FieldError[] {
  return collectErrors(field, value, (cursor) => cursor.immutable(old));
}
