import {
  crdKind,
  decodeObject,
  groupVersionOf,
  isObject,
  type KindInfo,
  kinds,
  objectPath,
} from '@kubelab/api';
import { ProtobufError } from '@kubelab/wire/protobuf';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { decodeProtobuf } from '../../src/protobuf/decode.js';
import { encodeMessage, encodeProtobuf } from '../../src/protobuf/encode.js';
import { rawFields } from '../../src/protobuf/raw-fields.js';
import { admin, eventually, pick, startServerWithVersion } from '../harness.js';
import { samples } from '../samples.js';

const protobufType = 'application/vnd.kubernetes.protobuf';
/** The Accept header that client-go sends for built-in kinds. */
const accept = `${protobufType},application/json`;
const metadataParameters = 'as=PartialObjectMetadata;g=meta.k8s.io;v=v1';

const toHex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const hexOfText = (value: string) => Buffer.from(value).toString('hex');

/** Removes fields with Go's zero values and empty objects, which mean the same as missing fields. */
function withoutZeros(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutZeros(item) ?? {});
  if (!isObject(value)) return value === '' || value === 0 || value === false ? undefined : value;
  const nonZeroEntries = Object.entries(value)
    .map(
      ([key, fieldValue]) =>
        [key, key === 'divisor' && fieldValue === '0' ? undefined : withoutZeros(fieldValue)] as const,
    )
    .filter(
      ([, fieldValue]) =>
        fieldValue !== undefined &&
        fieldValue !== null &&
        !(Array.isArray(fieldValue) && fieldValue.length === 0),
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return nonZeroEntries.length === 0 ? undefined : Object.fromEntries(nonZeroEntries);
}

function sampleOf(kind: KindInfo): Record<string, unknown> {
  const sample = samples[`${groupVersionOf(kind)} ${kind.kind}`] ?? samples[kind.kind] ?? {};
  // A sample also carries its expected table output (`headers` and `cells`), which is not part of the object.
  const { name = 'sample', headers: _headers, cells: _cells, ...fields } = sample;
  return { apiVersion: groupVersionOf(kind), kind: kind.kind, metadata: { name }, ...fields };
}

/**
 * Expected bytes for an empty ObjectMeta. Go writes non-pointer fields even if they are empty: here the eight
 * fields from name to creationTimestamp.
 */
const emptyMetadata = '0a10 0a00 1200 1a00 2200 2a00 3200 3800 4200';

const encodingCases: readonly {
  readonly title: string;
  readonly object: object;
  readonly expectedHex: string;
}[] = [
  {
    title: 'non-pointer fields are written even if zero; maps are sorted',
    object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' }, data: { b: '', a: 'é' } },
    expectedHex:
      '0a11 0a01 78 1200 1a00 2200 2a00 3200 3800 4200 ' + '1207 0a01 61 1202 c3a9 ' + '1205 0a01 62 1200',
  },
  {
    title: 'times are written as seconds and nanoseconds; a pointer to zero is written, nil is not',
    object: {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { creationTimestamp: '2026-01-01T00:00:00Z' },
      spec: { leaseDurationSeconds: 0, renewTime: '2026-01-01T00:00:00.000002Z' },
    },
    expectedHex:
      '0a18 0a00 1200 1a00 2200 2a00 3200 3800 4208 08 80f2d6ca06 10 00 ' +
      '120d 10 00 2209 08 80f2d6ca06 10 d00f',
  },
  {
    title: 'negative numbers take ten bytes',
    object: { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: {}, value: -1 },
    expectedHex: `${emptyMetadata} 10 ffffffffffffffffff01 18 00 2200`,
  },
  {
    title: 'quantities are messages',
    object: {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIStorageCapacity',
      metadata: {},
      storageClassName: 's',
      capacity: '1Gi',
    },
    expectedHex: `${emptyMetadata} 1a01 73 2205 0a03 314769`,
  },
];

t.test('objects are written as Go writes them', async (t) => {
  for (const { title, object, expectedHex } of encodingCases)
    t.equal(toHex(encodeMessage(object)), expectedHex.replaceAll(' ', ''), title);
});

t.test('a protobuf body is the k8s magic prefix followed by a runtime.Unknown envelope', async (t) => {
  const bytes = encodeProtobuf({
    apiVersion: 'v1',
    kind: 'Status',
    metadata: {},
    status: 'Success',
    code: 200,
  });
  const statusHex = `0a060a0012001a001207${hexOfText('Success')}1a00220030c801`;
  const typeMeta = `0a02${hexOfText('v1')}1206${hexOfText('Status')}`;
  t.equal(
    toHex(bytes),
    `6b3873000a0c${typeMeta}12${(statusHex.length / 2).toString(16)}${statusHex}1a002200`,
  );
});

t.test('values of special types survive a protobuf round trip', async (t) => {
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: {
      ports: [
        { port: 80, targetPort: 'http' },
        { port: 81, targetPort: 8080 },
      ],
    },
  };
  const roundTripped = decodeProtobuf(encodeProtobuf(service));
  t.strictSame(pick(roundTripped, 'spec.ports'), service.spec.ports);
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: {}, data: { empty: '', full: 'AQID' } };
  t.strictSame(decodeProtobuf(encodeProtobuf(secret)).data, secret.data);
  const withNulls = { apiVersion: 'v1', kind: 'Secret', metadata: { labels: null }, data: null };
  t.strictSame(pick(decodeProtobuf(encodeProtobuf(withNulls)), 'data'), undefined);
  const revision = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {},
    data: { spec: { a: [1, { b: null }] } },
    revision: 3,
  };
  t.strictSame(decodeProtobuf(encodeProtobuf(revision)).data, revision.data);
  const withProtoKey = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {},
    data: JSON.parse('{"__proto__":"x"}'),
  };
  t.strictSame(Object.keys(propertiesOf(decodeProtobuf(encodeProtobuf(withProtoKey)).data)), ['__proto__']);
});

t.test(
  'for a wrong type, the error names the field, and the next object is still encoded correctly',
  async (t) => {
    const invalidDeployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: {},
      spec: { replicas: 'x' },
    };
    t.throws(
      () => encodeProtobuf(invalidDeployment),
      new ProtobufError('the field replicas is not an integer'),
    );
    t.throws(() => encodeProtobuf({ apiVersion: 'v1', kind: 'Nothing' }), ProtobufError);
    const validDeployment = { ...invalidDeployment, spec: { replicas: 2 } };
    t.strictSame(pick(decodeProtobuf(encodeProtobuf(validDeployment)), 'spec.replicas'), 2);
  },
);

t.test('a sample object of every kind survives a protobuf round trip', async (t) => {
  for (const kind of kinds) {
    const { object } = decodeObject(kind, sampleOf(kind));
    const bytes = encodeProtobuf(object);
    const roundTripped = decodeProtobuf(bytes);
    t.strictSame(withoutZeros(roundTripped), withoutZeros(object), `${groupVersionOf(kind)} ${kind.kind}`);
    t.equal(toHex(encodeProtobuf(roundTripped)), toHex(bytes), `${kind.kind} again`);
  }
});

/**
 * Yields the events of a protobuf watch. Each frame is a 4-byte length and a WatchEvent (field 1 is the type,
 * field 2 the object), and may span several chunks.
 */
async function* decodeWatchFrames(stream: AsyncIterable<{ readonly bytes: Uint8Array }>) {
  let unreadBytes = Buffer.alloc(0);
  for await (const { bytes } of stream) {
    unreadBytes = Buffer.concat([unreadBytes, bytes]);
    while (unreadBytes.length >= 4 && unreadBytes.length >= 4 + unreadBytes.readUInt32BE(0)) {
      const size = unreadBytes.readUInt32BE(0);
      const fields = new Map(
        [...rawFields(unreadBytes.subarray(4, 4 + size))].map((field) => [field.number, field.value]),
      );
      const object = new Map(
        [...rawFields(asBytes(fields.get(2)))].map((field) => [field.number, field.value]),
      );
      yield {
        type: Buffer.from(asBytes(fields.get(1))).toString(),
        object: decodeProtobuf(asBytes(object.get(1))),
      };
      unreadBytes = unreadBytes.subarray(4 + size);
    }
  }
}

function asBytes(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new Error('no bytes');
}

t.test('a server responds in protobuf', async (t) => {
  const server = await startServerWithVersion();
  t.teardown(() => server.stop());
  const { call } = server;
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  const makeConfigMap = (name: string, data = {}) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data,
  });
  const headers = { accept };

  await t.test(
    'get, create, update, patch, delete and lists give the same results as with JSON',
    async (t) => {
      const requestBytes = encodeProtobuf(makeConfigMap('a', { x: '1' }));
      const createResponse = await call('POST', configMapsPath, {
        body: requestBytes,
        headers: { accept, 'content-type': protobufType },
      });
      t.equal(createResponse.code, 201);
      t.equal(createResponse.headers['content-type'], protobufType);
      const jsonResponse = await call('GET', `${configMapsPath}/a`);
      t.strictSame(withoutZeros(decodeProtobuf(createResponse.bytes)), withoutZeros(jsonResponse.json));
      const getResponse = await call('GET', `${configMapsPath}/a`, { headers });
      t.strictSame(withoutZeros(decodeProtobuf(getResponse.bytes)), withoutZeros(jsonResponse.json));
      const putResponse = await call('PUT', `${configMapsPath}/a`, {
        body: makeConfigMap('a', { x: '2' }),
        headers,
      });
      t.strictSame(decodeProtobuf(putResponse.bytes).data, { x: '2' });
      const patchHeaders = { accept, 'content-type': 'application/merge-patch+json' };
      const patchResponse = await call('PATCH', `${configMapsPath}/a`, {
        body: { data: { y: '3' } },
        headers: patchHeaders,
      });
      t.strictSame(decodeProtobuf(patchResponse.bytes).data, { x: '2', y: '3' });
      const list = await call('GET', configMapsPath, { headers });
      t.equal(list.headers['content-type'], protobufType);
      const decodedList = decodeList(list.bytes);
      // List at the same resourceVersion, because the apiserver's background writes keep raising it.
      const query = { resourceVersion: String(decodedList.resourceVersion), resourceVersionMatch: 'Exact' };
      const jsonList = await call('GET', configMapsPath, { query });
      t.strictSame([decodedList.typeMeta.apiVersion, decodedList.typeMeta.kind], ['v1', 'ConfigMapList']);
      t.equal(decodedList.resourceVersion, jsonList.at('metadata.resourceVersion'));
      t.strictSame(decodedList.messages, [...new Set(decodedList.messages)]);
      t.equal(decodedList.messages.length, propertiesOf(jsonList.at('items')).length);
      const deleteResponse = await call('DELETE', `${configMapsPath}/a`, { headers });
      const status = decodeProtobuf(deleteResponse.bytes);
      t.strictSame([status.kind, status.status, pick(status, 'details.name')], ['Status', 'Success', 'a']);
    },
  );

  await t.test('errors are a Status in protobuf, if requested', async (t) => {
    const notFoundResponse = await call('GET', `${configMapsPath}/none`, { headers });
    t.strictSame([notFoundResponse.code, notFoundResponse.headers['content-type']], [404, protobufType]);
    const jsonResponse = await call('GET', `${configMapsPath}/none`);
    t.strictSame(withoutZeros(decodeProtobuf(notFoundResponse.bytes)), withoutZeros(jsonResponse.json));
  });

  await t.test('the server picks the highest-ranked supported type in the Accept header', async (t) => {
    const negotiationCases: readonly (readonly [string, number, string])[] = [
      [accept, 200, protobufType],
      [`application/json,${protobufType}`, 200, 'application/json'],
      [`${protobufType};q=0.5,application/json;q=0.9`, 200, 'application/json'],
      [`${protobufType};q=0,application/json`, 200, 'application/json'],
      [`${protobufType};stream=watch`, 200, protobufType],
      [`${protobufType};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`, 200, protobufType],
      [`${protobufType};as=Table;g=meta.k8s.io;v=v1,application/json`, 200, 'application/json'],
      [`${protobufType};as=Table;g=meta.k8s.io;v=v1`, 406, 'application/json'],
      ['application/cbor', 406, 'application/json'],
    ];
    for (const [acceptHeader, code, expectedType] of negotiationCases) {
      const response = await call('GET', configMapsPath, { headers: { accept: acceptHeader } });
      t.strictSame([response.code, response.headers['content-type']], [code, expectedType], acceptHeader);
    }
  });

  await t.test('clients can request PartialObjectMetadata', async (t) => {
    await call('POST', configMapsPath, { body: makeConfigMap('meta', { big: 'x'.repeat(100) }) });
    const objectResponse = await call('GET', `${configMapsPath}/meta`, {
      headers: { accept: `${protobufType};${metadataParameters}` },
    });
    const object = decodeProtobuf(objectResponse.bytes);
    t.strictSame([object.kind, object.apiVersion], ['PartialObjectMetadata', 'meta.k8s.io/v1']);
    t.equal(pick(object, 'metadata.name'), 'meta');
    t.notOk('data' in object);
    for (const version of ['v1', 'v1beta1']) {
      const acceptHeader = `${protobufType};as=PartialObjectMetadataList;g=meta.k8s.io;v=${version}`;
      // The items are field 2 in v1, but field 1 in v1beta1.
      const list = decodeList(
        (await call('GET', configMapsPath, { headers: { accept: acceptHeader } })).bytes,
        version === 'v1' ? 2 : 1,
      );
      t.strictSame(list.typeMeta, {
        apiVersion: `meta.k8s.io/${version}`,
        kind: 'PartialObjectMetadataList',
      });
      t.ok(list.messages.length >= 1);
    }
  });

  await t.test('a watch sends one frame per event', async (t) => {
    const configMaps = '/api/v1/namespaces/default/configmaps';
    const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
    const abortController = new AbortController();
    const query = {
      watch: 'true',
      fieldSelector: 'metadata.name=w',
      allowWatchBookmarks: 'true',
      timeoutSeconds: '5',
    };
    const initialList = await call('GET', configMaps);
    const resourceVersion = String(initialList.at('metadata.resourceVersion'));
    const abortedWatch = await server.apiserver.handler({
      method: 'GET',
      path: configMaps,
      query: { watch: ['true'], timeoutSeconds: ['1'] },
      headers,
      body: new Uint8Array(0),
      user: admin,
      trace: '00-00000000000000000000000000000001-0000000000000001-01',
      signal: AbortSignal.abort(),
    });
    t.equal(abortedWatch.headers['content-type'], `${protobufType};stream=watch`);
    const stream = await transport.stream({
      method: 'GET',
      path: configMaps,
      query: { ...query, resourceVersion },
      headers,
      signal: abortController.signal,
    });
    await call('POST', configMaps, { body: makeConfigMap('w', { x: '1' }) });
    await call('PUT', `${configMaps}/w`, { body: makeConfigMap('w', { x: '2' }) });
    await call('DELETE', `${configMaps}/w`);
    const receivedEvents: unknown[][] = [];
    for await (const { type: eventType, object } of decodeWatchFrames(stream)) {
      receivedEvents.push([eventType, object.kind, pick(object, 'data.x')]);
      if (eventType === 'DELETED') abortController.abort();
    }
    t.strictSame(receivedEvents, [
      ['ADDED', 'ConfigMap', '1'],
      ['MODIFIED', 'ConfigMap', '2'],
      ['DELETED', 'ConfigMap', '2'],
    ]);
    const initialEventsWatch = await transport.stream({
      method: 'GET',
      path: configMaps,
      query: {
        watch: 'true',
        sendInitialEvents: 'true',
        resourceVersionMatch: 'NotOlderThan',
        allowWatchBookmarks: 'true',
        timeoutSeconds: '1',
      },
      headers: { accept: `${protobufType};${metadataParameters}` },
      signal: new AbortController().signal,
    });
    for await (const { type: eventType, object } of decodeWatchFrames(initialEventsWatch)) {
      t.equal(object.kind, 'PartialObjectMetadata');
      if (eventType !== 'BOOKMARK') continue;
      t.strictSame(pick(object, 'metadata.annotations'), { 'k8s.io/initial-events-end': 'true' });
      break;
    }
  });

  await t.test('a large, streamed list has as many items in protobuf as in JSON', async (t) => {
    const publicConfigMapsPath = '/api/v1/namespaces/kube-public/configmaps';
    for (let index = 0; index < 30; index += 1)
      await call('POST', publicConfigMapsPath, {
        body: makeConfigMap(`long-${index}`, { big: 'y'.repeat(10_000) }),
      });
    const response = await call('GET', publicConfigMapsPath, { headers });
    const jsonResponse = await call('GET', publicConfigMapsPath);
    t.ok(response.bytes.byteLength > 300_000);
    t.equal(decodeList(response.bytes).messages.length, propertiesOf(jsonResponse.at('items')).length);
  });

  await t.test('custom resources must be JSON; their metadata may be protobuf', async (t) => {
    const path = objectPath(crdKind);
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'deployments.apps.example.com' },
      spec: {
        group: 'apps.example.com',
        scope: 'Namespaced',
        names: {
          plural: 'deployments',
          singular: 'deployment',
          kind: 'Deployment',
          listKind: 'DeploymentList',
        },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    };
    t.equal((await call('POST', path, { body: definition })).code, 201);
    const customPath = '/apis/apps.example.com/v1/namespaces/default/deployments';
    await eventually(
      'the custom resource is served',
      async () => (await call('GET', customPath)).code === 200,
    );
    const object = {
      apiVersion: 'apps.example.com/v1',
      kind: 'Deployment',
      metadata: { name: 'x' },
      anything: 1,
    };
    const createResponse = await call('POST', customPath, { body: object, headers });
    t.strictSame([createResponse.code, createResponse.headers['content-type']], [201, 'application/json']);
    t.equal((await call('GET', customPath, { headers: { accept: protobufType } })).code, 406);
    const protobufHeaders = { 'content-type': protobufType };
    t.equal(
      (await call('POST', customPath, { body: encodeProtobuf(object), headers: protobufHeaders })).code,
      415,
    );
    const metadata = await call('GET', `${customPath}/x`, {
      headers: { accept: `${protobufType};${metadataParameters}` },
    });
    t.equal(pick(decodeProtobuf(metadata.bytes), 'metadata.name'), 'x');
  });
});

/**
 * Decodes a list response into its TypeMeta, its resourceVersion and `messages`, which holds each item as
 * hex. The first 4 bytes are the magic prefix.
 */
function decodeList(body: Uint8Array, itemsFieldNumber = 2) {
  const envelope = new Map([...rawFields(body.subarray(4))].map((field) => [field.number, field.value]));
  const typeMeta = [...rawFields(asBytes(envelope.get(1)))].map((field) =>
    Buffer.from(asBytes(field.value)).toString(),
  );
  const fields = [...rawFields(asBytes(envelope.get(2)))];
  // The metadata and the items are fields 1 and 2, in either order.
  const metadata = fields.find((field) => field.number === 3 - itemsFieldNumber)?.value;
  const version = [...rawFields(asBytes(metadata))].find((field) => field.number === 2)?.value;
  return {
    typeMeta: { apiVersion: typeMeta[0], kind: typeMeta[1] },
    resourceVersion: Buffer.from(asBytes(version)).toString(),
    messages: fields
      .filter((field) => field.number === itemsFieldNumber)
      .map((field) => toHex(asBytes(field.value))),
  };
}
