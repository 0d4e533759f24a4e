// Tests the controllers that let a real kubelet join the cluster with kubeadm: pod CIDR allocation, bootstrap
// token signing and heartbeats.

import { type ConfigMap, configMapKind, joinConfigMap, type Node, nodeKind, secretKind } from '@kubelab/api';
import t from 'tap';
import { NodeHeartbeats } from '../src/controllers/nodes/node-heartbeats.js';
import { findFreePodCidr } from '../src/controllers/nodes/node-ipam.js';
import { TestCluster } from './harness.js';

t.test('the first free /24 overlaps no other range', async (t) => {
  t.equal(findFreePodCidr('10.64.128.0/17', ['10.64.1.0/24', 'fd00::/64']), '10.64.128.0/24');
  t.equal(findFreePodCidr('10.64.128.0/17', ['10.64.128.0/23', '10.64.130.16/28']), '10.64.131.0/24');
  t.equal(
    findFreePodCidr('10.0.0.0/23', [], '10.0.0.0/24'),
    '10.0.1.0/24',
    'the search starts after the last assigned CIDR',
  );
  t.equal(findFreePodCidr('10.0.0.0/23', [], '10.0.1.0/24'), '10.0.0.0/24', 'the search wraps around');
  for (const range of ['10.64.128.0/24', '10.0.0.0/25', 'fd00::/16', 'none'])
    t.equal(findFreePodCidr(range, ['10.64.128.0/24']), undefined, range);
});

t.test("nodes get pod CIDRs once a range is configured, and a deleted node's CIDR is reused", async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['node-ipam'], nodes: ['a', 'b'] });
  const listPodCidrs = async () =>
    (await cluster.list<Node>(nodeKind)).map(({ spec }) => spec?.podCIDR ?? '').sort();
  await cluster.advance(1_000);
  t.strictSame(await listPodCidrs(), ['', '']);
  const data = { podRange: '10.64.128.0/23' };
  await cluster.create(configMapKind, { apiVersion: 'v1', kind: 'ConfigMap', metadata: joinConfigMap, data });
  await cluster.advance(1_000);
  await cluster.addNode('c');
  await cluster.advance(1_000);
  t.strictSame(await listPodCidrs(), ['', '10.64.128.0/24', '10.64.129.0/24']);
  t.match(await cluster.events('CIDRNotAvailable'), [/Node c status is now/]);
  await cluster.runUntilDone(() => cluster.client.for<Node>(nodeKind).delete({ name: 'a' }));
  await cluster.advance(1_000);
  t.strictSame(await listPodCidrs(), ['10.64.128.0/24', '10.64.129.0/24']);
});

t.test('cluster-info has a signature for each signing token, until the token expires', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['bootstrap-signer', 'token-cleaner'] });
  const createToken = (id: string, extraData: Record<string, string>) =>
    cluster.create(secretKind, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'kube-system', name: `bootstrap-token-${id}` },
      type: 'bootstrap.kubernetes.io/token',
      stringData: { 'token-id': id, 'token-secret': '0123456789abcdef', ...extraData },
    });
  const expiration = new Date(cluster.world.clock.nowMs() + 60_000).toISOString();
  await createToken('abcdef', { 'usage-bootstrap-signing': 'true', expiration });
  await createToken('silent', { 'usage-bootstrap-authentication': 'true' });
  await cluster.create(configMapKind, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kube-public', name: 'cluster-info' },
    data: { kubeconfig: 'kind: Config', 'jws-kubeconfig-former': 'stale' },
  });
  const getClusterInfo = async () =>
    (await cluster.get<ConfigMap>(configMapKind, 'cluster-info', 'kube-public')).data;
  await cluster.advance(1_000);
  // The expected signature matches the output of `openssl dgst -sha256 -hmac`.
  const signature = 'eyJhbGciOiJIUzI1NiIsImtpZCI6ImFiY2RlZiJ9..5IxTJZuUi-RG4VduNRNzZYa2uID5-Tra1OrvgeNVHM4';
  t.strictSame(await getClusterInfo(), { kubeconfig: 'kind: Config', 'jws-kubeconfig-abcdef': signature });
  await cluster.advance(61_000);
  t.strictSame(await getClusterInfo(), { kubeconfig: 'kind: Config' });
});

t.test("only kubelab's kubelets are monitored for process exits, not upstream kubelets", async (t) => {
  const { world } = await TestCluster.start(t, { controllers: [], nodes: [] });
  // Throws, so that the test can tell whether a process watch is attempted.
  const watchProcess = () => {
    throw new Error('watched');
  };
  const timeouts = { heartbeatTimeoutMs: 40_000, restartGraceMs: 5_000 };
  const heartbeats = new NodeHeartbeats({ world, watchProcess }, { timeouts, checkIntervalMs: 1_000 });
  const makeNode = (kubeletVersion: string): Node =>
    JSON.parse(
      JSON.stringify({
        metadata: { name: 'a' },
        status: {
          addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
          daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } },
          nodeInfo: { kubeletVersion },
        },
      }),
    );
  t.equal(heartbeats.lossReasonOf(makeNode('v1.34.3')), undefined);
  t.throws(() => heartbeats.lossReasonOf(makeNode('v1.33.0+kubelab')), /watched/);
});
