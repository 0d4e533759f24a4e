// Tests how `kubelab why` explains whether a pod or an Ingress can connect to a target.

import type { EndpointSlice, Ingress, IngressClass, Pod, Service } from '@kubelab/api';
import t from 'tap';
import { formatConnectionReport } from '../src/actions/why/why-connection.js';
import { type ConnectionObjects, explainConnection } from '../src/features/why/explain-connection.js';

const terminal = { print: () => {}, write: () => {}, progress: () => {}, colour: false };

const makePod = (name: string, nodeNumber: number, phase = 'Running'): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', labels: { app: name.split('-')[0] ?? '' } },
  spec: {
    nodeName: `node-${nodeNumber}`,
    containers: [{ name: 'main', ports: [{ name: 'http', containerPort: 8080 }] }],
  },
  status: { phase, podIP: `10.244.${nodeNumber}.7`, hostIP: `192.0.2.${nodeNumber}` },
});
const service: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'db', namespace: 'default' },
  spec: { clusterIP: '10.96.0.7', selector: { app: 'db' }, ports: [{ port: 80, targetPort: 'http' }] },
};
const slice: EndpointSlice = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'db-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'db' } },
  addressType: 'IPv4',
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
  endpoints: [
    {
      addresses: ['10.244.2.7'],
      conditions: { ready: true },
      targetRef: { kind: 'Pod', namespace: 'default', name: 'db-0' },
    },
  ],
};
const shopIngress: Ingress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'shop', namespace: 'default' },
  spec: {
    ingressClassName: 'kubelab',
    defaultBackend: { service: { name: 'db', port: { number: 80 } } },
    rules: [
      {
        http: {
          paths: [{ pathType: 'Prefix', backend: { service: { name: 'gone', port: { number: 1 } } } }],
        },
      },
    ],
  },
};
const makeIngressClass = (name: string, controller: string): IngressClass => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name },
  spec: { controller },
});
/** The default cluster state: a NetworkPolicy lets only pods with the label app=api connect to db-0. */
const defaultObjects: ConnectionObjects = {
  ingresses: [shopIngress],
  ingressClasses: [
    makeIngressClass('kubelab', 'kubelab.dev/ingress'),
    makeIngressClass('nginx', 'k8s.io/ingress-nginx'),
  ],
  pods: [makePod('web-0', 1), makePod('db-0', 2), makePod('old-0', 3, 'Succeeded')],
  namespaces: [],
  services: [service],
  slices: [slice],
  nodes: [],
  policies: [
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'db', namespace: 'default' },
      spec: {
        podSelector: { matchLabels: { app: 'db' } },
        ingress: [{ from: [{ podSelector: { matchLabels: { app: 'api' } } }] }],
      },
    },
  ],
};

function explain(
  to: string | undefined,
  overrides: Partial<ConnectionObjects> = {},
  from = 'web-0',
): string[] {
  const options = { from, to, namespace: 'default', output: 'text' } as const;
  return formatConnectionReport(terminal, explainConnection({ ...defaultObjects, ...overrides }, options));
}

t.test('for a blocked connection, the policy is named', async (t) => {
  t.strictSame(explain('service/db:80'), [
    'default/web-0 cannot connect to service/db:80 in default',
    '  default/db-0 port 8080/TCP: closed',
    '    egress of default/web-0: allowed, because no NetworkPolicy selects it',
    '    ingress of default/db-0: blocked by NetworkPolicy default/db, which has no rule for this connection',
  ]);
});

t.test('an endpoint with both IP families is listed once', async (t) => {
  const [endpoint] = slice.endpoints ?? [];
  const ipv6Slice = { ...slice, addressType: 'IPv6', endpoints: [{ ...endpoint, addresses: ['fd00::7'] }] };
  t.strictSame(explain('service/db:80', { slices: [slice, ipv6Slice] }), explain('service/db:80'));
});

t.test('an open connection names the rule that allows it', async (t) => {
  const apiPod = makePod('api-0', 1);
  t.strictSame(explain('pod/db-0:http', { pods: [...defaultObjects.pods, apiPod] }, 'pod/api-0'), [
    'default/api-0 can connect to pod/db-0:http in default',
    '  default/db-0 port 8080/TCP: open',
    '    egress of default/api-0: allowed, because no NetworkPolicy selects it',
    '    ingress of default/db-0: allowed by rule 1 of NetworkPolicy default/db',
  ]);
});

t.test('for an Ingress, connections from the ingress controller to the backends are checked', async (t) => {
  t.strictSame(explain(undefined, {}, 'ingress/shop'), [
    'the ingress controller cannot connect to the backends of default/shop',
    '  there is no Service gone',
    '  default/db-0 port 8080/TCP: closed',
    '    egress of the ingress controller: allowed, because no NetworkPolicy selects it',
    '    ingress of default/db-0: blocked by NetworkPolicy default/db, which has no rule for this connection',
  ]);
  const kubeSystemSelector = { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } };
  const controllerSelector = { matchLabels: { 'app.kubernetes.io/name': 'kubelab-ingress' } };
  const from = [{ namespaceSelector: kubeSystemSelector, podSelector: controllerSelector }];
  const policies = defaultObjects.policies.map((policy) => ({
    ...policy,
    spec: { podSelector: {}, ingress: [{ from }] },
  }));
  t.match(explain(undefined, { policies }, 'ing/shop')[0], /^the ingress controller can connect to /);
  const ingresses = [{ ...shopIngress, spec: { ...shopIngress.spec, ingressClassName: 'nginx' } }];
  const nginxOutput = explain(undefined, { policies, ingresses }, 'ingress/shop').join('\n');
  t.match(nginxOutput, /^the ingress controller cannot connect/);
  t.throws(() => explain(undefined), /--to must be pod\/NAME:PORT/);
});

t.test('the class of an Ingress may be an annotation', async (t) => {
  const annotations = { 'kubernetes.io/ingress.class': 'kubelab' };
  const { ingressClassName: _, ...spec } = shopIngress.spec ?? {};
  const annotatedIngress = { ...shopIngress, metadata: { ...shopIngress.metadata, annotations }, spec };
  const noPolicies = { policies: [] };
  t.strictSame(
    explain(undefined, { ...noPolicies, ingresses: [annotatedIngress] }, 'ingress/shop'),
    explain(undefined, noPolicies, 'ingress/shop'),
  );
});

t.test('a pod of a namespace called ingress is not mistaken for an Ingress', async (t) => {
  const shopPod = makePod('shop', 1);
  const pods = [
    ...defaultObjects.pods,
    { ...shopPod, metadata: { ...shopPod.metadata, namespace: 'ingress' } },
  ];
  t.match(explain('10.244.2.7:8080', { pods }, 'ingress/shop')[0], /^ingress\/shop cannot connect to /);
});

const unreadySlice = {
  ...slice,
  endpoints: (slice.endpoints ?? []).map((endpoint) => ({ ...endpoint, conditions: { ready: false } })),
};
const externalNameService: Service = {
  ...service,
  spec: { type: 'ExternalName', externalName: 'db.example.org' },
};

const problemCases: readonly (readonly [title: string, to: string, Partial<ConnectionObjects>, RegExp])[] = [
  ['a port that the Service lacks', 'service/db:81', {}, /the Service has no port 81\/TCP: 80\/TCP/],
  ['another protocol', 'service/db:80/udp', {}, /the Service has no port 80\/UDP: 80\/TCP/],
  ['no endpoints', 'svc/db', { slices: [] }, /no running pod has the Service's labels app=db/],
  [
    'endpoints that are not ready',
    'svc/db',
    { slices: [unreadySlice] },
    /the pod is not ready, so the Service/,
  ],
  [
    'an ExternalName Service',
    'svc/db:80',
    { services: [externalNameService] },
    /the Service is a DNS alias of db\.example\.org/,
  ],
  ['a completed pod', 'pod/old-0:80', {}, /the pod is not running: its phase is Succeeded/],
  ['a port name that no container has', 'pod/db-0:grpc', {}, /no container of the pod has a port named grpc/],
];
t.test('the result also reports problems other than NetworkPolicies', async (t) => {
  for (const [title, to, overrides, expected] of problemCases) {
    const [headline = '', ...detailLines] = explain(to, { policies: [], ...overrides });
    t.match(headline, /^default\/web-0 cannot connect to /, title);
    t.match(detailLines.join('\n'), expected, title);
  }
});

t.test('for a node that cannot filter packets, the connection works, and the result says so', async (t) => {
  const note = /node-2 does not filter packets between pods, so this works here/;
  t.match(explain('pod/db-0:80').at(-1), note);
  const conditions = [{ type: 'NetworkPolicies', status: 'True' }];
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-2' }, status: { conditions } };
  t.notMatch(explain('pod/db-0:80', { nodes: [node] }).join(), note);
  t.notMatch(explain('service/db:80').join(), note);
});

t.test('a pod that does not run cannot connect', async (t) => {
  const lines = explain('pod/db-0:80', {
    policies: [],
    pods: [makePod('web-0', 1, 'Pending'), makePod('db-0', 2)],
  });
  t.match(lines.join('\n'), /cannot connect[\s\S]*the pod web-0 is not running: its phase is Pending/);
});

t.test('an address outside the cluster is a target too', async (t) => {
  t.match(explain('198.51.100.7:443')[0], /can connect to 198\.51\.100\.7:443$/);
  t.match(explain('10.244.2.7:443').join('\n'), /ingress of default\/db-0: blocked/);
});

t.test('a nonexistent or malformed target is an error', async (t) => {
  t.throws(() => explain('pod/none:80'), /there is no pod "none" in namespace default/);
  for (const text of ['db:80', 'pod/db-0', 'deployment/db:80', 'service/', '', '198.51.100.7'])
    t.throws(() => explain(text), /--to must be pod\/NAME:PORT/, text);
});
