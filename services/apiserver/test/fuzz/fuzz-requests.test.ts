// Fuzzes paths, query parameters and headers. `sendAndCheck` throws on an unexpected 5xx or excessive CPU
// time.

import fc from 'fast-check';
import t from 'tap';
import { startReadyServer } from '../harness.js';
import { checkProperty, type FuzzRequest, sendAndCheck } from './fuzz-support.js';

const runCount = 250;

const server = await startReadyServer();
t.teardown(() => server.stop());
for (let index = 0; index < 12; index += 1)
  await server.call('POST', '/api/v1/namespaces/default/configmaps', {
    body: {
      metadata: { name: `c${index}`, labels: { n: String(index), a: 'b' } },
      data: { k: 'v'.repeat(index) },
    },
  });
const firstPage = await server.call('GET', '/api/v1/configmaps', { query: { limit: '3' } });
const validContinueToken = String(firstPage.at('metadata.continue'));

/** Parameter values: strings that are valid for some parameter, edge cases, and random strings. */
const parameterValue = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.constantFrom('', '0', '1', '-1', 'true', 'false', 'a', 'NaN', '1e3', '9007199254740993'),
  },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      '\u0000',
      '../..',
      '%',
      '%2',
      'é',
      '\ud800',
      'a'.repeat(5_000),
      '18446744073709551616',
    ),
  },
  { weight: 2, arbitrary: fc.string({ unit: 'binary', maxLength: 20 }) },
  { weight: 2, arbitrary: fc.string({ maxLength: 40 }) },
);
const selectorKey = fc.constantFrom(
  'a',
  'n',
  'example.com/a',
  'kubernetes.io/metadata.name',
  'metadata.name',
  'spec.nodeName',
  'x',
);
const selectorValue = fc.oneof(fc.constantFrom('b', '1', 'c3', ''), parameterValue);

const labelSelector = fc.oneof(
  fc
    .array(
      fc.oneof(
        fc
          .tuple(selectorKey, fc.constantFrom('=', '==', '!=', '>', '<', '=!', '!'), selectorValue)
          .map((parts) => parts.join('')),
        fc
          .tuple(
            selectorKey,
            fc.constantFrom(' in ', ' notin ', ' IN '),
            fc.array(selectorValue, { maxLength: 3 }),
          )
          .map(([name, op, values]) => `${name}${op}(${values.join(',')})`),
        fc.tuple(fc.constantFrom('', '!', '!!', ' '), selectorKey).map((parts) => parts.join('')),
      ),
      { maxLength: 4 },
    )
    .map((parts) => parts.join(',')),
  fc
    .array(fc.constantFrom('a', 'in', 'notin', '(', ')', ',', '=', '!', ' ', '\\', '<'), { maxLength: 12 })
    .map((parts) => parts.join('')),
  parameterValue,
);
const fieldSelector = fc.oneof(
  fc
    .array(
      fc
        .tuple(selectorKey, fc.constantFrom('=', '==', '!=', ''), selectorValue)
        .map((parts) => parts.join('')),
      { maxLength: 3 },
    )
    .map((parts) => parts.join(',')),
  parameterValue,
);
const continueToken = fc.oneof(
  fc.constant(validContinueToken),
  fc
    .tuple(fc.nat({ max: validContinueToken.length }), fc.constantFrom('', 'A', '=', '%'))
    .map(
      ([index, replacement]) =>
        validContinueToken.slice(0, index) + replacement + validContinueToken.slice(index + 1),
    ),
  fc
    .record({ v: parameterValue, rv: fc.oneof(fc.integer(), parameterValue), start: parameterValue })
    .map((parts) => Buffer.from(JSON.stringify(parts)).toString('base64url')),
  fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes).toString('base64')),
  parameterValue,
);

const query = fc.record(
  {
    labelSelector,
    fieldSelector,
    continue: continueToken,
    limit: parameterValue,
    resourceVersion: parameterValue,
    resourceVersionMatch: fc.oneof(fc.constantFrom('Exact', 'NotOlderThan'), parameterValue),
    timeoutSeconds: parameterValue,
    allowWatchBookmarks: parameterValue,
    sendInitialEvents: parameterValue,
    pretty: parameterValue,
    includeObject: fc.oneof(fc.constantFrom('None', 'Object', 'Metadata'), parameterValue),
    fieldManager: parameterValue,
    fieldValidation: fc.oneof(fc.constantFrom('Strict', 'Warn', 'Ignore'), parameterValue),
    dryRun: fc.oneof(fc.constant('All'), parameterValue),
    force: parameterValue,
    propagationPolicy: fc.oneof(fc.constantFrom('Foreground', 'Background', 'Orphan'), parameterValue),
    gracePeriodSeconds: parameterValue,
    orphanDependents: parameterValue,
    container: parameterValue,
    tailLines: parameterValue,
    unknown: parameterValue,
  },
  { requiredKeys: [] },
);

const accept = fc.oneof(
  fc.constantFrom(
    'application/json',
    'application/yaml',
    'application/vnd.kubernetes.protobuf',
    'application/json;as=Table;v=v1;g=meta.k8s.io',
    'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io',
    'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json',
    'application/json;as=APIGroupDiscoveryList;v=v2;g=apidiscovery.k8s.io',
    '*/*;q=0.1',
    ';;=,',
  ),
  parameterValue,
);
const headers = fc.record(
  {
    accept,
    'content-type': fc.oneof(
      fc.constantFrom(
        'application/json',
        'application/yaml',
        'application/vnd.kubernetes.protobuf',
        'application/merge-patch+json',
      ),
      parameterValue,
    ),
    'user-agent': parameterValue,
    'impersonate-user': fc.oneof(
      fc.constantFrom('jane', 'system:serviceaccount:default:default'),
      parameterValue,
    ),
    'impersonate-group': parameterValue,
    'impersonate-uid': parameterValue,
    'impersonate-extra-a': parameterValue,
    'if-none-match': parameterValue,
    'accept-encoding': parameterValue,
    traceparent: parameterValue,
    origin: parameterValue,
  },
  { requiredKeys: [] },
);

const segment = fc.oneof(
  fc.constantFrom(
    'api',
    'apis',
    'v1',
    'apps',
    'namespaces',
    'default',
    'pods',
    'configmaps',
    'c1',
    'status',
    'scale',
    'log',
    'exec',
    'watch',
    'nodes',
    'proxy',
    'deployments',
    'finalize',
    'binding',
    'eviction',
    'token',
    '',
  ),
  fc.constantFrom('%2f', '%', '%zz', '..', '.', '%00', 'é', 'x'.repeat(300)),
  parameterValue.map((segment) => segment.replaceAll('/', '')),
);
const knownPath = fc.constantFrom(
  '/api/v1/configmaps',
  '/api/v1/namespaces/default/configmaps',
  '/api/v1/namespaces/default/configmaps/c1',
  '/api/v1/namespaces/default',
  '/api/v1/watch/configmaps',
  '/api/v1/pods',
  '/api/v1/namespaces/default/pods/none/log',
  '/api/v1/nodes/none/proxy/healthz',
  '/api/v1/events',
  '/apis/apps/v1/deployments',
  '/apis/autoscaling/v1/horizontalpodautoscalers',
  '/apis/rbac.authorization.k8s.io/v1/clusterroles',
  '/api',
  '/apis',
  '/api/v1',
  '/apis/apps/v1',
  '/openapi/v2',
  '/openapi/v3',
  '/version',
  '/healthz',
  '/readyz',
  '/livez/ping',
  '/metrics',
);
const path = fc.oneof(
  { weight: 4, arbitrary: knownPath },
  { weight: 1, arbitrary: fc.array(segment, { maxLength: 8 }).map((parts) => `/${parts.join('/')}`) },
);
const method = fc.constantFrom('GET', 'GET', 'GET', 'GET', 'POST', 'PUT', 'PATCH') satisfies fc.Arbitrary<
  FuzzRequest['method']
>;

t.test('reads with random parameters and headers cause no unexpected server error', async (t) => {
  const property = fc.asyncProperty(path, query, headers, async (requestPath, parameters, requestHeaders) => {
    await sendAndCheck(server, {
      method: 'GET',
      path: requestPath,
      query: parameters,
      headers: requestHeaders,
    });
  });
  await checkProperty(t, 'a read', property, runCount);
});

t.test('watches with random parameters cause no unexpected server error', async (t) => {
  const watchPath = fc.constantFrom(
    '/api/v1/configmaps',
    '/api/v1/namespaces/default/configmaps/c1',
    '/api/v1/pods',
    '/apis/apps/v1/deployments',
  );
  const property = fc.asyncProperty(watchPath, query, accept, async (requestPath, parameters, mediaType) => {
    const watchQuery = { timeoutSeconds: '1', ...parameters, watch: 'true' };
    await sendAndCheck(server, {
      method: 'GET',
      path: requestPath,
      query: watchQuery,
      headers: { accept: mediaType },
    });
  });
  await checkProperty(t, 'a watch', property, runCount / 2);
});

t.test('random methods, paths and bodies cause no unexpected server error', async (t) => {
  const body = fc.oneof(
    fc.constant(new Uint8Array(0)),
    fc.uint8Array({ maxLength: 60 }),
    fc.json().map((json) => new TextEncoder().encode(json)),
  );
  const property = fc.asyncProperty(
    method,
    path,
    query,
    headers,
    body,
    async (verb, requestPath, parameters, requestHeaders, bytes) => {
      await sendAndCheck(server, {
        method: verb,
        path: requestPath,
        query: { ...parameters, dryRun: 'All' },
        headers: requestHeaders,
        body: bytes,
      });
    },
  );
  await checkProperty(t, 'a request', property, runCount);
});

t.test('deleting a missing ConfigMap with random options deletes no other ConfigMap', async (t) => {
  const body = fc.oneof(
    fc.record(
      {
        kind: fc.constantFrom('DeleteOptions', 'Pod'),
        apiVersion: fc.constantFrom('v1', 'x/y'),
        gracePeriodSeconds: fc.oneof(fc.integer(), parameterValue),
        propagationPolicy: parameterValue,
        preconditions: fc.oneof(
          fc.record({ uid: parameterValue, resourceVersion: parameterValue }, { requiredKeys: [] }),
          parameterValue,
        ),
        dryRun: fc.oneof(fc.constant(['All']), parameterValue),
        orphanDependents: fc.oneof(fc.boolean(), parameterValue),
      },
      { requiredKeys: [] },
    ),
    fc.uint8Array({ maxLength: 40 }),
  );
  const countConfigMaps = async () => {
    const response = await sendAndCheck(server, { method: 'GET', path: '/api/v1/configmaps' });
    return (response.text.match(/"name":"c\d+"/g) ?? []).length;
  };
  const property = fc.asyncProperty(body, query, async (options, parameters) => {
    await sendAndCheck(server, {
      method: 'DELETE',
      path: '/api/v1/namespaces/default/configmaps/not-there',
      query: parameters,
      body: options,
    });
  });
  await checkProperty(t, 'a deletion', property, runCount / 2);
  t.equal(await countConfigMaps(), 12);
});

t.test('the apiserver is still healthy after fuzzing', async (t) => {
  t.equal((await server.call('GET', '/api/v1/namespaces/default/configmaps/c1')).code, 200);
  t.equal((await server.call('GET', '/readyz')).code, 200);
});
