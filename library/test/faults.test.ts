import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { CoreV1Api, KubeConfig, makeInformer } from '@kubernetes/client-node';
import t, { type Test } from 'tap';
import { type Cluster, type Fault, startCluster } from '../src/index.js';
import { eventually } from './eventually.js';

const namespace = 'default';
const port = 7_411;
const echoServerScript = `const host = process.env.POD_IP, udp = dgram.createSocket('udp4');
udp.on('message', (data, from) => udp.send(data, from.port, from.address)).bind(${port}, host);
net.createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(${port}, host);`;

t.test('faults can be injected into an in-process cluster', async (t) => {
  const cluster = await startCluster({ nodes: 1, runtime: 'process' });
  t.teardown(() => cluster.stop());
  const config = new KubeConfig();
  config.loadFromString(cluster.kubeconfig.text);
  const coreApi = config.makeApiClient(CoreV1Api);
  const createSecret = (name: string) =>
    coreApi.createNamespacedSecret({ namespace, body: { metadata: { name } } });
  const secretRequests = { kind: 'api', user: 'kubernetes-admin', resource: 'secrets' } as const;

  await t.test('the retry of a write whose response was lost finds the object', async (t) => {
    const fault = await cluster.inject({ ...secretRequests, effect: 'loseAnswer', count: 1 });
    await t.rejects(createSecret('lost'), { code: 'ECONNRESET' });
    await t.rejects(createSecret('lost'), { code: 409 });
    await fault.heal();
    t.equal(fault.hits, 1);
  });

  await t.test('an informer misses an object while its watch is stalled, and lists again', async (t) => {
    const fault = await cluster.inject({ ...secretRequests, effect: 'holdWatch' });
    const informer = makeInformer(config, '/api/v1/namespaces/default/secrets', () =>
      coreApi.listNamespacedSecret({ namespace }),
    );
    const addedNames: unknown[] = [];
    informer.on('add', ({ metadata }) => addedNames.push(metadata?.name));
    t.teardown(() => informer.stop());
    await informer.start();
    await eventually(() => fault.hits === 1);
    await createSecret('missed');
    await coreApi.deleteNamespacedSecret({ namespace, name: 'missed' });
    await createSecret('stays');
    await cluster.heal();
    await eventually(() => addedNames.includes('stays'));
    t.strictSame(addedNames, ['lost', 'stays']);
  });

  await t.test('a fault ends after its duration', async (t) => {
    await cluster.inject({ ...secretRequests, effect: 'delay', delayMs: 600_000, durationMs: 100 });
    await t.resolves(createSecret('late'));
  });

  await t.test('invalid faults are refused, and ineffective ones get a warning', async (t) => {
    const invalidFaults: readonly [Fault, RegExp][] = [
      [{ ...secretRequests, effect: 'fail', code: 409, verbs: ['get'] }, /^fault\.verbs/],
      [{ kind: 'podPartition', from: { selector: 'a b' }, to: { name: 'b' } }, /^fault\.from\.selector/],
    ];
    for (const [fault, message] of invalidFaults)
      await t.rejects(cluster.inject(fault), { name: 'ClusterOptionError', message });
    const misspelledFault = await cluster.inject({
      ...secretRequests,
      effect: 'loseAnswer',
      resource: 'secret',
    });
    t.match(misspelledFault.warnings, [/^secret is not a built-in resource/]);
  });

  await t.test('network faults affect traffic between pods through a Service', (t) =>
    testPodNetworkFaults(t, cluster, coreApi),
  );
});

/**
 * Tests partitions and delays between two pods. The test process acts as the pod "client" by connecting from
 * that pod's IP.
 */
async function testPodNetworkFaults(t: Test, cluster: Cluster, coreApi: CoreV1Api): Promise<void> {
  const clientToServer = { from: { name: 'client' }, to: { selector: 'app=server' } };
  const earlyPartition = await cluster.inject({ kind: 'podPartition', ...clientToServer });
  t.match(earlyPartition.warnings, [
    /no pod matches default\/client/,
    /app=server/,
    /only connections through Services/,
  ]);
  const commandByPod = { client: ['sleep', '600'], server: [process.execPath, '-e', echoServerScript] };
  for (const [name, command] of Object.entries(commandByPod)) {
    const spec = { containers: [{ name, image: 'kubelab/node', command }] };
    await coreApi.createNamespacedPod({
      namespace,
      body: { metadata: { name, labels: { app: name } }, spec },
    });
  }
  const localAddress = await eventually(
    async () => (await coreApi.readNamespacedPod({ namespace, name: 'client' })).status?.podIP,
  );
  const ports = ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port }));
  const body = { metadata: { name: 'server' }, spec: { selector: { app: 'server' }, ports } };
  const host = (await coreApi.createNamespacedService({ namespace, body })).spec?.clusterIP ?? '';
  // Clients outside of the selected pods are not affected.
  await eventually(() =>
    buffer(connect({ host, port }).end('ping')).then(
      ({ length }) => length > 0,
      () => false,
    ),
  );

  const socket = connect({ host, port, localAddress });
  t.teardown(() => socket.destroy());
  const receivedBytes = buffer(socket);
  const assertStalls = async (fault: typeof earlyPartition, description: string) => {
    socket.write('a');
    await eventually(() => fault.hits === 1);
    await buffer(connect({ host, port }).end('ping'));
    t.equal(socket.bytesRead, socket.bytesWritten - 1, description);
    await fault.heal();
    await eventually(() => socket.bytesRead === socket.bytesWritten);
  };
  await assertStalls(earlyPartition, 'a partition also affects pods that were created after it');
  await assertStalls(
    await cluster.inject({ kind: 'podPartition', from: clientToServer.to, to: clientToServer.from }),
    'a partition stalls established connections',
  );

  const reversePartition = await cluster.inject({
    kind: 'podPartition',
    from: clientToServer.to,
    to: clientToServer.from,
    oneWay: true,
  });
  const delayFault = await cluster.inject({ kind: 'podDelay', ...clientToServer, delayMs: 100 });
  const data = randomBytes(600_000);
  socket.end(data);
  // Skip the two bytes that the partition checks above have sent.
  t.ok((await receivedBytes).subarray(2).equals(data), 'a delay loses no bytes and keeps their order');
  t.strictSame([reversePartition.hits, delayFault.hits], [0, 1]);
  await reversePartition.heal();

  const udpSocket = createSocket('udp4').bind(0, localAddress);
  t.teardown(() => udpSocket.close());
  const startedAtMs = performance.now();
  udpSocket.send('ping', port, host);
  await once(udpSocket, 'message');
  t.ok(performance.now() - startedAtMs > 150, 'datagrams are delayed in both directions');
}
