import type { Ingress, Service } from '@kubelab/api';
import t from 'tap';
import { formatUrlTable } from '../src/actions/access/services.js';
import { serviceUrls } from '../src/features/access/service-urls.js';

const makeService = (name: string, spec: Service['spec'], ip = '', publishedPorts = ''): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', annotations: { 'kubelab.dev/published': publishedPorts } },
  spec,
  status: { loadBalancer: { ingress: ip === '' ? [] : [{ ip }] } },
});

const makeIngress = (name: string, ip: string): Ingress => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name, namespace: 'default' },
  spec: {
    tls: [{}],
    rules: [{ host: 'shop.test', http: { paths: [{ path: '/cart', pathType: 'Prefix', backend: {} }] } }],
  },
  status: { loadBalancer: { ingress: [{ ip }] } },
});

/**
 * Returns the printed URL table for sample Services and Ingresses. `ipPrefix` is the first three octets of
 * their load balancer IPs.
 */
function urlTable(inContainers: boolean, ipPrefix: string): string[] {
  const webSpec = { type: 'LoadBalancer', ports: [{ port: 443, nodePort: 30_081 }, { port: 81 }] };
  const dnsSpec = { type: 'NodePort', ports: [{ port: 53, protocol: 'UDP', nodePort: 32_000 }] };
  const ports = Object.entries({ http: 80, https: 443, 'http-alt': 8080, 'https-alt': 8443 }).map(
    ([name, port]) => ({ name, port }),
  );
  const ingressPorts = '80/TCP=127.0.0.1:51080, 443/TCP=127.0.0.1:51443';
  const urls = serviceUrls({
    services: [
      makeService('inner', { type: 'ClusterIP', ports: [{ port: 80 }] }),
      makeService('web', webSpec, `${ipPrefix}.1`, '443/TCP=127.0.0.1:50081'),
      makeService('dns', dnsSpec, '', '53/UDP=none'),
    ],
    ingresses: [makeIngress('shop', `${ipPrefix}.2`), makeIngress('of-nginx', `${ipPrefix}.3`)],
    ingressService: makeService(
      'kubelab-ingress',
      { type: 'LoadBalancer', ports },
      `${ipPrefix}.2`,
      ingressPorts,
    ),
    inContainers,
  });
  return formatUrlTable(urls, false);
}

t.test('in a `kubelab up` cluster, URLs use NodePorts and load balancer IPs', async (t) => {
  t.strictSame(urlTable(false, '127.160.0'), [
    'NAME   TYPE           PORT       URL',
    'web    LoadBalancer   443/TCP    https://127.0.0.1:30081',
    'web    LoadBalancer   443/TCP    https://127.160.0.1:443',
    'web    LoadBalancer   81/TCP     http://127.160.0.1:81',
    'dns    NodePort       53/UDP     udp://127.0.0.1:32000',
    'shop   Ingress        8080/TCP   http://127.160.0.2:8080/cart (Host: shop.test)',
    'shop   Ingress        8443/TCP   https://127.160.0.2:8443/cart (Host: shop.test)',
  ]);
});

t.test('a database port gets a tcp:// URL instead of an http:// URL', async (t) => {
  const ports = [
    { port: 5432 },
    { port: 80, targetPort: 6379 },
    { port: 81, name: 'mysql' },
    { port: 3306, name: 'http' },
  ];
  const services = [makeService('db', { type: 'LoadBalancer', ports }, '127.160.0.1')];
  const urls = serviceUrls({ services, ingresses: [], ingressService: undefined, inContainers: false });
  t.strictSame(
    urls.map(({ url }) => url?.split(':')[0]),
    ['tcp', 'tcp', 'tcp', 'http'],
  );
});

t.test('a web interface that is named after a database gets an HTTP URL', async (t) => {
  for (const [name, port, scheme] of [
    ['mongo-express', 80, 'http'],
    ['kafka-ui', 9000, 'http'],
    ['postgrest', 3001, 'http'],
    ['redis-stats', 443, 'https'],
    ['mongodb', 80, 'tcp'],
    ['redis-sentinel', 26_379, 'tcp'],
  ] as const) {
    const services = [makeService('db', { type: 'LoadBalancer', ports: [{ name, port }] }, '127.160.0.1')];
    const [row] = serviceUrls({ services, ingresses: [], ingressService: undefined, inContainers: false });
    t.equal(row?.url?.split(':')[0], scheme, name);
  }
});

t.test('in a Compose cluster, URLs use the ports published on the host', async (t) => {
  t.strictSame(urlTable(true, '10.97.0'), [
    'NAME   TYPE           PORT      URL',
    'web    LoadBalancer   443/TCP   https://127.0.0.1:50081',
    'dns    NodePort       53/UDP    <none>',
    'shop   Ingress        80/TCP    http://127.0.0.1:51080/cart (Host: shop.test)',
    'shop   Ingress        443/TCP   https://127.0.0.1:51443/cart (Host: shop.test)',
    '',
    "<none>: a URL needs a NodePort published on the host. See the Events in 'kubectl describe service'.",
  ]);
});
