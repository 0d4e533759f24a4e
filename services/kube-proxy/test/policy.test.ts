// Tests how the userspace proxy enforces NetworkPolicies on connections to Services.

import { spawn } from 'node:child_process';
import { connect, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import type { NetworkPolicy, Pod } from '@kubelab/api';
import { PolicyIndex } from '@kubelab/network-policy';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { evaluatePolicies } from '../src/policy/policy-check.js';
import { SocketOwners } from '../src/policy/socket-owners.adapter.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';

const world = createRealWorld({ host: 'kube-proxy-test' });
const clusterIp = '127.96.8.1';

const createPod = (name: string, podIP: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', labels: { app: name } },
  spec: { containers: [] },
  status: { podIP, hostIP: '127.32.0.1' },
});
/** Only pod `web` may connect to pod `db`. */
const allowOnlyWeb: NetworkPolicy = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'only-web', namespace: 'default' },
  spec: {
    podSelector: { matchLabels: { app: 'db' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { app: 'web' } } }] }],
  },
};
const pods = [
  createPod('web', '127.64.8.2'),
  createPod('other', '127.64.8.3'),
  createPod('db', '127.64.8.4'),
];
const policyIndex = new PolicyIndex({ policies: [allowOnlyWeb], pods, namespaces: [] });

const isPermitted = (...args: Parameters<typeof evaluatePolicies>) =>
  evaluatePolicies(...args)?.allowed ?? true;

const clientCases: readonly (readonly [title: string, client: string, isPermitted: boolean])[] = [
  ['a pod that a rule allows', '127.64.8.2', true],
  ['another pod', '127.64.8.3', false],
  ['the pod itself', '127.64.8.4', true],
  ['a process of this machine', '127.0.0.1', true],
  ['a process of this machine, in IPv6', '::1', true],
  ['a process of this machine, with the address of the Service', clusterIp, true],
  ['a client outside the cluster', '198.51.100.7', false],
];

t.test('policies apply to clients of a Service', async (t) => {
  const backend = { host: '127.64.8.4', port: 80 };
  for (const [title, client, expected] of clientCases) {
    const connection = {
      client: { address: client, port: 40_000 },
      service: { address: clusterIp, port: 80 },
      backend,
      protocol: 'TCP',
    } as const;
    t.equal(isPermitted(policyIndex, connection), expected, title);
  }
});

t.test('on separate machines, a node is exempt from policies only for its local pods', async (t) => {
  const connection = {
    client: { address: clusterIp, port: 40_000 },
    service: { address: clusterIp, port: 80 },
    backend: { host: '127.64.8.4', port: 80 },
    protocol: 'TCP',
  } as const;
  t.equal(isPermitted(policyIndex, connection, { nodeIps: ['127.32.0.1', 'fd00::1'] }), true);
  t.equal(isPermitted(policyIndex, connection, { nodeIps: ['127.32.0.2', 'fd00::2'] }), false);
  const nodeBlock = { from: [{ ipBlock: { cidr: '127.32.0.2/32' } }] };
  const policies = [{ ...allowOnlyWeb, spec: { podSelector: {}, ingress: [nodeBlock] } }];
  const indexAllowingNode = new PolicyIndex({ policies, pods, namespaces: [] });
  t.equal(isPermitted(indexAllowingNode, connection, { nodeIps: ['127.32.0.2'] }), true);
});

const listen = (server: Server, host: string): Promise<number> =>
  new Promise((resolve) => {
    server.listen(0, host, () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });

t.test('the proxy resets a connection that the policies forbid', async (t) => {
  const db = createServer((socket) => socket.end('db'));
  const portHolder = createServer();
  const backend = { host: '127.64.8.4', port: await listen(db, '127.64.8.4'), name: 'db' };
  const port = await listen(portHolder, clusterIp);
  await new Promise((resolve) => portHolder.close(resolve));
  const socketOwners = new SocketOwners(world.clock);
  const proxy = new TcpProxy({
    world,
    telemetry: silentTelemetry(world, 'kube-proxy', 'test'),
    permits: (connection) => isPermitted(policyIndex, connection(), { socketOwners }),
  });
  t.teardown(() => {
    proxy.stop();
    db.close();
  });
  const listener = { key: `${clusterIp}:${port}`, host: clusterIp, port, service: 'default/db' };
  proxy.apply([{ ...listener, backends: [backend], affinityMs: undefined }]);
  await proxy.whenBindAttempted();
  const requestFrom = (localAddress: string): Promise<string> =>
    new Promise((resolve) => {
      const socket = connect({ host: clusterIp, port, localAddress });
      socket.on('data', (data) => resolve(data.toString()));
      socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'error'));
    });
  t.equal(await requestFrom('127.64.8.2'), 'db');
  t.equal(await requestFrom('127.64.8.3'), 'ECONNRESET');

  // Like curl in a pod of the process runtime, which connects from the machine's address.
  const requestFromProcess = (variables: Record<string, string>): Promise<string> => {
    const script = `require('node:net').connect(${port}, '${clusterIp}')
      .on('data', (data) => console.log(String(data))).on('error', (error) => console.log(error.code))`;
    const child = spawn(process.execPath, ['-e', script], {
      env: variables,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    return text(child.stdout);
  };
  t.equal(await requestFromProcess({ POD_IP: '127.64.8.2' }), 'db\n', 'a pod that a rule allows');
  t.equal(await requestFromProcess({ POD_IP: '127.64.8.3' }), 'ECONNRESET\n', 'another pod');
  t.equal(await requestFromProcess({}), 'db\n', 'a program that belongs to no pod');
});

t.test('the pod of a UDP client is found by the port of its socket', async (t) => {
  const script = `const socket = require('node:dgram').createSocket('udp4');
    socket.bind(() => console.log(socket.address().port))`;
  const child = spawn(process.execPath, ['-e', script], { env: { POD_IP: '127.64.8.3' } });
  t.teardown(() => child.kill());
  const port = await new Promise<number>((resolve) =>
    child.stdout.once('data', (data) => resolve(Number(String(data)))),
  );
  const owners = new SocketOwners(world.clock);
  const destination = { service: { address: clusterIp, port: 53 }, protocol: 'UDP' } as const;
  t.equal(owners.findPodAddress({ client: { address: '127.0.0.1', port }, ...destination }), '127.64.8.3');
  t.equal(owners.findPodAddress({ client: { address: '127.0.0.1', port: 1 }, ...destination }), undefined);
});
