import type { Ingress } from '@kubelab/api';
import t from 'tap';
import { RouteTable } from '../src/ingress/routes.js';

type Spec = NonNullable<Ingress['spec']>;

function ingress(name: string, spec: Spec, creationTimestamp = '2026-01-01T00:00:00Z'): Ingress {
  const metadata = { name, namespace: 'default', creationTimestamp };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec };
}

const backend = (name: string) => ({ service: { name, port: { number: 80 } } });

/** Each path has the form `TYPE PATH`, and leads to a Service with this text as its name. */
function rule(host: string | undefined, ...paths: readonly string[]) {
  return {
    ...(host === undefined ? {} : { host }),
    http: {
      paths: paths.map((text) => {
        const [pathType = '', path = ''] = text.split(' ');
        return { path, pathType, backend: backend(`${host ?? ''} ${text}`.trim()) };
      }),
    },
  };
}

const find = (table: RouteTable, url: string) => {
  const slash = url.indexOf('/');
  return table.find(url.slice(0, slash), url.slice(slash))?.service;
};

t.test('examples of paths from the documentation of Kubernetes', async (t) => {
  // type, path of the rule, path of the request, whether it matches
  // (concepts/services-networking/ingress, "Examples")
  const rows: readonly (readonly [type: string, path: string, request: string, matches: boolean])[] = [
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
  for (const [type, path, request, matches] of rows) {
    const table = new RouteTable([ingress('a', { rules: [rule(undefined, `${type} ${path}`)] })]);
    t.equal(find(table, `any.example${request}`) !== undefined, matches, `${type} ${path}: ${request}`);
  }
});

t.test('the longest path matches, and an exact one before a prefix', async (t) => {
  const paths = ['Prefix /', 'Prefix /aaa', 'Prefix /aaa/bbb', 'Exact /aaa'];
  const table = new RouteTable([ingress('a', { rules: [rule('h', ...paths)] })]);
  t.equal(find(table, 'h/aaa/bbb/c'), 'h Prefix /aaa/bbb');
  t.equal(find(table, 'h/aaa/c'), 'h Prefix /aaa');
  t.equal(find(table, 'h/aaa'), 'h Exact /aaa');
  t.equal(find(table, 'h/ccc'), 'h Prefix /');
});

t.test(
  'an exact host beats a wildcard, which stands for one label; others get rules without a host',
  async (t) => {
    const hosts = ['www.Example.com', '*.example.com', undefined];
    const table = new RouteTable([ingress('a', { rules: hosts.map((host) => rule(host, 'Prefix /')) })]);
    t.equal(find(table, 'www.example.com/'), 'www.Example.com Prefix /');
    t.equal(find(table, 'api.example.com/'), '*.example.com Prefix /');
    t.equal(find(table, 'a.b.example.com/'), 'Prefix /');
    t.equal(find(table, 'example.com/'), 'Prefix /');
  },
);

t.test(
  'requests without a matching path use the default backend of their Ingress, then a general one',
  async (t) => {
    const table = new RouteTable([
      ingress('a', { rules: [rule('a', 'Prefix /x')], defaultBackend: backend('rest of a') }),
      ingress('b', { rules: [rule('b', 'Prefix /x')] }),
      ingress('c', { defaultBackend: backend('everything else') }),
    ]);
    t.equal(find(table, 'a/y'), 'rest of a');
    t.equal(find(table, 'b/y'), 'everything else');
    t.equal(find(table, 'c/x'), 'everything else');
    t.equal(find(new RouteTable([]), 'a/'), undefined);
  },
);

t.test('the older of two Ingresses with the same host and path applies', async (t) => {
  const ingressCreatedAt = (name: string, time: string) =>
    ingress(
      name,
      { rules: [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend: backend(name) }] } }] },
      time,
    );
  const table = new RouteTable([
    ingressCreatedAt('a', '2026-01-02T00:00:00Z'),
    ingressCreatedAt('b', '2026-01-01T00:00:00Z'),
  ]);
  t.equal(find(table, 'h/'), 'b');
});
