// Reads and validates the parameters of history queries.

import { WireError } from '@kubelab/wire';
import type { Query } from '../recorder.js';
import { readNumber, readString } from '../request-fields.js';
import type { Position } from './tagged-log.js';

type Fields = Query['fields'];

export function readLimit(fields: Fields, max: number): number {
  return Math.max(1, readNumber(fields, 'limit', max) ?? max);
}

export function readRevision(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value > 0) return value;
  throw new WireError('invalidArgument', `'${name}' must be an etcd revision (a positive integer)`);
}

export function readStrings(fields: Fields, name: string, countMax: number): string[] {
  const value = fields[name] ?? [];
  if (Array.isArray(value) && value.length <= countMax && value.every((item) => typeof item === 'string'))
    return value;
  throw new WireError('invalidArgument', `'${name}' must be a list of at most ${countMax} strings`);
}

/** Encodes a position in the change log. Clients pass the text back as `after` to get only newer changes. */
export function formatPosition({ segment, bytes }: Position): string {
  return `${segment}:${bytes}`;
}

export function readPosition(fields: Fields): Position | undefined {
  const text = readString(fields, 'after');
  if (text === undefined) return undefined;
  const [, segment, bytes] = /^(\d{1,10}):(\d{1,10})$/.exec(text) ?? [];
  if (segment !== undefined) return { segment: Number(segment), bytes: Number(bytes) };
  throw new WireError('invalidArgument', "'after' must be a position from an earlier response");
}
