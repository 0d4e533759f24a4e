// Tests get, list and watch options against three ConfigMaps: c1, c2 and c3.

import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { type ApiResult, admin, pick, startReadyServer, type TestServer } from '../harness.js';
import {
  type ExpectedResult,
  encodeContinueToken,
  getCases,
  listCases,
  type Query,
  watchCases,
} from './reading-cases.js';

const configMapsPath = '/api/v1/namespaces/reading/configmaps';
const tableMediaType = (version: string) => `application/json;as=Table;v=${version};g=meta.k8s.io`;
const metadataMediaType = (kind: string) => `application/json;as=${kind};v=v1;g=meta.k8s.io`;

function isFailure(expected: ExpectedResult | number): expected is readonly [number, RegExp] {
  return typeof expected !== 'number' && expected[1] instanceof RegExp;
}

function itemsOf(response: ApiResult, key = 'items'): readonly unknown[] {
  const found = response.at(key);
  return Array.isArray(found) ? found : [];
}

/** Collects the events of a watch that ends after one second. */
async function collectWatch(
  server: TestServer,
  query: Query,
): Promise<{ code: number; lines: string[]; text: string }> {
  const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
  const stream = await transport.stream({
    method: 'GET',
    path: configMapsPath,
    query: { watch: '1', timeoutSeconds: '1', ...query },
  });
  let text = '';
  for await (const { bytes } of stream) text += Buffer.from(bytes).toString();
  if (stream.code !== 200) return { code: stream.code, lines: [], text };
  const lines = text
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const event: unknown = JSON.parse(line);
      const type = String(pick(event, 'type'));
      if (type === 'ERROR') return `ERROR ${pick(event, 'object.code')} ${pick(event, 'object.reason')}`;
      if (type !== 'BOOKMARK') return `${type} ${pick(event, 'object.metadata.name')}`;
      return pick(event, 'object.metadata.annotations') === undefined ? 'BOOKMARK' : 'BOOKMARK end';
    });
  return { code: 200, lines, text };
}

t.test('reading', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const createConfigMap = (name: string, labels: object) =>
    call('POST', configMapsPath, { body: { metadata: { name, labels }, data: { a: 'b' } } });
  await call('POST', '/api/v1/namespaces', { body: { metadata: { name: 'reading' } } });
  await call('GET', configMapsPath); // The first request for a kind starts its cache, which then keeps events.
  await createConfigMap('c1', { odd: 'yes' });
  await createConfigMap('c2', {});
  const beforeC3 = String((await call('GET', configMapsPath)).at('metadata.resourceVersion'));
  await createConfigMap('c3', { odd: 'yes' });
  const firstPage = await call('GET', configMapsPath, { query: { limit: '1' } });
  const current = String(firstPage.at('metadata.resourceVersion'));
  const revisions = {
    beforeC3,
    current,
    future: String(Number(current) + 1e6),
    continue: String(firstPage.at('metadata.continue')),
  };

  for (const [name, query, expected] of listCases) {
    t.test(`list: ${name}`, async (t) => {
      const response = await call('GET', configMapsPath, { query: query(revisions) });
      if (isFailure(expected)) {
        t.equal(response.code, expected[0]);
        t.match(response.at('message'), expected[1]);
      } else
        t.strictSame(
          itemsOf(response).map((item) => pick(item, 'metadata.name')),
          expected,
        );
    });
  }

  for (const [name, query, expected] of getCases) {
    t.test(`get: ${name}`, async (t) => {
      const response = await call('GET', `${configMapsPath}/c1`, { query: query(revisions) });
      t.equal(response.code, typeof expected === 'number' ? expected : expected[0]);
      if (typeof expected !== 'number') t.match(response.at('message'), expected[1]);
    });
  }

  t.test('watches', async (t) => {
    await Promise.all(
      watchCases.map(async ([name, query, expected]) => {
        const { code, lines, text } = await collectWatch(server, query(revisions));
        if (!isFailure(expected)) return t.strictSame(lines, expected, name);
        t.equal(code, expected[0], name);
        return t.match(String(pick(JSON.parse(text), 'message')), expected[1], name);
      }),
    );
  });

  t.test('the error for a future revision tells the client to retry', async (t) => {
    const response = await call('GET', `${configMapsPath}/c1`, {
      query: { resourceVersion: revisions.future },
    });
    t.match(response.json, {
      reason: 'Timeout',
      details: {
        retryAfterSeconds: 1,
        causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
      },
    });
    // client-go only repeats requests whose response has this header.
    t.equal(response.headers['retry-after'], '1');
  });

  t.test('remainingItemCount is set, except with selectors', async (t) => {
    t.equal(
      (await call('GET', configMapsPath, { query: { limit: '1' } })).at('metadata.remainingItemCount'),
      2,
    );
    const filteredPage = await call('GET', configMapsPath, { query: { limit: '1', labelSelector: 'odd' } });
    t.equal(filteredPage.at('metadata.remainingItemCount'), undefined);
    t.type(filteredPage.at('metadata.continue'), 'string');
    const secondPage = await call('GET', configMapsPath, {
      query: { limit: '1', continue: revisions.continue },
    });
    t.equal(secondPage.at('metadata.remainingItemCount'), 1);
    t.equal(secondPage.at('metadata.resourceVersion'), current);
  });

  t.test('a forged continue token cannot reach another collection', async (t) => {
    const secretsPath = '/api/v1/namespaces/reading/secrets';
    await call('POST', secretsPath, { body: { metadata: { name: 's' } } });
    const start = '../../secrets/reading/';
    for (const rv of [-1, Number(revisions.current)]) {
      const response = await call('GET', configMapsPath, {
        query: { continue: encodeContinueToken({ v: 'meta.k8s.io/v1', rv, start }) },
      });
      t.notMatch(response.text, '"Secret"');
    }
  });

  t.test('formats: tables with or without objects, metadata only, YAML, indented', async (t) => {
    const listRowKinds = async (includeObject: string, accept = tableMediaType('v1')) =>
      itemsOf(
        await call('GET', configMapsPath, { headers: { accept }, query: { includeObject } }),
        'rows',
      ).map((row) => pick(row, 'object.kind'));
    t.strictSame(await listRowKinds('None'), [undefined, undefined, undefined]);
    t.strictSame(await listRowKinds(''), Array(3).fill('PartialObjectMetadata'));
    t.strictSame(await listRowKinds('Metadata'), Array(3).fill('PartialObjectMetadata'));
    t.strictSame(await listRowKinds('Object'), Array(3).fill('ConfigMap'));
    const invalidOptionResponse = await call('GET', configMapsPath, {
      headers: { accept: tableMediaType('v1') },
      query: { includeObject: 'All' },
    });
    t.match(
      [invalidOptionResponse.code, invalidOptionResponse.at('message')],
      [400, /must be 'Metadata', 'Object', 'None', or empty/],
    );
    const betaTable = await call('GET', configMapsPath, { headers: { accept: tableMediaType('v1beta1') } });
    t.equal(betaTable.at('apiVersion'), 'meta.k8s.io/v1beta1');
    t.equal((await call('GET', configMapsPath, { headers: { accept: tableMediaType('v9') } })).code, 406);
    const metadataList = await call('GET', configMapsPath, {
      headers: { accept: metadataMediaType('PartialObjectMetadataList') },
    });
    t.match(metadataList.json, {
      kind: 'PartialObjectMetadataList',
      items: [{ kind: 'PartialObjectMetadata', metadata: { name: 'c1' } }],
    });
    t.notMatch(metadataList.text, '"data"');
    const metadataObject = await call('GET', `${configMapsPath}/c1`, {
      headers: { accept: metadataMediaType('PartialObjectMetadata') },
    });
    t.match(metadataObject.json, { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1' });
    const yamlList = await call('GET', configMapsPath, {
      headers: { accept: 'application/json;q=0.5, application/yaml' },
    });
    t.match(
      yamlList.text,
      /^apiVersion: v1\nitems:\n- data:\n[\s\S]*\nkind: ConfigMapList\nmetadata:\n {2}resourceVersion: "\d+"\n$/,
    );
    const emptyYamlList = await call('GET', configMapsPath, {
      headers: { accept: 'application/yaml' },
      query: { labelSelector: 'none' },
    });
    t.match(emptyYamlList.text, /^apiVersion: v1\nitems: \[\]\nkind: ConfigMapList\n/);
    const queries: readonly Query[] = [{}, { labelSelector: 'none' }];
    for (const query of queries) {
      const compactResponse = await call('GET', configMapsPath, { query });
      const curlResponse = await call('GET', configMapsPath, {
        query,
        headers: { 'user-agent': 'curl/8.0' },
      });
      t.strictSame(curlResponse.json, compactResponse.json);
      t.equal(
        curlResponse.text.trimEnd(),
        JSON.stringify(curlResponse.json, null, 2),
        'curl gets indented JSON',
      );
      t.equal(
        (
          await call('GET', configMapsPath, {
            query: { ...query, pretty: 'false' },
            headers: { 'user-agent': 'curl/8.0' },
          })
        ).text,
        compactResponse.text,
      );
    }
  });

  t.test('a large, streamed list is complete in every output format', async (t) => {
    const big = 'x'.repeat(100_000);
    for (const name of ['l1', 'l2', 'l3', 'l4'])
      await call('POST', '/api/v1/namespaces/default/secrets', {
        body: { metadata: { name }, stringData: { big } },
      });
    const secretList = await call('GET', '/api/v1/namespaces/default/secrets');
    t.strictSame(
      itemsOf(secretList).map((item) => pick(item, 'metadata.name')),
      ['l1', 'l2', 'l3', 'l4'],
    );
    const formatHeaders: readonly Query[] = [
      { accept: tableMediaType('v1') },
      { accept: 'application/yaml' },
      { 'user-agent': 'curl/8' },
    ];
    for (const headers of formatHeaders) {
      const response = await call('GET', '/api/v1/namespaces/default/secrets', { headers });
      t.equal(response.code, 200);
      t.ok(['l1', 'l2', 'l3', 'l4'].every((name) => response.text.includes(name)));
    }
  });
});

t.test('requests such as reviews cannot be displayed as tables', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const reviewPath = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const body = { spec: { resourceAttributes: { verb: 'get', resource: 'pods' } } };
  const accountsPath = '/api/v1/namespaces/default/serviceaccounts';
  await server.call('POST', accountsPath, { body: { metadata: { name: 'one' } } });
  const accept = tableMediaType('v1');
  for (const [target, requestBody] of [
    [reviewPath, body],
    [`${accountsPath}/one/token`, { spec: {} }],
  ] as const) {
    const rejection = await server.call('POST', target, { body: requestBody, headers: { accept } });
    t.match([rejection.code, rejection.at('reason')], [406, 'NotAcceptable'], target);
    const fallbackResponse = await server.call('POST', target, {
      body: requestBody,
      headers: { accept: `${accept},application/json` },
    });
    t.equal(fallbackResponse.code, 201, 'the server falls back to the next accepted format');
  }
});
