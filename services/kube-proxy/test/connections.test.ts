// Tests how proxied connections are counted and traced. A hop is one proxy's record of a connection, and a
// link applies injected network faults.

import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTelemetry } from '@kubelab/telemetry';
import {
  ConnectionCounter,
  ConnectionJoiner,
  type Hop,
  HopRecorder,
  resultOf,
  routeNamesOf,
} from '@kubelab/telemetry/connections';
import { createRealWorld } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { SocketOwners } from '../src/policy/socket-owners.adapter.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';
import { UdpProxy } from '../src/proxy/udp-proxy.adapter.js';
import type { Backend } from '../src/rules/endpoints.js';

const world = createRealWorld({ host: 'test' });
/** Loopback addresses for each party. Nothing listens on `dead`. */
const hosts = { balancer: '127.96.47.1', proxy: '127.96.47.2', pod: '127.64.47.1', dead: '127.64.47.2' };

function createDependencies(role: Hop['role']) {
  const telemetry = createTelemetry({
    component: role,
    instance: `${role}-1`,
    world,
    level: 'silent',
    keepsJournal: true,
  });
  return { world, telemetry, hops: new HopRecorder({ timers: world.timers, telemetry, role }) };
}

function createListener(host: string, port: number, backends: readonly Backend[]) {
  return { key: host, host, port, service: 'default/web:http', backends, affinityMs: undefined };
}

t.test('a connection through the load balancer and kube-proxy has one trace with its outcome', async (t) => {
  const server = createServer((socket) =>
    socket.on('data', (data) => (String(data) === 'crash' ? socket.resetAndDestroy() : socket.end('answer'))),
  );
  await once(server.listen(0, hosts.pod), 'listening');
  const port = listeningPort(server);
  const [pod, deadPod] = [
    { name: 'web-1', host: hosts.pod, port },
    { name: 'web-0', host: hosts.dead, port },
  ];
  const [node, unhealthyNode] = [
    { name: 'node-1', host: hosts.proxy, port },
    { ...deadPod, name: 'node-2' },
  ];
  const [balancerDependencies, proxyDependencies] = [
    createDependencies('load-balancer'),
    createDependencies('kube-proxy'),
  ];
  const balancer = new TcpProxy({
    ...balancerDependencies,
    health: {
      whenKnown: (callback) => callback(),
      withHealthyBackends: (spec) => ({ ...spec, backends: [node] }),
    },
  });
  let isPermitted = true;
  const proxy = new TcpProxy({ ...proxyDependencies, permits: () => isPermitted });
  t.teardown(() => {
    for (const part of [balancer, proxy]) part.stop();
    server.close();
  });
  const joiner = new ConnectionJoiner();
  let finishedHopCount = 0;
  for (const { telemetry } of [balancerDependencies, proxyDependencies])
    telemetry.messages.follow((record) => {
      if (joiner.add(record, 0) && record.hop?.outcome !== 'open') finishedHopCount += 1;
    });
  // Sends a request through both proxies, and returns the joined connection record with its route.
  const sendRequest = async (backends: readonly Backend[], text = 'ask', nodes = [node]) => {
    balancer.apply([createListener(hosts.balancer, port, nodes)]);
    proxy.apply([createListener(hosts.proxy, port, backends)]);
    await Promise.all([balancer.whenBindAttempted(), proxy.whenBindAttempted()]);
    finishedHopCount = 0;
    const client = connect({ host: hosts.balancer, port });
    client
      .on('error', () => client.destroy())
      .resume()
      .write(text);
    while (finishedHopCount < 2) await sleep(5);
    const joinedConnections = joiner.take(Number.POSITIVE_INFINITY).map(({ connection }) => connection);
    t.equal(joinedConnections.length, 1);
    return joinedConnections.map((connection) => ({
      ...connection,
      way: routeNamesOf(connection).join(' '),
      result: resultOf(connection),
    }))[0];
  };
  const way = 'client load-balancer-1 kube-proxy-1 web-1';
  t.match(await sendRequest([deadPod, pod]), {
    result: 'refused',
    hops: [{}, { attempts: { length: 1 } }],
  });
  t.match(await sendRequest([pod]), {
    way,
    result: 'ok',
    sentBytes: 3,
    receivedBytes: 6,
    service: /^default\/web$/,
  });
  t.match(await sendRequest([pod], 'ask', [unhealthyNode, node]), {
    hops: [{ attempts: [{ name: 'node-1', result: 'connected' }] }],
  });
  t.match(await sendRequest([pod], 'crash'), { way, result: 'reset', reason: 'web-1 reset the connection' });
  t.match(await sendRequest([deadPod]), { result: 'refused', reason: /web-0 refused/ });
  isPermitted = false;
  t.match(await sendRequest([pod]), { way, result: 'denied', reason: /NetworkPolicy/ });
});

t.test('each UDP flow is counted and recorded once', async (t) => {
  const server = createSocket('udp4', (data, { port, address }) => server.send(data, port, address));
  await once(server.bind(0, hosts.pod), 'listening');
  const { port } = server.address();
  const dependencies = createDependencies('kube-proxy');
  const { journal, messages } = dependencies.telemetry;
  const counter = new ConnectionCounter(world.timers, journal);
  // The policy check allows the first two flows, and denies the third.
  const proxy = new UdpProxy({ ...dependencies, counter, permits: () => messages.recent().length < 2 });
  t.teardown(() => {
    proxy.stop();
    server.close();
  });
  for (const [index, targets] of [[hosts.pod], [hosts.dead], [hosts.pod]].entries()) {
    proxy.apply([
      createListener(
        hosts.proxy,
        port,
        targets.map((host) => ({ host, port, name: host })),
      ),
    ]);
    await proxy.whenBindAttempted();
    const client = createSocket('udp4');
    t.teardown(() => client.close());
    client.send('ping', port, hosts.proxy);
    while (messages.recent().length <= index) await sleep(5);
    counter.flush();
  }
  t.strictSame(
    messages.recent().map(({ kind }) => kind),
    ['udp flow', 'udp refused', 'udp refused by a NetworkPolicy'],
  );
  const counts = journal.read('connections', 0, 10_000)?.lines.map((line) => JSON.parse(line));
  t.match(counts, [
    { succeeded: 1, failed: 0 },
    { succeeded: 0, failed: 1 },
    { failed: 1, denied: 1 },
  ]);
});

t.test('a UDP flow reports a missing response, and a partition', async (t) => {
  const dependencies = createDependencies('kube-proxy');
  const client = createSocket('udp4');
  await once(client.bind(0, hosts.pod), 'listening');
  t.teardown(() => client.close());
  const { port } = client.address();
  for (const isForwarded of [true, false]) {
    let datagramCount = 0;
    const forwardDatagram = () => {
      datagramCount += 1;
      return isForwarded;
    };
    const link = {
      forwardDatagram,
      isUnaffected: () => false,
      scheduleChunk: () => () => 0,
      shouldReset: () => false,
      delayMs: () => 0,
      monotonicMs: () => 0,
      wait: () => ({ cancel: () => undefined }),
    };
    const proxy = new UdpProxy({ ...dependencies, openLink: () => link });
    proxy.apply([createListener(hosts.proxy, port, [{ host: hosts.pod, port, name: 'pod' }])]);
    await proxy.whenBindAttempted();
    client.send('ping', port, hosts.proxy);
    while (datagramCount === 0) await sleep(5);
    proxy.stop();
  }
  t.has(
    dependencies.telemetry.messages.recent().map(({ hop }) => hop),
    [
      { outcome: 'ok', reason: 'no answer', attempts: [{ result: 'connected' }] },
      { outcome: 'refused', attempts: [{ result: 'partitioned' }] },
    ],
  );
});

t.test(
  "a client's process is found without blocking, and a lookup that hangs does not block the connection",
  async (t) => {
    const server = createServer();
    await once(server.listen(0, hosts.pod), 'listening');
    const port = listeningPort(server);
    const dependencies = createDependencies('kube-proxy');
    const socketPair = {
      protocol: 'TCP' as const,
      client: { address: '', port: 0 },
      service: { address: hosts.proxy, port },
    };
    const hops = new HopRecorder({
      ...dependencies,
      timers: world.timers,
      role: 'kube-proxy',
      identifyClient: ({ source }, _isWatched, onSearch) => {
        const [address = '', clientPort] = source.split(':');
        socketPair.client = { address, port: Number(clientPort) };
        onSearch(new Promise(() => undefined));
        return {};
      },
    });
    const proxy = new TcpProxy({ ...dependencies, hops });
    proxy.apply([createListener(hosts.proxy, port, [{ name: 'web', host: hosts.pod, port }])]);
    await proxy.whenBindAttempted();
    const child = spawn(process.execPath, ['-e', `net.connect(${port}, '${hosts.proxy}').write('hi')`], {
      env: { POD_IP: '10.1.2.3' },
    });
    t.teardown(() => {
      child.kill();
      proxy.stop();
      server.close();
    });
    const [socket] = await once(server, 'connection');
    t.equal(String(await once(socket, 'data')), 'hi');
    const owners = new SocketOwners(world.clock);
    t.strictSame(
      [await owners.findPodAddressAsync(socketPair), owners.findPodAddress(socketPair)],
      ['10.1.2.3', '10.1.2.3'],
    );
  },
);

t.test('a connection that a fault resets is counted as failed', async (t) => {
  const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume());
  await once(server.listen(0, hosts.pod), 'listening');
  const port = listeningPort(server);
  const dependencies = createDependencies('kube-proxy');
  const counter = new ConnectionCounter(world.timers, dependencies.telemetry.journal);
  const outcomes: string[] = [];
  counter.add = (_port, outcome) => void outcomes.push(outcome);
  const link = {
    forwardDatagram: () => true,
    isUnaffected: () => false,
    scheduleChunk: () => () => 0,
    shouldReset: () => true,
    delayMs: () => 0,
    monotonicMs: () => 0,
    wait: () => ({ cancel: () => undefined }),
  };
  const proxy = new TcpProxy({ ...dependencies, counter, openLink: () => link });
  t.teardown(() => {
    proxy.stop();
    server.close();
  });
  proxy.apply([createListener(hosts.proxy, port, [{ name: 'web-1', host: hosts.pod, port }])]);
  await proxy.whenBindAttempted();
  const client = connect({ host: hosts.proxy, port }).resume();
  client.write('ask');
  t.match(await once(client, 'error'), [{ code: 'ECONNRESET' }]);
  t.strictSame(outcomes, ['failed']);
});
