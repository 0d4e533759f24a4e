import type { Ingress } from '@kubelab/api';
import t from 'tap';
import { RouteTable } from '../src/ingress/routes.js';

type Spec = NonNullable<Ingress['spec']>;

function makeIngress(name: string, spec: Spec, creationTimestamp = '2026-01-01T00:00:00Z'): Ingress {
  const metadata = { name, namespace: 'default', creationTimestamp };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec };
}

const makeBackend = (name: string) => ({ service: { name, port: { number: 80 } } });

/**
 * Builds an Ingress rule from paths such as `Prefix /foo`. Each backend Service is named `HOST TYPE PATH`, so
 * that a test can see which rule matched.
 */
function makeRule(host: string | undefined, ...paths: readonly string[]) {
  return {
    ...(host === undefined ? {} : { host }),
    http: {
      paths: paths.map((text) => {
        const [pathType = '', path = ''] = text.split(' ');
        return { path, pathType, backend: makeBackend(`${host ?? ''} ${text}`.trim()) };
      }),
    },
  };
}

const findService = (table: RouteTable, url: string) => {
  const slash = url.indexOf('/');
  return table.find(url.slice(0, slash), url.slice(slash))?.service;
};

t.test('paths match as in the examples of the Kubernetes documentation', async (t) => {
  // From kubernetes.io (concepts/services-networking/ingress, "Examples")
  const cases: readonly (readonly [type: string, path: string, request: string, matches: boolean])[] = [
    ['Prefix', '/', '/any/path', true],
    ['Exact', '/foo', '/foo', true],
    ['Exact', '/foo', '/bar', false],
    ['Exact', '/foo', '/foo/', false],
    ['Exact', '/foo/', '/foo', false],
    ['Prefix', '/foo', '/foo', true],
    ['Prefix', '/foo', '/foo/', true],
    ['Prefix', '/foo/', '/foo', true],
    ['Prefix', '/foo/', '/foo/', true],
    ['Prefix', '/aaa/bb', '/aaa/bbb', false],
    ['Prefix', '/aaa/bbb', '/aaa/bbb', true],
    ['Prefix', '/aaa/bbb/', '/aaa/bbb', true],
    ['Prefix', '/aaa/bbb', '/aaa/bbb/', true],
    ['Prefix', '/aaa/bbb', '/aaa/bbb/ccc', true],
    ['Prefix', '/aaa/bbb', '/aaa/bbbxyz', false],
    ['ImplementationSpecific', '/foo', '/foo/bar', true],
  ];
  for (const [type, path, requestPath, shouldMatch] of cases) {
    const table = new RouteTable([makeIngress('a', { rules: [makeRule(undefined, `${type} ${path}`)] })]);
    t.equal(
      findService(table, `any.example${requestPath}`) !== undefined,
      shouldMatch,
      `${type} ${path}: ${requestPath}`,
    );
  }
});

t.test('the longest matching path wins, and Exact wins over Prefix', async (t) => {
  const paths = ['Prefix /', 'Prefix /aaa', 'Prefix /aaa/bbb', 'Exact /aaa'];
  const table = new RouteTable([makeIngress('a', { rules: [makeRule('h', ...paths)] })]);
  t.equal(findService(table, 'h/aaa/bbb/c'), 'h Prefix /aaa/bbb');
  t.equal(findService(table, 'h/aaa/c'), 'h Prefix /aaa');
  t.equal(findService(table, 'h/aaa'), 'h Exact /aaa');
  t.equal(findService(table, 'h/ccc'), 'h Prefix /');
});

t.test(
  'an exact host wins over a single-label wildcard, which wins over a rule without a host',
  async (t) => {
    const hosts = ['www.Example.com', '*.example.com', undefined];
    const table = new RouteTable([
      makeIngress('a', { rules: hosts.map((host) => makeRule(host, 'Prefix /')) }),
    ]);
    t.equal(findService(table, 'www.example.com/'), 'www.Example.com Prefix /');
    t.equal(findService(table, 'api.example.com/'), '*.example.com Prefix /');
    t.equal(findService(table, 'a.b.example.com/'), 'Prefix /');
    t.equal(findService(table, 'example.com/'), 'Prefix /');
  },
);

t.test(
  "an unmatched path uses the host's default backend, or else that of an Ingress without rules",
  async (t) => {
    const table = new RouteTable([
      makeIngress('a', { rules: [makeRule('a', 'Prefix /x')], defaultBackend: makeBackend('rest of a') }),
      makeIngress('b', { rules: [makeRule('b', 'Prefix /x')] }),
      makeIngress('c', { defaultBackend: makeBackend('everything else') }),
    ]);
    t.equal(findService(table, 'a/y'), 'rest of a');
    t.equal(findService(table, 'b/y'), 'everything else');
    t.equal(findService(table, 'c/x'), 'everything else');
    t.equal(findService(new RouteTable([]), 'a/'), undefined);
  },
);

t.test('the older of two Ingresses with the same host and path applies', async (t) => {
  const ingressCreatedAt = (name: string, time: string) =>
    makeIngress(
      name,
      { rules: [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend: makeBackend(name) }] } }] },
      time,
    );
  const table = new RouteTable([
    ingressCreatedAt('a', '2026-01-02T00:00:00Z'),
    ingressCreatedAt('b', '2026-01-01T00:00:00Z'),
  ]);
  t.equal(findService(table, 'h/'), 'b');
});
