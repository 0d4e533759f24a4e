// Checks with random objects of every kind that neither storage nor protobuf encoding loses a field.

import {
  applyLateRules,
  decodeObject,
  groupVersionOf,
  isObject,
  kinds,
  normalize,
  objectPath,
} from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { decodeProtobuf } from '../../src/protobuf/decode.js';
import { encodeProtobuf } from '../../src/protobuf/encode.js';
import { startServerWithVersion } from '../harness.js';
import { samples } from '../samples.js';
import { checkProperty, sendAndCheck } from './fuzz-support.js';
import { randomObject } from './random-objects.js';

const runCount = 12;
const server = await startServerWithVersion();
t.teardown(() => server.stop());

/** Fields that the server sets itself or converts. */
const serverManagedFields: ReadonlySet<string> = new Set(['status', 'metadata', 'stringData']);
/** More fields that the server sets when an object is created, by kind. */
const fieldsSetOnCreate: Readonly<Record<string, readonly string[]>> = {
  CertificateSigningRequest: ['spec.username', 'spec.uid', 'spec.groups', 'spec.extra'],
  PersistentVolumeClaim: ['spec.dataSource'],
  ServiceAccount: ['secrets'],
};

/**
 * Lists values that are missing or different in the response. Null and empty lists and maps may be omitted.
 */
function lostFields(sentValue: unknown, returnedValue: unknown, path: string): string[] {
  if (sentValue === null || sentValue === undefined) return [];
  if (Array.isArray(sentValue)) {
    if (sentValue.length === 0 && (returnedValue ?? undefined) === undefined) return [];
    if (!Array.isArray(returnedValue) || returnedValue.length !== sentValue.length)
      return [`${path}: ${JSON.stringify(returnedValue)}`];
    return sentValue.flatMap((item, index) => lostFields(item, returnedValue[index], `${path}[${index}]`));
  }
  if (isObject(sentValue)) {
    if (Object.keys(sentValue).length === 0 && returnedValue === undefined) return [];
    if (!isObject(returnedValue)) return [`${path}: ${JSON.stringify(returnedValue)}`];
    return Object.entries(sentValue).flatMap(([key, value]) =>
      lostFields(value, returnedValue[key], path === '' ? key : `${path}.${key}`),
    );
  }
  return Object.is(sentValue, returnedValue)
    ? []
    : [`${path}: ${JSON.stringify(sentValue)} became ${JSON.stringify(returnedValue)}`];
}

function makeBody(kind: (typeof kinds)[number], fields: Record<string, unknown>, name = 'sample') {
  return { apiVersion: groupVersionOf(kind), kind: kind.kind, metadata: { name }, ...fields };
}

/**
 * Returns a valid sample object. The tests replace one of its top-level fields with random data, so that most
 * of the object stays valid.
 */
const sampleOf = (kind: (typeof kinds)[number]) => {
  const {
    name = 'sample',
    status: _status,
    headers: _headers,
    cells: _cells,
    ...fields
  } = samples[`${groupVersionOf(kind)} ${kind.kind}`] ?? samples[kind.kind] ?? {};
  return makeBody(kind, fields, name);
};

let acceptedCount = 0;
for (const kind of kinds.filter((candidate) => candidate.kind !== 'Namespace')) {
  t.test(`${groupVersionOf(kind)} ${kind.kind}: create, get and update keep every field`, async (t) => {
    const path = objectPath(kind, kind.namespaced ? 'default' : undefined);
    const sample = sampleOf(kind);
    const samplePath = `${path}/${sample.metadata.name}`;
    const property = fc.asyncProperty(fc.gen(), async (draw) => {
      const randomFields = randomObject(draw, kind.schema, 0);
      const name = draw(fc.constantFrom, ...Object.keys(randomFields), '');
      const body = { ...sample, ...(name === '' ? {} : { [name]: randomFields[name] }) };
      const { object: decodedObject } = tryDecode(kind, body);
      const createResponse = await sendAndCheck(server, { method: 'POST', path, body });
      if (createResponse.code !== 201 || decodedObject === undefined) return;
      acceptedCount += 1;
      // Drop disabled fields and add the last defaults, as the server does, so that these changes do not
      // count as losses.
      applyLateRules(kind, decodedObject);
      const readAndWriteBack = async () => {
        const getResponse = await sendAndCheck(server, { method: 'GET', path: samplePath });
        const body = isObject(getResponse.json) ? getResponse.json : {};
        return [getResponse, await sendAndCheck(server, { method: 'PUT', path: samplePath, body })] as const;
      };
      let [firstGet, putResponse] = await readAndWriteBack();
      // The server writes the status of some new objects, such as CustomResourceDefinitions.
      for (let attempt = 0; putResponse.code === 409 && attempt < 10; attempt += 1)
        [firstGet, putResponse] = await readAndWriteBack();
      const secondGet = await sendAndCheck(server, { method: 'GET', path: samplePath });
      await sendAndCheck(server, { method: 'DELETE', path: samplePath, body: { gracePeriodSeconds: 0 } });
      // Defaults replace zero values.
      const isDefaulted = (loss: string) => /: (0|"") became (?!undefined)/.test(loss);
      const decodedEntries = Object.entries(decodedObject);
      const fields = Object.fromEntries(decodedEntries.filter(([field]) => !serverManagedFields.has(field)));
      // The stringData of a Secret replaces its data with the same keys.
      const replacedFields = Object.keys(decodedObject.stringData ?? {}).map((key) => `data.${key}:`);
      const ignoredFields = [...(fieldsSetOnCreate[kind.kind] ?? []), ...replacedFields];
      for (const response of [createResponse, firstGet, putResponse, secondGet]) {
        const losses = lostFields(fields, response.json, '').filter(
          (loss) => !isDefaulted(loss) && !ignoredFields.some((field) => loss.startsWith(field)),
        );
        if (losses.length > 0) throw new Error(losses.join('\n'));
      }
    });
    await checkProperty(t, 'a field', property, runCount);
  });

  t.test(`${groupVersionOf(kind)} ${kind.kind}: a protobuf round trip keeps every field`, async (t) => {
    const assertRoundTrip = (body: Record<string, unknown>) => {
      const { object: expectedObject } = tryDecode(kind, body);
      if (expectedObject === undefined) return;
      const roundTripped = decodeObject(kind, decodeProtobuf(encodeProtobuf(expectedObject))).object;
      const losses = lostFields(expectedObject, roundTripped, '').filter(
        (loss) => !/: (""|0|false) became undefined$/.test(loss),
      );
      if (losses.length > 0) throw new Error(losses.join('\n'));
    };
    assertRoundTrip(sampleOf(kind));
    const property = fc.asyncProperty(fc.gen(), async (draw) => {
      assertRoundTrip(makeBody(kind, randomObject(draw, kind.schema, 0)));
    });
    await checkProperty(t, 'a field', property, runCount);
  });
}

t.test('enough of the random objects were accepted', async (t) => {
  t.ok(acceptedCount > 100, `${acceptedCount} objects were kept`);
});

/** Returns no object if the body cannot be decoded as this kind. */
function tryDecode(
  kind: (typeof kinds)[number],
  body: unknown,
): { readonly object?: ReturnType<typeof decodeObject>['object'] } {
  try {
    const { object } = decodeObject(kind, body);
    normalize(kind.schema, object);
    return { object };
  } catch {
    return {};
  }
}
