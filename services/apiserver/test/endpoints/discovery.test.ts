import { groupVersionOf, groupVersions } from '@kubelab/api';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { type ApiResult, pick, startReadyServer } from '../harness.js';
import { publishedResources } from './published-resources.js';

const aggregatedMediaType = (version: string) =>
  `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;

function asArray(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function fieldAt(response: ApiResult, ...path: readonly string[]): unknown {
  return valueAt(response.json, ...path);
}

t.test('discovery and schema', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;

  t.test('resources are sorted; an Accept header may have its parameters in any order', async (t) => {
    for (const path of ['/api/v1', '/apis/apps/v1']) {
      const resourceNames = asArray((await call('GET', path)).at('resources')).map((resource) =>
        String(pick(resource, 'name')),
      );
      t.strictSame(resourceNames, [...resourceNames].sort(), path);
    }
    const accept = 'application/json;v=v2;as=APIGroupDiscoveryList;g=apidiscovery.k8s.io';
    t.equal((await call('GET', '/apis', { headers: { accept } })).at('kind'), 'APIGroupDiscoveryList');
  });

  t.test(
    "the scope, kind and verbs of each resource match upstream Kubernetes' OpenAPI document",
    async (t) => {
      const discoveredResources: string[] = [];
      for (const servedVersion of groupVersions({})) {
        const groupVersion = groupVersionOf(servedVersion);
        const path = servedVersion.group === '' ? `/api/${groupVersion}` : `/apis/${groupVersion}`;
        for (const resource of asArray((await call('GET', path)).at('resources'))) {
          const name = String(pick(resource, 'name'));
          const scope = pick(resource, 'namespaced') === true ? 'namespaced' : 'cluster';
          const verbs = asArray(pick(resource, 'verbs')).map(String);
          t.strictSame(verbs, [...verbs].sort(), `${name}: in order`);
          discoveredResources.push(
            `${groupVersion} ${name} ${scope} ${pick(resource, 'kind')} ${verbs.join(',')}`,
          );
        }
      }
      // packages/api/test/kinds.test.ts covers kinds that are newer than `publishedResources`.
      const resourceOf = (entry: string) => /^\S+ \w+/.exec(entry)?.[0];
      const publishedNames = new Set(publishedResources.map(resourceOf));
      t.strictSame(
        discoveredResources.filter((entry) => publishedNames.has(resourceOf(entry))).sort(),
        publishedResources.toSorted(),
      );
    },
  );

  t.test('a request with the current ETag gets 304', async (t) => {
    const cases: readonly (readonly [string, string])[] = [
      ['/api', aggregatedMediaType('v2')],
      ['/apis', aggregatedMediaType('v2')],
      ['/apis', aggregatedMediaType('v2beta1')],
      ['/openapi/v2', 'application/json'],
      ['/openapi/v3', 'application/json'],
      ['/openapi/v3/apis/apps/v1', 'application/json'],
    ];
    for (const [path, accept] of cases) {
      const firstResponse = await call('GET', path, { headers: { accept } });
      t.equal(firstResponse.code, 200, path);
      const etag = firstResponse.headers.etag ?? '';
      t.match(etag, /^"[0-9A-F]{64,}"$/);
      const conditionalResponse = await call('GET', path, { headers: { accept, 'if-none-match': etag } });
      t.strictSame(
        [conditionalResponse.code, conditionalResponse.text, conditionalResponse.headers.etag],
        [304, '', etag],
      );
      t.equal((await call('GET', path, { headers: { accept, 'if-none-match': '"other"' } })).code, 200);
    }
    const { headers } = await call('GET', '/apis', { headers: { accept: aggregatedMediaType('v2') } });
    t.match(headers, { vary: 'Accept', 'content-type': aggregatedMediaType('v2') });
  });

  t.test('storage versions are hashed as in Kubernetes', async (t) => {
    const podsResource = asArray((await call('GET', '/api/v1')).at('resources')).find(
      (resource) => pick(resource, 'name') === 'pods',
    );
    t.equal(pick(podsResource, 'storageVersionHash'), 'xPOwRZ+Yhw8=');
  });

  t.test('a document with its hash in the URL may be cached forever', async (t) => {
    const index = await call('GET', '/openapi/v3');
    const url = String(pick(fieldAt(index, 'paths', 'apis/apps/v1'), 'serverRelativeURL'));
    const [path = '', hash = ''] = url.split('?hash=');
    const document = await call('GET', path, { query: { hash } });
    t.equal(document.headers['cache-control'], 'public, immutable');
    t.match(document.headers.expires, / GMT$/);
    const staleHashResponse = await call('GET', path, { query: { hash: 'OLD' } });
    t.strictSame([staleHashResponse.code, staleHashResponse.headers.location], [301, url]);
    t.equal((await call('GET', '/openapi/v3/apis/none/v1')).code, 404);
  });

  t.test('every verb of every resource has an operation, in v2 and v3', async (t) => {
    const v3Paths = new Map<string, unknown>();
    const v2Document = await call('GET', '/openapi/v2');
    t.match(v2Document.json, { swagger: '2.0', info: { title: 'Kubernetes' } });
    for (const servedVersion of groupVersions({})) {
      const name = `${servedVersion.group === '' ? 'api' : 'apis'}/${groupVersionOf(servedVersion)}`;
      v3Paths.set(name, (await call('GET', `/openapi/v3/${name}`)).at('paths'));
      for (const kind of servedVersion.kinds) {
        const collectionPath = `/${name}${kind.namespaced ? '/namespaces/{namespace}' : ''}/${kind.resource}`;
        for (const paths of [v3Paths.get(name), v2Document.at('paths')]) {
          const actions = [collectionPath, `${collectionPath}/{name}`].flatMap((path) =>
            Object.values(propertiesOf(propertiesOf(paths)[path])).map((operation) =>
              pick(operation, 'x-kubernetes-action'),
            ),
          );
          const actionOfVerb = { create: 'post', update: 'put' };
          const expectedActions = kind.verbs
            .filter((verb) => verb !== 'watch')
            .map((verb) => propertiesOf(actionOfVerb)[verb] ?? verb);
          t.strictSame(
            actions.filter((action) => action !== undefined).sort(),
            expectedActions.sort(),
            `${name} ${kind.kind}`,
          );
        }
      }
    }
    const patchOperation = fieldAt(
      v2Document,
      'paths',
      '/apis/apps/v1/namespaces/{namespace}/deployments/{name}',
      'patch',
    );
    t.strictSame(pick(patchOperation, 'x-kubernetes-group-version-kind'), {
      group: 'apps',
      version: 'v1',
      kind: 'Deployment',
    });
    t.ok(
      asArray(pick(patchOperation, 'parameters')).some(
        (parameter) => pick(parameter, 'name') === 'fieldValidation',
      ),
    );
  });

  t.test('every $ref in the OpenAPI documents resolves', async (t) => {
    const { text, json } = await call('GET', '/openapi/v2');
    const definitions = propertiesOf(pick(json, 'definitions'));
    const referencedDefinitions = new Set(
      [...text.matchAll(/"#\/definitions\/([^"]+)"/g)].map(([, name = '']) => name),
    );
    t.strictSame(
      [...referencedDefinitions].filter((name) => propertiesOf(definitions)[name] === undefined),
      [],
    );
    for (const servedVersion of groupVersions({})) {
      const name = `${servedVersion.group === '' ? 'api' : 'apis'}/${groupVersionOf(servedVersion)}`;
      const document = await call('GET', `/openapi/v3/${name}`);
      const schemas = propertiesOf(document.at('components.schemas'));
      const referencedSchemas = new Set(
        [...document.text.matchAll(/"#\/components\/schemas\/([^"]+)"/g)].map(
          ([, schemaName = '']) => schemaName,
        ),
      );
      t.strictSame(
        [...referencedSchemas].filter((schemaName) => propertiesOf(schemas)[schemaName] === undefined),
        [],
        name,
      );
    }
  });

  t.test('the protobuf OpenAPI document has a Content-Type that Go can parse', async (t) => {
    const accept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
    const { headers, text } = await call('GET', '/openapi/v2', { headers: { accept } });
    t.equal(headers['content-type'], 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf');
    t.equal(text.slice(0, 5), '\n\u00032.0', 'the body begins with protobuf field 1, the Swagger version');
    t.match(text, 'io.k8s.api.core.v1.PodSpec');
  });

  t.test('health checks have the format of Kubernetes', async (t) => {
    const fetchHealth = async (path: string, query: Record<string, string> = {}) => {
      const response = await call('GET', path, { query });
      return [response.code, response.text];
    };
    t.strictSame(await fetchHealth('/livez'), [200, 'ok']);
    t.strictSame(await fetchHealth('/livez', { verbose: '' }), [
      200,
      '[+]ping ok\n[+]log ok\n[+]etcd ok\nlivez check passed\n',
    ]);
    t.strictSame(await fetchHealth('/livez', { verbose: '', exclude: 'log' }), [
      200,
      '[+]ping ok\n[+]log excluded: ok\n[+]etcd ok\nlivez check passed\n',
    ]);
    t.strictSame(await fetchHealth('/livez', { verbose: 'true', exclude: 'x' }), [
      200,
      '[+]ping ok\n[+]log ok\n[+]etcd ok\nwarn: some health checks cannot be excluded: no matches for "x"\nlivez check passed\n',
    ]);
    t.strictSame(await fetchHealth('/livez/ping'), [200, 'ok']);
    t.equal((await call('GET', '/livez/none')).code, 404);
    t.strictSame(await fetchHealth('/readyz/poststarthook/bootstrap'), [200, 'ok']);
    t.match(
      (await call('GET', '/readyz', { query: { verbose: '' } })).text,
      /^\[\+\]ping ok\n[\s\S]*readyz check passed\n$/,
    );
    server.store.isUnavailable = true;
    t.teardown(() => {
      server.store.isUnavailable = false;
    });
    // Poll until /readyz notices that etcd is down.
    for (;;) {
      const [code, report] = await fetchHealth('/readyz', { exclude: 'etcd' });
      t.equal(code, 200, 'an excluded check is skipped');
      t.equal(report, 'ok');
      if ((await call('GET', '/readyz')).code === 500) break;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    t.match(
      (await fetchHealth('/readyz'))[1],
      /\[-\]etcd failed: reason withheld\n[\s\S]*readyz check failed\n$/,
    );
    t.match((await fetchHealth('/readyz/etcd'))[1], /^internal server error: /);
  });

  t.test('the root page lists all paths', async (t) => {
    const paths = asArray((await call('GET', '/')).at('paths'));
    for (const path of [
      '/api',
      '/api/v1',
      '/apis',
      '/apis/apps',
      '/apis/apps/v1',
      '/livez/ping',
      '/metrics',
      '/openapi/v2',
      '/version',
    ])
      t.ok(paths.includes(path), path);
    for (const path of paths) t.not((await call('GET', String(path))).code, 404, String(path));
  });
});
