// Checks two optimizations against straightforward implementations, using random objects: JSON-to-protobuf
// transcoding, and the rounding of resource quantities.

import {
  type FieldType,
  groupVersionOf,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  kinds,
  objectType,
  podKind,
  roundResources,
} from '@kubelab/api';
import { ProtobufError } from '@kubelab/wire/protobuf';
import fc from 'fast-check';
import t from 'tap';
import { encodeMessage } from '../../src/protobuf/encode.js';
import { transcodeMessage } from '../../src/protobuf/transcode.js';
import { servedForm } from '../../src/storage/stored-object.js';
import { randomObject } from './random-objects.js';

function randomObjects(kind: KindInfo): KubeObject[] {
  const arbitraryText = fc.string({ unit: fc.constantFrom(...'a"\\,:{}[]\né😀'), size: 'medium' });
  const metadata = fc.record({
    name: arbitraryText,
    generation: fc.maxSafeInteger(),
    labels: fc.dictionary(arbitraryText, arbitraryText, { maxKeys: 2 }),
    managedFields: arbitraryText.map((key) => [
      { manager: 'm'.repeat(key.length), fieldsV1: { [key]: { '.': {} } } },
    ]),
  });
  const samples = fc.sample(fc.tuple(fc.gen(), metadata), { seed: 1, numRuns: kind === podKind ? 150 : 10 });
  return samples.map(([draw, metadata]) => ({
    apiVersion: groupVersionOf(kind),
    kind: kind.kind,
    metadata,
    ...randomObject(draw, kind.schema, 0),
  }));
}

const samples = kinds.flatMap((kind) => randomObjects(kind).map((value) => ({ kind, value })));

function hexOrError(encode: () => Uint8Array | undefined): string {
  try {
    return Buffer.from(encode() ?? []).toString('hex');
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    return `error: ${error.message}`;
  }
}

t.test('transcoding JSON gives the same message or error as encoding the object', async (t) => {
  const outcomes = samples
    .filter(({ kind }) => kind.kind !== 'CustomResourceDefinition')
    .map(({ kind, value }) => {
      // `servedForm` gives the object as the API returns it.
      const json = jsonText(servedForm(kind, value));
      const actualHex = hexOrError(() => transcodeMessage(kind, Buffer.from(json)));
      return { json, actualHex, expectedHex: hexOrError(() => encodeMessage(value)) };
    });
  t.strictSame(
    outcomes.find(({ actualHex, expectedHex }) => actualHex !== expectedHex),
    undefined,
  );
  const errorCount = outcomes.filter(({ expectedHex }) => expectedHex.startsWith('error')).length;
  t.ok(
    errorCount > 0 && errorCount < outcomes.length / 4,
    `${errorCount} of ${outcomes.length} objects are mistyped`,
  );
});

/**
 * Finds every ResourceList (a map of quantities) in a value by walking its schema. `type.of` is the element
 * type of a list or map.
 */
function findResourceLists(type: FieldType, value: unknown): Record<string, unknown>[] {
  if (type.is === 'list' && Array.isArray(value))
    return value.flatMap((item) => findResourceLists(type.of, item));
  if (!isObject(value)) return [];
  if (type.is === 'object')
    return [...objectType(type.name).values()].flatMap((field) =>
      findResourceLists(field.type, value[field.name]),
    );
  if (type.is !== 'map') return [];
  if (type.of.is === 'scalar') return type.of.scalar === 'quantity' ? [value] : [];
  return Object.values(value).flatMap((item) => findResourceLists(type.of, item));
}

t.test('quantities are rounded up to 1m in every ResourceList of an object', async (t) => {
  const cpuAmounts = samples
    .filter(({ kind }) => ['', 'apps', 'batch'].includes(kind.group))
    .flatMap(({ kind, value }) => {
      const copy = structuredClone(value);
      const lists = findResourceLists({ is: 'object', name: kind.schema }, copy);
      for (const list of lists) list.cpu = '100u';
      roundResources(kind, copy);
      return lists.map(({ cpu }) => cpu);
    });
  t.ok(cpuAmounts.length > 50, `${cpuAmounts.length} lists`);
  t.strictSame([...new Set(cpuAmounts)], ['1m']);
});
