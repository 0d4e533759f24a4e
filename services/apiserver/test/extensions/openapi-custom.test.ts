import { newTraceparent } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { serveOpenApi } from '../../src/endpoints/openapi.js';
import type { ApiCall } from '../../src/request/contract.js';
import { admin, eventually, pick, startReadyServer } from '../harness.js';

/** Custom resources in OpenAPI v2, which kubectl uses up to version 1.28. */
t.test('a CRD appears in the v2 document, as JSON and protobuf, until the CRD is deleted', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const protobufMediaType = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
  const getJsonDocument = async () =>
    (await call('GET', '/openapi/v2', { headers: { accept: 'application/json' } })).json;
  const getProtobufDocument = async () =>
    call('GET', '/openapi/v2', { headers: { accept: protobufMediaType } });
  const documentBefore = await getProtobufDocument();
  const schema = {
    type: 'object',
    properties: {
      spec: {
        type: 'object',
        required: ['cronSpec'],
        properties: {
          cronSpec: { type: 'string', description: 'when', anyOf: [{ pattern: 'x' }, { pattern: 'y' }] },
          port: { 'x-kubernetes-int-or-string': true },
          maybe: { type: 'string', nullable: true },
          free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
          list: { type: 'array', items: { type: 'object', properties: { deep: { type: 'integer' } } } },
        },
      },
    },
  };
  const names = { plural: 'crontabs', singular: 'crontab', kind: 'CronTab' };
  const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const name = 'crontabs.stable.example.com';
  const openAPIV3Schema = { ...schema, 'x-kubernetes-preserve-unknown-fields': true };
  const versions = [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
    { name: 'v1alpha1', served: true, storage: false, schema: { openAPIV3Schema } },
  ];
  const spec = { group: 'stable.example.com', scope: 'Namespaced', names, versions };
  const created = await call('POST', crdsPath, { body: { metadata: { name }, spec } });
  t.equal(created.code, 201, String(created.at('message')));
  for (const path of ['/openapi/v3/apis/apiextensions.k8s.io/v1', '/openapi/v3/apis/stable.example.com/v1']) {
    await eventually(`${path} is served`, async () => (await call('GET', path)).code === 200);
    t.notMatch((await call('GET', path)).text, /"parameters":\[]|"properties":{}/, 'Go drops empty values');
  }
  const schemaName = 'com.example.stable.v1.CronTab';
  const fetchDefinition = async (schemaKey: string): Promise<unknown> => {
    const allDefinitions = pick(await getJsonDocument(), 'definitions');
    return propertiesOf(allDefinitions)[schemaKey];
  };
  await eventually(
    'the definition is published',
    async () => (await fetchDefinition(schemaName)) !== undefined,
  );
  t.match(await fetchDefinition(schemaName), {
    type: 'object',
    'x-kubernetes-group-version-kind': [{ group: 'stable.example.com', version: 'v1', kind: 'CronTab' }],
    properties: {
      apiVersion: { description: /^APIVersion defines / },
      metadata: {
        $ref: '#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta',
        description: /^Standard object's metadata/,
      },
      spec: {
        required: ['cronSpec'],
        properties: { list: { items: { properties: { deep: { type: 'integer' } } } } },
      },
    },
  });
  t.match(
    await fetchDefinition('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'),
    { properties: { creationTimestamp: { description: /CreationTimestamp is a timestamp/ } } },
    'programs look for these words in the output of kubectl explain',
  );
  const group = 'stable.example.com';
  t.strictSame(
    await fetchDefinition('com.example.stable.v1alpha1.CronTab'),
    {
      type: 'object',
      'x-kubernetes-group-version-kind': [{ group, version: 'v1alpha1', kind: 'CronTab' }],
    },
    'clients reject unlisted fields, so a root that preserves unknown fields lists no properties',
  );
  const specProperties = pick(await fetchDefinition(schemaName), 'properties.spec.properties');
  t.strictSame(pick(specProperties, 'cronSpec'), { type: 'string', description: 'when' }, 'anyOf is omitted');
  t.strictSame(pick(specProperties, 'port'), { 'x-kubernetes-int-or-string': true });
  t.strictSame(
    pick(specProperties, 'maybe'),
    {},
    'a nullable field has no type, because OpenAPI v2 cannot express null',
  );
  t.strictSame(pick(specProperties, 'free'), { 'x-kubernetes-preserve-unknown-fields': true });
  t.match(await fetchDefinition(`${schemaName}List`), {
    properties: { items: { items: { $ref: `#/definitions/${schemaName}` } } },
  });
  t.ok(
    JSON.stringify(pick(await getJsonDocument(), 'paths')).includes(
      '/apis/stable.example.com/v1/namespaces/{namespace}/crontabs',
    ),
  );
  t.ok(
    JSON.stringify(pick(await getJsonDocument(), 'paths')).includes('/api/v1/namespaces/{namespace}/pods'),
    'the built-in paths stay',
  );

  // The apiserver appends the CRD's definitions to the unchanged bytes of the built-in document.
  const documentAfter = await getProtobufDocument();
  t.ok(
    Buffer.from(documentAfter.bytes)
      .subarray(0, documentBefore.bytes.length)
      .equals(Buffer.from(documentBefore.bytes)),
  );
  t.ok(Buffer.from(documentAfter.bytes).subarray(documentBefore.bytes.length).includes(schemaName));
  t.not(documentAfter.headers.etag, documentBefore.headers.etag);
  t.equal((await getProtobufDocument()).headers.etag, documentAfter.headers.etag, 'the ETag is stable');

  await call('DELETE', `${crdsPath}/${name}`);
  await eventually(
    'the definition is removed',
    async () => (await fetchDefinition(schemaName)) === undefined,
  );
  t.equal((await getProtobufDocument()).headers.etag, documentBefore.headers.etag);
});

t.test('OpenAPI v2 lets the defaults and enums of a CRD schema have any type', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const response = await server.call('GET', '/openapi/v2', { headers: { accept: 'application/json' } });
  const definitions = propertiesOf(pick(response.json, 'definitions'));
  const schemaPrefix = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1';
  const $ref = `#/definitions/${schemaPrefix}.JSON`;
  t.match(definitions[`${schemaPrefix}.JSONSchemaProps`], {
    properties: { default: { $ref }, enum: { items: { $ref } } },
  });
  t.strictSame(definitions[`${schemaPrefix}.JSON`], {});
});

t.test('requests for other paths do not build the OpenAPI documents', async (t) => {
  const call: ApiCall = {
    method: 'GET',
    path: '/metrics',
    query: {},
    headers: {},
    body: new Uint8Array(0),
    user: admin,
    trace: newTraceparent(createRealWorld({ host: 'client' }).random),
    signal: new AbortController().signal,
  };
  const buildDocuments = () => t.fail('the documents were built') as never;
  const yieldToEventLoop = () => Promise.resolve();
  for (const path of ['/', '/metrics', '/version', '/openid/v1/jwks'])
    t.equal(await serveOpenApi(call, path, yieldToEventLoop, buildDocuments), undefined);
});
