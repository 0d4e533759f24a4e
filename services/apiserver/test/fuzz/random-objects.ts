// Generates random Kubernetes objects from their schemas, for the fuzz tests.

import { type FieldType, objectType, rulesOf } from '@kubelab/api';
import fc from 'fast-check';

const depthMax = 7;

/** fast-check's value generator: `draw(fc.boolean)` returns one random boolean. */
export type Draw = fc.GeneratorValue;

/** Most of these strings are valid for some field, so that not every object fails at the first check. */
const sampleStrings = fc.constantFrom(
  'a',
  'a.b',
  'a.b.c',
  'v1',
  'e.com/x',
  '',
  'A b',
  '10.0.0.1',
  '10.0.0.0/8',
  '80',
  '50%',
  '* * * * *',
  '@hourly',
  'https://h/x',
  '/',
  'Always',
  'Never',
  'TCP',
  '\u0000',
  'é'.repeat(70),
);

function randomScalar(draw: Draw, type: string): unknown {
  switch (type) {
    case 'boolean':
      return draw(fc.boolean);
    case 'number':
    case 'int32':
    case 'int64':
      return draw(fc.constantFrom, -1, 0, 1, 2, 80, 600, 65_536, 2 ** 31 - 1);
    case 'time':
    case 'microTime':
      return '2026-01-02T03:04:05Z';
    case 'bytes':
      return draw(fc.constantFrom, 'AAAA', '', 'LS0=');
    case 'quantity':
      return draw(fc.constantFrom, '1', '0', '-1', '1Gi', '100m');
    case 'intOrString':
      return draw(fc.constantFrom, 0, 1, '50%', 'x', -1);
    case 'any':
      return draw(fc.constantFrom, { a: 1 }, 'x', 1, [], true);
    default:
      return draw(() => sampleStrings);
  }
}

/** Returns a random value of this type, and sometimes one of a wrong type. */
function randomValue(draw: Draw, type: FieldType, depth: number, enumValues: readonly string[]): unknown {
  if (draw(fc.integer, { min: 0, max: 400 }) === 0) return draw(fc.constantFrom, 1, 'x', [], {}, null, true);
  switch (type.is) {
    case 'scalar':
      if (enumValues.length > 0 && draw(fc.integer, { min: 0, max: 5 }) > 0)
        return enumValues[draw(fc.nat, { max: enumValues.length - 1 })];
      return randomScalar(draw, type.scalar);
    case 'list':
      return Array.from({ length: draw(fc.nat, { max: 2 }) }, () =>
        randomValue(draw, type.of, depth + 1, enumValues),
      );
    case 'map':
      return { [draw(() => sampleStrings)]: randomValue(draw, type.of, depth + 1, enumValues) };
    case 'object':
      return depth > depthMax ? {} : randomObject(draw, type.name, depth);
    default:
      return type satisfies never;
  }
}

/** Returns a random object of this type, with most of its required fields and some optional fields. */
export function randomObject(draw: Draw, typeName: string, depth: number): Record<string, unknown> {
  const { enums } = rulesOf(typeName);
  const result: Record<string, unknown> = {};
  for (const [name, field] of objectType(typeName)) {
    if (['apiVersion', 'kind'].includes(name) || (depth === 0 && name === 'metadata')) continue;
    const isRequired = field.required || name === 'spec';
    // A required field is set in about 80% of the cases. An optional field is set in 40% at the top level,
    // falling to 20% in nested objects.
    const diceRoll = draw(fc.nat, { max: 9 });
    if (isRequired ? diceRoll > 1 : diceRoll > 5 + Math.min(depth, 2))
      result[name] = randomValue(draw, field.type, depth + 1, enums[name] ?? []);
  }
  return result;
}
