// Compiles and evaluates a CEL validation rule on a sample schema.

import type { Schema } from '@kubelab/api';
import { compileRules } from '../../src/crd/cel/rules.js';

export const stringSchema: Schema = { type: 'string' };
export const integerSchema: Schema = { type: 'integer' };
export const listKeyedByName: Schema = {
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['name'],
};

/** The fields that the rules below refer to. */
const fields: Record<string, Schema> = {
  a: integerSchema,
  b: integerSchema,
  f: { type: 'number' },
  s: stringSchema,
  flag: { type: 'boolean' },
  l: { type: 'array', items: integerSchema },
  words: { type: 'array', items: stringSchema },
  o: { type: 'object', properties: { x: stringSchema, y: integerSchema } },
  m: { type: 'object', additionalProperties: stringSchema },
  t: { type: 'string', format: 'date-time' },
  d: { type: 'string', format: 'duration' },
  bytes: { type: 'string', format: 'byte' },
  i: { 'x-kubernetes-int-or-string': true },
  n: { type: 'string', nullable: true },
  open: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  'dash-ed': stringSchema,
  'dot.ted': stringSchema,
  namespace: stringSchema,
  json: stringSchema,
  constructor: stringSchema,
  nl: { type: 'array', nullable: true, items: integerSchema },
  no: { type: 'object', nullable: true, properties: { a: stringSchema } },
  refs: {
    type: 'array',
    items: { type: 'object', properties: { p: stringSchema, namespace: stringSchema } },
  },
  items: {
    type: 'array',
    ...listKeyedByName,
    items: { type: 'object', properties: { name: stringSchema, v: integerSchema } },
  },
};

export type Rule = NonNullable<Schema['x-kubernetes-validations']>[number];

function compileSpecRule(rule: string, overrides: Partial<Rule> = {}) {
  const spec: Schema = {
    type: 'object',
    properties: fields,
    'x-kubernetes-validations': [{ rule, ...overrides }],
  };
  return compileRules({ type: 'object', properties: { spec } }, 'schema');
}

/**
 * Compiles the rule and validates `spec` with it. Returns the errors, or an empty string if the rule passes.
 */
export function errorText(rule: string, spec: unknown, oldSpec?: unknown, overrides?: Partial<Rule>): string {
  const compiledRules = compileSpecRule(rule, overrides);
  if (compiledRules.errors.length > 0)
    return compiledRules.errors.map(({ field, message }) => `${field}: ${message}`).join('; ');
  const oldObject = oldSpec === undefined ? undefined : { spec: oldSpec };
  const errors = compiledRules.validate({ spec }, oldObject);
  return errors.map(({ field, message }) => `${field}: ${message}`).join('; ');
}

export const rulePath = 'schema.properties[spec].x-kubernetes-validations[0]';
