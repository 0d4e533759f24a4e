// Test values for each field type. changes.ts puts them into sample objects to compare API validation.

import { type FieldType, isIP, isObject, parseCidr } from '@kubelab/api';

const longString = 'a'.repeat(300);
const malformedString = 'Not valid!';
const edgeCaseIps = ['010.1.1.1', '::ffff:10.1.1.1', 'FD00:0::1', '0.0.0.0', '224.0.0.1', 'fe80::1'];
const edgeCaseCidrs = ['10.1.1.1/8', '010.1.0.0/16', 'fd00::/64', '10.1.0.0/33'];

/** Returns values of the right type that are likely to be refused, or to get a default or a warning. */
export function edgeCaseValues(type: FieldType, currentValue: unknown): unknown[] {
  switch (type.is) {
    case 'object':
      return [{}];
    case 'list':
      if (Array.isArray(currentValue)) return [[], [currentValue[0], ...currentValue]];
      return edgeCaseValues(type.of, undefined)
        .slice(0, 2)
        .map((item) => [item]);
    case 'map': {
      const entries = isObject(currentValue) ? currentValue : {};
      const value = Object.values(entries)[0] ?? pickOtherValue(type.of, undefined);
      return [
        {},
        ...[malformedString, '', 'other', 'a.io/b', longString].map((key) => ({ ...entries, [key]: value })),
      ];
    }
    default:
      return type.scalar === 'string' ? edgeCaseStrings(currentValue) : edgeCaseScalars[type.scalar];
  }
}

function edgeCaseStrings(currentValue: unknown): string[] {
  // A capitalized value is probably an enum member, so its length limit is not tested.
  if (typeof currentValue !== 'string' || /^[A-Z]/.test(currentValue)) return ['', malformedString, '/../%'];
  if (isIP(currentValue) !== 0) return ['', malformedString, ...edgeCaseIps];
  if (parseCidr(currentValue) !== undefined) return ['', malformedString, ...edgeCaseCidrs];
  return ['', malformedString, '/../%', longString];
}

const edgeCaseScalars = {
  boolean: [true, false],
  number: [0, -1],
  int32: [0, -1, 2 ** 31 - 1],
  int64: [0, -1, 2 ** 40],
  time: ['2001-01-01T01:00:00+01:00'],
  microTime: ['2001-01-01T00:00:00.000001Z'],
  bytes: ['', 'eA=='],
  quantity: ['0', '-1', '0.0005', '1500m', '9Ei'],
  intOrString: [0, -1, 70_000, '', '0%', '150%', '80', malformedString],
  any: [{}, 'text'],
};

/**
 * Returns a value that is probably valid, and differs from `currentValue`. Updating a field to this value
 * shows whether the field is immutable.
 */
export function pickOtherValue(type: FieldType, currentValue: unknown): unknown {
  if (type.is === 'list') return [pickOtherValue(type.of, undefined)];
  if (type.is === 'map') return { other: pickOtherValue(type.of, undefined) };
  if (type.is === 'object') return {};
  if (typeof currentValue === 'number') return currentValue + 1;
  switch (type.scalar) {
    case 'string':
      return typeof currentValue === 'string' ? `${currentValue}2` : 'other';
    case 'boolean':
      return currentValue !== true;
    case 'quantity':
      return '3';
    case 'int32':
    case 'int64':
    case 'intOrString':
      return 3;
    default:
      return edgeCaseScalars[type.scalar].at(-1);
  }
}

/** Returns values that cannot be decoded. */
export function undecodableValues(type: FieldType): unknown[] {
  if (type.is !== 'scalar') return ['text'];
  return undecodableScalars[type.scalar];
}

const undecodableScalars = {
  string: [7],
  boolean: ['true'],
  number: ['1'],
  int32: [2 ** 31],
  int64: ['1'],
  time: [7, 'noon'],
  microTime: [7, '2001-01-01T00:00:00Z'],
  bytes: [7, 'ab!d'],
  quantity: [true, '1GB', '1mi'],
  intOrString: [true, 1.5],
  any: [],
};
