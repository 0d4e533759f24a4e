import type { EndpointSlice, NetworkPolicy, Pod } from '@kubelab/api';
import t from 'tap';
import { allowed, ingressControllerPod, PolicyIndex } from '../src/index.js';
import {
  labelSelector,
  makePolicy,
  namespaces,
  pods,
  selectNamespace,
  selectPod,
  verdictFor,
} from './fixtures.js';

/**
 * Connections with their expected verdicts. "x/b -> y/a:80" is a TCP connection from pod b in namespace x to
 * port 80 of pod a in namespace y. The namespaces x, y and z each have the pods a, b and c. Policies are in
 * namespace x by default. Pods named a run on the node 192.0.2.1, and all other pods on 192.0.2.2. The port
 * named `http` is 8080 in pods named c, and otherwise 80. x/a has the address 10.244.1.10, and x/b has
 * 10.244.2.11.
 */
interface Case {
  readonly title: string;
  readonly policies: readonly NetworkPolicy[];
  readonly permitted?: readonly string[];
  readonly denied?: readonly string[];
}

const allPods = { podSelector: {} };
const denyIngress = makePolicy({ ...allPods, policyTypes: ['Ingress'] }, { name: 'deny' });
const denyEgress = makePolicy({ ...allPods, policyTypes: ['Egress'] }, { name: 'deny-egress' });

const cases: readonly Case[] = [
  {
    title: 'without policies everything is allowed',
    policies: [],
    permitted: ['x/b -> y/b:80', '198.51.100.7 -> x/b:80', 'x/b -> 198.51.100.7:443'],
  },
  {
    title: 'podSelector {} selects all pods in the namespace of the policy, and no others',
    policies: [denyIngress],
    denied: ['y/b -> x/a:80', 'y/b -> x/c:80', 'x/b -> x/a:80'],
    permitted: ['x/b -> y/a:80', 'x/b -> z/a:80'],
  },
  {
    title: 'without policyTypes and egress rules, egress stays open',
    policies: [makePolicy({ ...allPods, ingress: [] })],
    denied: ['y/b -> x/b:80'],
    permitted: ['x/b -> y/b:80'],
  },
  {
    title: 'without policyTypes, egress rules isolate egress, and ingress as well',
    policies: [
      makePolicy({ podSelector: selectPod('b'), egress: [{ to: [{ podSelector: selectPod('c') }] }] }),
    ],
    denied: ['x/b -> x/a:80', 'y/b -> x/b:80'],
    permitted: ['x/b -> x/c:80'],
  },
  {
    title: 'policyTypes without Ingress leaves ingress open',
    policies: [denyEgress],
    denied: ['x/b -> y/b:80', 'x/b -> 198.51.100.7:443'],
    permitted: ['y/b -> x/b:80'],
  },
  {
    title: 'egress rules without Egress in policyTypes have no effect',
    policies: [makePolicy({ ...allPods, policyTypes: ['Ingress'], ingress: [{}], egress: [] })],
    permitted: ['x/b -> y/b:80', 'y/b -> x/b:80'],
  },
  {
    title: 'an empty list of rules allows nothing',
    policies: [makePolicy({ ...allPods, ingress: [] })],
    denied: ['x/b -> x/c:80', '198.51.100.7 -> x/c:80'],
  },
  {
    title: 'one empty rule allows everything',
    policies: [makePolicy({ ...allPods, ingress: [{}] })],
    permitted: ['y/b -> x/c:80', '198.51.100.7 -> x/c:53/UDP'],
  },
  {
    title: 'a rule with a missing or empty `from` allows every source, even outside the cluster',
    policies: [
      makePolicy({ podSelector: selectPod('b'), ingress: [{ ports: [{ port: 80 }] }] }),
      makePolicy(
        { podSelector: selectPod('c'), ingress: [{ from: [], ports: [{ port: 80 }] }] },
        { name: 'second' },
      ),
    ],
    permitted: ['y/b -> x/b:80', '198.51.100.7 -> x/b:80', 'y/b -> x/c:80', '198.51.100.7 -> x/c:80'],
    denied: ['y/b -> x/b:81', '198.51.100.7 -> x/c:81'],
  },
  {
    title: 'one peer with two selectors: both must match',
    policies: [
      makePolicy({
        ...allPods,
        ingress: [{ from: [{ namespaceSelector: selectNamespace('y'), podSelector: selectPod('b') }] }],
      }),
    ],
    permitted: ['y/b -> x/a:80'],
    denied: ['y/c -> x/a:80', 'x/b -> x/a:80', 'z/b -> x/a:80'],
  },
  {
    title: 'two peers with one selector each: one of them must match',
    policies: [
      makePolicy({
        ...allPods,
        ingress: [{ from: [{ namespaceSelector: selectNamespace('y') }, { podSelector: selectPod('b') }] }],
      }),
    ],
    permitted: ['y/b -> x/a:80', 'y/c -> x/a:80', 'x/b -> x/a:80'],
    denied: ['z/b -> x/a:80', 'x/c -> x/a:80'],
  },
  {
    title: 'namespaceSelector {} matches all pods of all namespaces, but no external address',
    policies: [makePolicy({ ...allPods, ingress: [{ from: [{ namespaceSelector: {} }] }] })],
    permitted: ['x/b -> x/a:80', 'y/c -> x/a:80'],
    denied: ['198.51.100.7 -> x/a:80'],
  },
  {
    title: 'a podSelector alone matches pods in the namespace of the policy',
    policies: [makePolicy({ ...allPods, ingress: [{ from: [{ podSelector: {} }] }] })],
    permitted: ['x/b -> x/a:80'],
    denied: ['y/b -> x/a:80'],
  },
  {
    title: 'NotIn also matches pods and namespaces without the label',
    policies: [
      makePolicy({
        podSelector: { matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['db'] }] },
        ingress: [
          {
            from: [
              { namespaceSelector: { matchExpressions: [{ key: 'ns', operator: 'NotIn', values: ['z'] }] } },
            ],
          },
        ],
      }),
    ],
    permitted: ['y/b -> x/a:80'],
    denied: ['z/b -> x/a:80'],
  },
  {
    title: 'a port without protocol is a TCP port',
    policies: [makePolicy({ ...allPods, ingress: [{ ports: [{ port: 53 }] }] })],
    permitted: ['y/b -> x/b:53'],
    denied: ['y/b -> x/b:53/UDP', 'y/b -> x/b:53/SCTP'],
  },
  {
    title: 'a protocol without port stands for all its ports',
    policies: [makePolicy({ ...allPods, ingress: [{ ports: [{ protocol: 'UDP' }] }] })],
    permitted: ['y/b -> x/b:53/UDP', 'y/b -> x/b:9999/UDP'],
    denied: ['y/b -> x/b:53'],
  },
  {
    title: 'a named port is resolved for each target pod',
    policies: [makePolicy({ ...allPods, ingress: [{ ports: [{ port: 'http' }] }] })],
    permitted: ['y/b -> x/b:80', 'y/b -> x/c:8080'],
    denied: ['y/b -> x/b:8080', 'y/b -> x/c:80'],
  },
  {
    title: 'a named port also works for egress, but not for external addresses',
    policies: [makePolicy({ ...allPods, policyTypes: ['Egress'], egress: [{ ports: [{ port: 'http' }] }] })],
    permitted: ['x/b -> y/b:80', 'x/b -> y/c:8080'],
    denied: ['x/b -> y/c:80', 'x/b -> 198.51.100.7:80'],
  },
  {
    title: 'a named port with another protocol, or that no container has, opens nothing',
    policies: [makePolicy({ ...allPods, ingress: [{ ports: [{ port: 'dns' }, { port: 'absent' }] }] })],
    denied: ['y/b -> x/b:53', 'y/b -> x/b:53/UDP', 'y/b -> x/b:80'],
  },
  {
    title: 'a range of ports includes both ends',
    policies: [makePolicy({ ...allPods, ingress: [{ ports: [{ port: 80, endPort: 82 }] }] })],
    permitted: ['y/b -> x/b:80', 'y/b -> x/b:81', 'y/b -> x/b:82'],
    denied: ['y/b -> x/b:79', 'y/b -> x/b:83'],
  },
  {
    title: 'policies are additive, regardless of their order',
    policies: [
      denyIngress,
      makePolicy({ podSelector: selectPod('b'), ingress: [{ from: [{ podSelector: {} }] }] }),
    ],
    permitted: ['x/a -> x/b:80'],
    denied: ['x/a -> x/c:80', 'y/a -> x/b:80'],
  },
  {
    title: 'both sides must allow a connection',
    policies: [
      makePolicy({ ...allPods, policyTypes: ['Egress'], egress: [{}] }),
      makePolicy({ ...allPods, ingress: [] }, { namespace: 'y' }),
    ],
    permitted: ['x/b -> z/b:80'],
    denied: ['x/b -> y/b:80'],
  },
  {
    title: '`except` applies only to its own ipBlock: another entry may allow the address',
    policies: [
      makePolicy({
        podSelector: selectPod('b'),
        ingress: [{ from: [{ ipBlock: { cidr: '198.51.100.0/24', except: ['198.51.100.7/32'] } }] }],
      }),
      makePolicy(
        {
          podSelector: selectPod('c'),
          ingress: [
            {
              from: [
                { ipBlock: { cidr: '198.51.100.0/24', except: ['198.51.100.7/32'] } },
                { ipBlock: { cidr: '198.51.100.7/32' } },
              ],
            },
          ],
        },
        { name: 'second' },
      ),
    ],
    permitted: ['198.51.100.8 -> x/b:80', '198.51.100.7 -> x/c:80'],
    denied: ['198.51.100.7 -> x/b:80', '192.0.2.77 -> x/b:80', 'y/b -> x/b:80'],
  },
  {
    title: 'an ipBlock that contains pod addresses matches those pods too',
    policies: [
      makePolicy({ ...allPods, ingress: [{ from: [{ ipBlock: { cidr: '10.244.0.0/16' } }] }] }),
      makePolicy({ ...allPods, ingress: [{ from: [{ ipBlock: { cidr: '::/0' } }] }] }, { namespace: 'y' }),
    ],
    permitted: ['y/b -> x/b:80'],
    denied: ['198.51.100.7 -> x/b:80', 'x/b -> y/b:80'],
  },
  {
    title: 'traffic between a pod and its own node is always allowed, unlike traffic with other nodes',
    policies: [denyIngress, denyEgress],
    permitted: ['192.0.2.1 -> x/a:80', '192.0.2.2 -> x/b:80', 'x/a -> 192.0.2.1:6443'],
    denied: ['192.0.2.2 -> x/a:80', 'x/a -> 192.0.2.2:6443'],
  },
  {
    title: 'a pod always reaches itself',
    policies: [denyIngress, denyEgress],
    permitted: ['x/a -> x/a:80'],
  },
];

t.test('connections that policies allow and refuse', async (t) => {
  for (const { title, policies, permitted = [], denied = [] } of cases)
    t.test(title, async (t) => {
      for (const orderedPolicies of [policies, [...policies].reverse()]) {
        for (const connection of permitted)
          t.equal(verdictFor(orderedPolicies, connection).allowed, true, connection);
        for (const connection of denied)
          t.equal(verdictFor(orderedPolicies, connection).allowed, false, connection);
      }
    });
});

t.test('changing the labels of a pod or namespace changes the verdict', async (t) => {
  const labelPolicies = [
    makePolicy({
      podSelector: selectPod('b'),
      ingress: [{ from: [{ namespaceSelector: selectNamespace('y'), podSelector: selectPod('c') }] }],
    }),
  ];
  const withPodLabel = (key: string, pod: string): readonly Pod[] =>
    pods.map((candidate) =>
      `${candidate.metadata.namespace}/${candidate.metadata.name}` === key
        ? { ...candidate, metadata: { ...candidate.metadata, labels: { pod } } }
        : candidate,
    );
  const isAllowed = (objects: Parameters<typeof verdictFor>[2], connection: string) =>
    verdictFor(labelPolicies, connection, objects).allowed;
  t.equal(isAllowed({ pods, namespaces }, 'y/c -> x/b:80'), true);
  const relabelledNamespaces = namespaces.map((namespace) => ({
    ...namespace,
    metadata: { ...namespace.metadata, labels: { ns: 'other' } },
  }));
  t.equal(
    isAllowed({ pods, namespaces: relabelledNamespaces }, 'y/c -> x/b:80'),
    false,
    'after relabelling the source namespace',
  );
  const [withSourceRelabelled, withTargetRelabelled] = [withPodLabel('y/b', 'c'), withPodLabel('x/b', 'a')];
  const withPods = (changedPods: readonly Pod[]) => ({ pods: changedPods, namespaces });
  t.equal(
    isAllowed(withPods(withSourceRelabelled), 'y/b -> x/b:80'),
    true,
    'after relabelling the source pod',
  );
  t.equal(
    isAllowed(withPods(withTargetRelabelled), 'y/a -> x/b:80'),
    true,
    'after relabelling the target pod',
  );
});

t.test('pods with hostNetwork count as their node', async (t) => {
  const hostNetworkPod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'host', namespace: 'x', labels: { pod: 'b' } },
    spec: { hostNetwork: true, containers: [] },
    status: { podIP: '192.0.2.2', hostIP: '192.0.2.2' },
  };
  const objects = { pods: [...pods, hostNetworkPod], namespaces };
  const allowFromB = makePolicy({ ...allPods, ingress: [{ from: [{ podSelector: selectPod('b') }] }] });
  t.equal(
    verdictFor([allowFromB], 'x/host -> x/a:80', objects).allowed,
    false,
    'selectors ignore the hostNetwork pod',
  );
  t.equal(
    verdictFor([allowFromB], 'x/host -> x/b:80', objects).allowed,
    true,
    'x/host is on the node of x/b',
  );
  t.strictSame(verdictFor([denyIngress], 'y/a -> x/host:80', objects).ingress, {
    allowed: true,
    reason: 'notPod',
  });
});

t.test('the verdict names the policy and the rule', async (t) => {
  const allowingPolicy = makePolicy(
    { podSelector: selectPod('b'), ingress: [{ ports: [{ port: 81 }] }, {}] },
    { name: 'some' },
  );
  t.strictSame(verdictFor([denyIngress, allowingPolicy], 'y/a -> x/b:80'), {
    allowed: true,
    always: undefined,
    egress: { allowed: true, reason: 'notIsolated' },
    ingress: { allowed: true, reason: 'rule', policy: 'x/some', rule: 1 },
  });
  t.strictSame(verdictFor([denyIngress, denyEgress], 'x/a -> x/b:80'), {
    allowed: false,
    always: undefined,
    egress: { allowed: false, reason: 'noRule', policies: ['x/deny-egress'] },
    ingress: { allowed: false, reason: 'noRule', policies: ['x/deny'] },
  });
});

t.test('policies select the ingress controller as a client and as a target', async (t) => {
  const labels = { 'app.kubernetes.io/name': 'kubelab-ingress' };
  const peers = [{ namespaceSelector: {}, podSelector: labelSelector(labels) }];
  const fromIngress = makePolicy({ ...allPods, ingress: [{ from: peers }] });
  const toIngress = makePolicy({
    ...allPods,
    policyTypes: ['Egress'],
    egress: [{ to: peers, ports: [{ port: 443 }] }],
  });
  const slices: EndpointSlice[] = [
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name: 'kubelab-ingress',
        namespace: 'kube-system',
        labels: { 'kubernetes.io/service-name': 'kubelab-ingress' },
      },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.1'] }],
      ports: [
        { name: 'http', port: 40_080 },
        { name: 'https', port: 40_443 },
      ],
    },
  ];
  const buildIndex = (policies: readonly NetworkPolicy[]) =>
    new PolicyIndex({ policies, pods, namespaces, slices });
  const isAllowedFromIngress = (policies: readonly NetworkPolicy[]) => {
    const from = { pod: ingressControllerPod('192.0.2.1') };
    const index = buildIndex(policies);
    return allowed(index, { from, ...index.targetAt('10.244.1.10', 80), protocol: 'TCP' }).allowed;
  };
  t.equal(isAllowedFromIngress([]), true);
  t.equal(isAllowedFromIngress([denyIngress]), false, 'denied even for a pod on the node of the controller');
  t.equal(isAllowedFromIngress([denyIngress, fromIngress]), true);
  const isAllowedToIngress = (port: number) => {
    const index = buildIndex([toIngress]);
    const target = index.targetAt('192.0.2.1', port);
    return allowed(index, { from: index.partyAt('10.244.2.11'), ...target, protocol: 'TCP' }).allowed;
  };
  t.equal(isAllowedToIngress(40_443), true);
  t.equal(isAllowedToIngress(40_080), false);
  t.equal(isAllowedToIngress(443), false, 'a port that the controller does not listen on is not matched');
});

t.test(
  "the cluster's DNS servers count as the pods of kube-dns, whichever port they listen on",
  async (t) => {
    const makeSlice = (name: string): EndpointSlice => ({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name, namespace: 'kube-system', labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [name === 'kube-dns' ? '127.32.0.230' : '127.32.0.240'] }],
      ports: [{ name: 'dns', port: 10053, protocol: 'UDP' }],
    });
    const allowDns = makePolicy({
      ...allPods,
      policyTypes: ['Egress'],
      egress: [
        {
          to: [{ namespaceSelector: {}, podSelector: labelSelector({ 'k8s-app': 'kube-dns' }) }],
          ports: [{ port: 53, protocol: 'UDP' }],
        },
      ],
    });
    const slices = [makeSlice('kube-dns'), makeSlice('other')];
    const isDnsAllowed = (policies: readonly NetworkPolicy[], address: string, port = 10053) => {
      const index = new PolicyIndex({ policies, pods, namespaces, slices });
      const target = index.targetAt(address, port);
      return allowed(index, { from: index.partyAt('10.244.1.10'), ...target, protocol: 'UDP' }).allowed;
    };
    t.equal(isDnsAllowed([denyEgress], '127.32.0.230'), false);
    t.equal(isDnsAllowed([denyEgress, allowDns], '127.32.0.230'), true);
    t.equal(isDnsAllowed([denyEgress, allowDns], '127.32.0.240'), false);
    t.equal(
      isDnsAllowed([denyEgress, allowDns], '127.32.0.230', 6443),
      false,
      'another port of the DNS address',
    );
    const party = new PolicyIndex({ policies: [], pods, namespaces, slices }).partyAt('127.32.0.230');
    t.strictSame(
      party,
      { address: '127.32.0.230' },
      'a client at the DNS address does not count as kube-dns',
    );
  },
);
