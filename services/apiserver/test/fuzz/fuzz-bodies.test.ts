// Fuzzes request bodies with corrupted, random and deliberately expensive input. `sendAndCheck` throws on an
// unexpected 5xx or excessive CPU time.

import { request } from 'node:https';
import { kinds, objectPath } from '@kubelab/api';
import { ProtobufError } from '@kubelab/wire/protobuf';
import fc from 'fast-check';
import t from 'tap';
import { stringify } from 'yaml';
import { decodeProtobuf } from '../../src/protobuf/decode.js';
import { encodeProtobuf } from '../../src/protobuf/encode.js';
import { startServerWithVersion } from '../harness.js';
import { samples } from '../samples.js';
import { checkProperty, sendAndCheck } from './fuzz-support.js';

const runCount = 200;
const server = await startServerWithVersion();
t.teardown(() => server.stop());

const encoder = new TextEncoder();
const time = '2026-01-02T03:04:05Z';
const metadata = {
  labels: { a: 'b' },
  creationTimestamp: time,
  deletionGracePeriodSeconds: 30,
  ownerReferences: [{ apiVersion: 'v1', kind: 'K', name: 'n', uid: 'u', controller: true }],
  managedFields: [
    {
      manager: 'm',
      operation: 'Update',
      apiVersion: 'v1',
      time,
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:data': {} },
    },
  ],
};

/** One object per kind in JSON, YAML and Protobuf. Dry runs make sure that nothing is stored. */
const seedBodies = kinds.flatMap((kind) => {
  const {
    name = 'sample',
    status: _status,
    headers: _headers,
    cells: _cells,
    ...fields
  } = samples[kind.kind] ?? {};
  const apiVersion = kind.group === '' ? 'v1' : `${kind.group}/${kind.version}`;
  const body = { apiVersion, kind: kind.kind, metadata: { name, ...metadata }, ...fields };
  const path = objectPath(kind, kind.namespaced ? 'default' : undefined);
  return [
    { path, type: 'application/json', bytes: encoder.encode(JSON.stringify(body)) },
    { path, type: 'application/yaml', bytes: encoder.encode(stringify(body)) },
    { path, type: 'application/vnd.kubernetes.protobuf', bytes: encodeProtobuf(body) },
  ];
});

/**
 * A random corruption of a body. `what` is the operation ('cut' removes bytes, 'end' truncates), `at` is the
 * offset, and `by` holds the bytes to insert.
 */
const mutation = fc.record({
  what: fc.constantFrom('flip', 'cut', 'double', 'insert', 'zero', 'end'),
  at: fc.nat(),
  length: fc.nat({ max: 24 }),
  by: fc.uint8Array({ maxLength: 12 }),
  bit: fc.nat({ max: 7 }),
});

function applyMutations(
  bytes: Uint8Array,
  mutations: readonly { what: string; at: number; length: number; by: Uint8Array; bit: number }[],
): Uint8Array {
  let buffer = Buffer.from(bytes);
  for (const { what: operation, at, length, by: insertedBytes, bit } of mutations) {
    const offset = buffer.length === 0 ? 0 : at % buffer.length;
    const selectedBytes = buffer.subarray(offset, offset + length);
    if (operation === 'flip' && buffer.length > 0)
      buffer.writeUInt8((buffer[offset] ?? 0) ^ (1 << bit), offset);
    if (operation === 'zero') buffer.fill(0, offset, Math.min(offset + length, buffer.length));
    if (operation === 'end') buffer = Buffer.from(buffer.subarray(0, offset));
    if (operation === 'cut')
      buffer = Buffer.concat([buffer.subarray(0, offset), buffer.subarray(offset + length)]);
    if (operation === 'double')
      buffer = Buffer.concat([buffer.subarray(0, offset), selectedBytes, buffer.subarray(offset)]);
    if (operation === 'insert')
      buffer = Buffer.concat([buffer.subarray(0, offset), insertedBytes, buffer.subarray(offset)]);
  }
  return new Uint8Array(buffer);
}

t.test('mutated bodies cause no unexpected server error', async (t) => {
  const property = fc.asyncProperty(
    fc.constantFrom(...seedBodies),
    fc.array(mutation, { minLength: 1, maxLength: 4 }),
    fc.constantFrom('Strict', 'Warn', 'Ignore'),
    async ({ path, type, bytes }, mutations, fieldValidation) => {
      const body = applyMutations(bytes, mutations);
      await sendAndCheck(server, {
        method: 'POST',
        path,
        body,
        headers: { 'content-type': type },
        query: { dryRun: 'All', fieldValidation },
      });
    },
  );
  await checkProperty(t, 'a body', property, runCount * 2);
});

t.test('protobuf bytes result in an object or a ProtobufError', async (t) => {
  const protobufSeeds = seedBodies.filter(({ type }) => type.includes('protobuf'));
  const property = fc.asyncProperty(
    fc.constantFrom(...protobufSeeds),
    fc.array(mutation, { minLength: 1, maxLength: 6 }),
    async ({ bytes }, mutations) => {
      try {
        decodeProtobuf(applyMutations(bytes, mutations));
      } catch (error) {
        if (!(error instanceof ProtobufError)) throw error;
      }
    },
  );
  await checkProperty(t, 'bytes', property, runCount * 20);
});

t.test('random bodies of each content type cause no unexpected server error', async (t) => {
  const property = fc.asyncProperty(
    fc.constantFrom(...seedBodies),
    fc.oneof(
      fc.uint8Array({ maxLength: 400 }),
      fc.json({ maxDepth: 8 }).map((json) => encoder.encode(json)),
    ),
    async ({ path, type }, body) => {
      await sendAndCheck(server, {
        method: 'POST',
        path,
        body,
        headers: { 'content-type': type },
        query: { dryRun: 'All' },
      });
    },
  );
  await checkProperty(t, 'a body', property, runCount);
});

/** Small bodies that would need much time or memory if they were parsed carelessly. */
const expensiveBodies: readonly (readonly [name: string, type: string, body: string])[] = [
  ['deep JSON lists', 'application/json', `{"a":${'['.repeat(100_000)}${']'.repeat(100_000)}}`],
  ['deep JSON objects', 'application/json', `${'{"a":'.repeat(100_000)}1${'}'.repeat(100_000)}`],
  ['unterminated deep JSON', 'application/json', '['.repeat(1_000_000)],
  ['deep YAML flow lists', 'application/yaml', `a: ${'['.repeat(50_000)}`],
  [
    'deep YAML',
    'application/yaml',
    Array.from({ length: 2_000 }, (_, at) => `${' '.repeat(at)}a:`).join('\n'),
  ],
  [
    'YAML aliases that double',
    'application/yaml',
    [
      'a0: &a0 [x, x]',
      ...Array.from({ length: 40 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`),
    ].join('\n'),
  ],
  ['a YAML alias of itself', 'application/yaml', 'metadata: &a\n  name: x\n  labels: *a\n'],
  ['many YAML documents', 'application/yaml', '---\na: 1\n'.repeat(20_000)],
  ['YAML tags', 'application/yaml', 'metadata: !!js/function "x"\nspec: !!binary "%%%"\n'],
  [
    'many keys',
    'application/json',
    `{"metadata":{"labels":{${Array.from({ length: 50_000 }, (_, at) => `"k${at}":"v"`).join(',')}}}}`,
  ],
  [
    'a key repeated 100,000 times',
    'application/json',
    `{"metadata":{"labels":{${'"k":"v",'.repeat(100_000)}"k":"v"}}}`,
  ],
  [
    'many unknown fields',
    'application/json',
    `{${Array.from({ length: 50_000 }, (_, at) => `"k${at}":1`).join(',')}}`,
  ],
  ['a long number', 'application/json', `{"metadata":{"generation":${'9'.repeat(100_000)}}}`],
  ['a long name', 'application/json', `{"metadata":{"name":"${'a'.repeat(1_000_000)}"}}`],
  [
    'a name that makes a regular expression backtrack',
    'application/json',
    `{"metadata":{"name":"${'a-'.repeat(50_000)}!"}}`,
  ],
  [
    'a long quantity',
    'application/json',
    `{"spec":{"containers":[{"name":"c","image":"i","resources":{"limits":{"cpu":"${'1'.repeat(100_000)}e999999"}}}]}}`,
  ],
  [
    'many containers',
    'application/json',
    `{"metadata":{"name":"p"},"spec":{"containers":[${Array.from({ length: 10_000 }, (_, at) => `{"name":"c${at}","image":"i"}`).join(',')}]}}`,
  ],
  ['a lone surrogate', 'application/json', '{"metadata":{"name":"a","labels":{"a":"\\ud800"}}}'],
  ['NUL in a key', 'application/json', '{"metadata":{"name":"a","annotations":{"a\\u0000":"b"}}}'],
];

for (const [name, type, body] of expensiveBodies) {
  for (const path of ['/api/v1/namespaces/default/pods', '/api/v1/namespaces/default/configmaps']) {
    t.test(`${name} to ${path.split('/').at(-1)}`, async (t) => {
      const headers = { 'content-type': type };
      const query = { dryRun: 'All', fieldValidation: 'Strict' };
      const { code } = await sendAndCheck(server, {
        method: 'POST',
        path,
        body: encoder.encode(body),
        headers,
        query,
      });
      t.ok(code >= 200 && code < 500, String(code));
    });
  }
}

/**
 * Posts a body over HTTPS, and disconnects after `cutAt` bytes if that is set. Returns the status code, or
 * 'cut' if the connection broke.
 */
function postOverHttps(
  bytes: Buffer,
  headers: Record<string, string>,
  cutAt?: number,
): Promise<number | 'cut'> {
  const tls = server.identities.admin;
  return new Promise((resolve) => {
    const clientRequest = request(
      `https://127.0.0.1:${server.apiserver.secureAddress.port}/api/v1/namespaces/default/configmaps`,
      {
        method: 'POST',
        ca: server.caPem,
        cert: tls?.certPem,
        key: tls?.keyPem,
        agent: false,
        headers: { 'content-type': 'application/json', ...headers },
      },
      (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      },
    );
    clientRequest.on('error', () => resolve('cut'));
    if (cutAt === undefined) clientRequest.end(bytes);
    else clientRequest.write(bytes.subarray(0, cutAt), () => clientRequest.destroy());
  });
}

t.test('oversized and truncated bodies are rejected, and the server keeps working', async (t) => {
  const fullBody = Buffer.from(
    JSON.stringify({ metadata: { name: 'cut' }, data: { a: 'x'.repeat(10_000) } }),
  );
  for (const cutAt of [0, 1, 17, 5_000, fullBody.length - 1])
    t.equal(await postOverHttps(fullBody, { 'content-length': String(fullBody.length) }, cutAt), 'cut');
  t.equal(
    await postOverHttps(
      Buffer.from(JSON.stringify({ metadata: { name: 'big' }, data: { a: 'x'.repeat(4 * 2 ** 20) } })),
      {},
    ),
    413,
  );
  t.match(await postOverHttps(Buffer.alloc(40 * 2 ** 20, 0x20), {}), /^(413|cut)$/);
  t.equal(await postOverHttps(Buffer.from('{"metadata":{"name":"cut"}'), {}), 400);
  const { text } = await sendAndCheck(server, {
    method: 'GET',
    path: '/api/v1/namespaces/default/configmaps',
  });
  t.notMatch(text, /"name":"(cut|big)"/, 'the refused bodies are not stored');
  t.equal(await postOverHttps(Buffer.from('{"metadata":{"name":"fine"}}'), {}), 201, 'a valid body works');
});
