import fc from 'fast-check';
import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';

fc.configureGlobal({ seed: 1 });

/**
 * Sends random valid and invalid schemas and random objects. The server must not return 5xx, and must
 * accept a stored object that is sent back unchanged.
 */
const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const applyHeaders = { 'content-type': 'application/apply-patch+yaml' };
const fieldNames = fc.constantFrom(
  'a',
  'b',
  'json',
  'constructor',
  '__proto__',
  'metadata',
  'kind',
  'x-y',
  'status',
);
const scalar = fc.oneof(
  fc.string({ maxLength: 5 }),
  fc.integer({ min: -9, max: 9 }),
  fc.double(),
  fc.boolean(),
  fc.constant(null),
);
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    scalar,
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(fieldNames, tie('value'), { maxKeys: 3 }),
  ),
}));
const celRules = fc.constantFrom(
  'self == self',
  'has(self.a)',
  'self.a > 1',
  'self.size() > 0',
  'oldSelf == self',
  'self.all(x, x == x)',
  '1',
);
const { schema } = fc.letrec((tie) => ({
  schema: fc.oneof(
    { maxDepth: 2 },
    fc.record({ type: fc.constantFrom('string', 'integer', 'object') }),
    fc.record(
      {
        type: fc.constantFrom('object', 'object', 'array', 'string', 'integer', 'number', 'boolean', 'odd'),
        properties: fc.dictionary(fieldNames, tie('schema'), { maxKeys: 3 }),
        items: tie('schema'),
        additionalProperties: fc.oneof(tie('schema'), fc.boolean()),
        required: fc.array(fieldNames, { maxLength: 2 }),
        default: value,
        enum: fc.array(value, { maxLength: 2 }),
        nullable: fc.boolean(),
        pattern: fc.constantFrom('^a', '(', '(a+)+$'),
        format: fc.constantFrom('date-time', 'duration', 'byte', 'odd'),
        minimum: fc.integer({ min: -3, max: 3 }),
        maxLength: fc.nat(3),
        anyOf: fc.array(tie('schema'), { maxLength: 2 }),
        not: tie('schema'),
        'x-kubernetes-preserve-unknown-fields': fc.boolean(),
        'x-kubernetes-embedded-resource': fc.boolean(),
        'x-kubernetes-int-or-string': fc.boolean(),
        'x-kubernetes-list-type': fc.constantFrom('set', 'map', 'atomic', 'odd'),
        'x-kubernetes-list-map-keys': fc.array(fieldNames, { maxLength: 2 }),
        'x-kubernetes-validations': fc.array(fc.record({ rule: celRules }), { maxLength: 2 }),
      },
      { requiredKeys: ['type'] },
    ),
  ),
}));

/** Schemas that are always valid, so that the objects are tested too. */
const { sound: validSchema } = fc.letrec((tie) => ({
  sound: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(
      { type: 'string' },
      { type: 'integer', default: 1 },
      { type: 'boolean' },
      { type: 'number', nullable: true },
      { 'x-kubernetes-int-or-string': true },
      { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    ),
    fc.record({
      type: fc.constant('object'),
      properties: fc.dictionary(fc.constantFrom('a', 'b', 'json', 'x-y'), tie('sound'), { maxKeys: 3 }),
      'x-kubernetes-validations': fc.constantFrom([], [{ rule: 'self == self' }]),
    }),
    fc.record({ type: fc.constant('object'), additionalProperties: tie('sound') }),
    fc.record({ type: fc.constant('array'), items: tie('sound') }),
  ),
}));

function makeCrd(plural: string, properties: object) {
  return {
    metadata: { name: `${plural}.fuzz.example.com` },
    spec: {
      group: 'fuzz.example.com',
      scope: 'Cluster',
      names: { plural, kind: `K${plural}` },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties } },
        },
      ],
    },
  };
}

t.test('a CRD with a random schema causes no server error', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  await fc.assert(
    fc.asyncProperty(schema, async (spec) => {
      const response = await server.call('POST', crdsPath, {
        body: makeCrd('any', { spec }),
        query: { dryRun: 'All' },
      });
      if (response.code >= 500) throw new Error(response.text);
    }),
    { numRuns: 200 },
  );
});

t.test('custom objects with random content cause no unexpected server error', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  let crdCount = 0;
  await fc.assert(
    fc.asyncProperty(validSchema, fc.array(value, { minLength: 4, maxLength: 4 }), async (spec, values) => {
      crdCount += 1;
      const plural = `x${crdCount}`;
      const crdResponse = await server.call('POST', crdsPath, { body: makeCrd(plural, { spec }) });
      if (crdResponse.code !== 201) throw new Error(crdResponse.text);
      const collectionPath = `/apis/fuzz.example.com/v1/${plural}`;
      await eventually('served', async () => (await server.call('GET', collectionPath)).code === 200);
      for (const [index, spec] of values.entries()) {
        const body = {
          apiVersion: 'fuzz.example.com/v1',
          kind: `K${plural}`,
          metadata: { name: `o${index}` },
          spec,
        };
        const path = `${collectionPath}/o${index}`;
        const createResponse = await server.call('POST', collectionPath, { body });
        const patchResponse = await server.call('PATCH', path, {
          body: { spec: values[0] },
          headers: mergePatchHeaders,
        });
        const applyResponse = await server.call('PATCH', path, {
          body,
          headers: applyHeaders,
          query: { fieldManager: 'fuzz', force: 'true' },
        });
        for (const response of [createResponse, patchResponse])
          if (response.code >= 500) throw new Error(response.text);
        // Kubernetes also returns 500 for an apply that does not fit the schema.
        if (applyResponse.code >= 500 && !applyResponse.text.includes('failed to create typed patch object'))
          throw new Error(applyResponse.text);
        const getResponse = await server.call('GET', path);
        if (getResponse.code === 404) continue;
        const putResponse = await server.call('PUT', path, { body: getResponse.json });
        if (putResponse.code !== 200)
          throw new Error(`${JSON.stringify(getResponse.json)} ${putResponse.text}`);
      }
      await server.call('DELETE', `${crdsPath}/${plural}.fuzz.example.com`);
    }),
    { numRuns: 25 },
  );
});
