import { createSocket, Socket } from 'node:dgram';
import { connect, Server } from 'node:net';
import type { DnsFault } from '@kubelab/component';
import { silentTelemetry } from '@kubelab/telemetry';
import { type Address, createRealWorld } from '@kubelab/world';
import { type DecodedPacket, decode, encode, RECURSION_DESIRED, type RecordType } from 'dns-packet';
import fc from 'fast-check';
import t from 'tap';
import { Forwarder } from '../src/forward/forwarder.js';
import { NetworkUpstreamClient } from '../src/forward/upstream-client.adapter.js';
import { listenForQueries } from '../src/server/listener.adapter.js';
import { Responder } from '../src/server/responder.js';
import { encodeFrame, FrameDecoder } from '../src/wire/frames.js';
import type { ClusterObjects } from '../src/zone/objects.js';
import { createClusterObjects, service, shopCluster, slice } from './cluster.js';
import { startUpstream } from './upstream.js';

fc.configureGlobal({ seed: 1 });

const world = createRealWorld({ host: 'dns-test' });
const manyEndpoints = Array.from({ length: 100 }, (_, index) => ({ addresses: [`10.244.3.${index}`] }));
const cluster = {
  ...shopCluster,
  services: [...shopCluster.services, service('many', { clusterIP: 'None' })],
  slices: [...shopCluster.slices, slice('many', manyEndpoints, [])],
};

interface Test {
  teardown(after: () => unknown): void;
}

async function startServer(
  t: Test,
  upstreams: readonly Address[] = [],
  objects: () => ClusterObjects | undefined = () => createClusterObjects(cluster),
  faults: readonly DnsFault[] = [],
) {
  const telemetry = silentTelemetry(world, 'dns', 'dns-0');
  const upstreamClient = new NetworkUpstreamClient(world, {});
  const forwarder = new Forwarder({ clock: world.clock, upstreamClient, getServers: async () => upstreams });
  const responder = new Responder({
    name: 'dns-0',
    zone: 'cluster.local',
    random: world.random,
    objects,
    forwarder,
    messages: telemetry.messages,
    metrics: telemetry.metrics,
    timers: world.timers,
    faults: () => faults,
  });
  const listener = await listenForQueries(world, { host: '127.0.0.1', port: 0 }, (message, transport) =>
    responder.handle(message, transport),
  );
  t.teardown(() => listener.close());
  return { address: listener.address, telemetry, responder };
}

/** Encodes a DNS query. `ZONE` in the name stands for `cluster.local`. */
function encodeQuery(name: string, type: RecordType = 'A', id = 1): Buffer {
  const fullName = name.replace('ZONE', 'cluster.local');
  return encode({ type: 'query', id, flags: RECURSION_DESIRED, questions: [{ type, name: fullName }] });
}

function queryUdp({ host, port }: Address, message: Buffer): Promise<DecodedPacket> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('message', (answer) => {
      socket.close();
      resolve(decode(answer));
    });
    socket.send(message, port, host);
  });
}

function queryTcp(
  { host, port }: Address,
  messages: readonly Buffer[],
  splitAt = 0,
): Promise<DecodedPacket[]> {
  return new Promise((resolve, reject) => {
    const answers: DecodedPacket[] = [];
    const socket = connect({ host, port });
    const decoder = new FrameDecoder((answer) => {
      answers.push(decode(answer));
      if (answers.length === messages.length) socket.end(() => resolve(answers));
    });
    socket.on('data', (data) => decoder.add(data));
    socket.once('error', reject);
    const bytes = Buffer.concat(messages.map(encodeFrame));
    socket.write(bytes.subarray(0, splitAt));
    world.timers.setTimeout(() => socket.write(bytes.subarray(splitAt)), splitAt === 0 ? 0 : 20);
  });
}

const answerDataOf = ({ answers = [] }: DecodedPacket) =>
  answers.map((record) => ('data' in record ? record.data : undefined));

t.test('cluster names are resolved over UDP and TCP', async (t) => {
  const { address, telemetry } = await startServer(t);
  const answer = await queryUdp(address, encodeQuery('web.shop.svc.ZONE'));
  t.match(answer, { id: 1, flag_aa: true, rcode: 'NOERROR' });
  t.strictSame(answerDataOf(answer), ['10.96.0.20']);
  const unknownNameResponse = await queryUdp(address, encodeQuery('webb.shop.svc.ZONE'));
  t.match(unknownNameResponse, {
    rcode: 'NXDOMAIN',
    answers: { length: 0 },
    authorities: [{ type: 'SOA', ttl: 5 }],
  });
  const aaaaResponse = await queryUdp(address, encodeQuery('web.shop.svc.ZONE', 'AAAA'));
  t.match(aaaaResponse, {
    rcode: 'NOERROR',
    answers: { length: 0 },
    authorities: [{ type: 'SOA', data: { minimum: 5 } }],
  });
  t.equal(telemetry.messages.recent().at(-1)?.key, 'web.shop.svc.cluster.local NODATA');
  const pipelinedQueries = [
    encodeQuery('web.shop.svc.ZONE', 'A', 1),
    encodeQuery('kube-dns.kube-system.svc.ZONE', 'A', 2),
  ];
  const tcpResponses = await queryTcp(address, pipelinedQueries, 5);
  t.strictSame(
    tcpResponses.flatMap(answerDataOf),
    ['10.96.0.20', '10.96.0.10'],
    'two pipelined queries, sent in pieces',
  );
  t.match(telemetry.messages.recent()[0], {
    from: 'client',
    to: 'dns-0',
    kind: 'dns A',
    key: 'web.shop.svc.cluster.local NOERROR',
  });
  t.match(telemetry.metrics.text(), /coredns_dns_responses_total\{rcode="NXDOMAIN"\} 1/);
});

t.test('a long DNS response is complete over TCP, and rotates its addresses', async (t) => {
  const { address } = await startServer(t);
  const message = encodeQuery('many.shop.svc.ZONE');
  t.match(await queryUdp(address, message), { flag_tc: true });
  const answers = await queryTcp(address, Array<Buffer>(8).fill(message));
  for (const answer of answers) t.equal(answer.answers?.length, 100);
  t.ok(new Set(answers.map((answer) => answerDataOf(answer)[0])).size > 1);
});

t.test('before objects are loaded, cluster names fail and other names are resolved', async (t) => {
  const upstream = await startUpstream(t, { 'example.com': '192.0.2.7' });
  const { address } = await startServer(t, [upstream.address], () => undefined);
  t.match(await queryUdp(address, encodeQuery('web.shop.svc.ZONE')), { rcode: 'SERVFAIL' });
  t.match(await queryUdp(address, encodeQuery('20.0.96.10.in-addr.arpa', 'PTR')), { rcode: 'SERVFAIL' });
  t.strictSame(answerDataOf(await queryUdp(address, encodeQuery('example.com'))), ['192.0.2.7']);
});

t.test('zone transfers are refused, and the DNSSEC OK flag is echoed', async (t) => {
  const { address } = await startServer(t);
  for (const type of ['AXFR', 'IXFR'] as const)
    t.match(await queryTcp(address, [encodeQuery('ZONE', type)]), [{ rcode: 'REFUSED' }]);
  // Append an OPT record with the DO (DNSSEC OK) flag, and set the count of additional records to 1.
  const dnssecQuery = Buffer.concat([
    encodeQuery('web.shop.svc.ZONE'),
    Buffer.from('00002904d0000080000000', 'hex'),
  ]);
  dnssecQuery.writeUInt16BE(1, 10);
  t.match(await queryUdp(address, dnssecQuery), { additionals: [{ flag_do: true }] });
});

t.test('external names are forwarded and cached, and cluster names are never forwarded', async (t) => {
  const upstream = await startUpstream(t, { 'example.com': '192.0.2.7', 'db.example.com': '192.0.2.8' });
  const { address } = await startServer(t, [upstream.address]);
  const answer = await queryUdp(address, encodeQuery('Example.com', 'A', 9));
  t.match(answer, { id: 9, questions: [{ name: 'Example.com' }], answers: [{ data: '192.0.2.7' }] });
  t.strictSame(answerDataOf(await queryUdp(address, encodeQuery('example.com'))), ['192.0.2.7']);
  t.match(await queryUdp(address, encodeQuery('nothing.example.com')), { rcode: 'NXDOMAIN' });
  await queryUdp(address, encodeQuery('example.com.shop.svc.ZONE'));
  t.strictSame(upstream.queries, ['example.com A', 'nothing.example.com A']);
  const aliasResponse = await queryUdp(address, encodeQuery('out.shop.svc.ZONE'));
  t.strictSame(
    answerDataOf(aliasResponse),
    ['db.example.com', '192.0.2.8'],
    'an ExternalName is resolved upstream',
  );
});

t.test('forwarding handles upstream servers that send forged, refused or damaged responses', async (t) => {
  const forgingUpstream = await startUpstream(t, { 'example.com': '192.0.2.7' }, { sendForgedFirst: true });
  const { address } = await startServer(t, [forgingUpstream.address]);
  t.strictSame(
    answerDataOf(await queryUdp(address, encodeQuery('example.com'))),
    ['192.0.2.7'],
    'a wrong id is ignored',
  );
  const refusingUpstream = await startUpstream(t, {}, { rcode: 5 });
  const serverWithFallback = await startServer(t, [refusingUpstream.address, forgingUpstream.address]);
  t.strictSame(
    answerDataOf(await queryUdp(serverWithFallback.address, encodeQuery('example.com'))),
    ['192.0.2.7'],
    'the next upstream server is asked',
  );
  const serverWithoutFallback = await startServer(t, [refusingUpstream.address]);
  t.match(await queryUdp(serverWithoutFallback.address, encodeQuery('example.com')), { rcode: 'SERVFAIL' });
  t.match(
    await queryUdp((await startServer(t)).address, encodeQuery('example.com')),
    { rcode: 'SERVFAIL' },
    'no server',
  );
  const aliasResponse = await queryUdp(serverWithoutFallback.address, encodeQuery('out.shop.svc.ZONE'));
  t.match(aliasResponse, { rcode: 'NOERROR', answers: [{ type: 'CNAME', data: 'db.example.com' }] });
  const damagedUpstream = await startUpstream(
    t,
    { 'db.example.com': '192.0.2.8' },
    { sendDamagedRecords: true },
  );
  const { address: serverAddress } = await startServer(t, [damagedUpstream.address]);
  t.strictSame(
    answerDataOf(await queryUdp(serverAddress, encodeQuery('out.shop.svc.ZONE'))),
    ['db.example.com'],
    'a damaged record',
  );
});

t.test('the next upstream server is used if the first is unreachable', async (t) => {
  const upstream = await startUpstream(t, { 'example.com': '192.0.2.7' });
  // Linux refuses connections to the broadcast address of the loopback interface.
  const { address } = await startServer(t, [{ host: '127.255.255.255', port: 53 }, upstream.address]);
  t.strictSame(answerDataOf(await queryUdp(address, encodeQuery('example.com'))), ['192.0.2.7']);
});

t.test('DNS faults affect only the selected names', async (t) => {
  const startWithFault = (fault: DnsFault) =>
    startServer(t, [], () => createClusterObjects(cluster), [{ ...fault, names: ['web'] }]);
  const message = encodeQuery('web.shop.svc.ZONE');
  const wrongAnswerServer = await startWithFault({ answer: 'wrong' });
  t.strictSame(answerDataOf(await queryUdp(wrongAnswerServer.address, message)), ['127.255.255.254']);
  t.strictSame(answerDataOf(await queryUdp(wrongAnswerServer.address, encodeQuery('dual.shop.svc.ZONE'))), [
    '10.96.0.22',
  ]);
  t.match(await queryUdp((await startWithFault({ answer: 'NXDOMAIN' })).address, message), {
    rcode: 'NXDOMAIN',
  });
  t.match(await queryUdp((await startWithFault({ answer: 'SERVFAIL' })).address, message), {
    rcode: 'SERVFAIL',
  });
  const startedAtMs = world.clock.monotonicMs();
  t.strictSame(answerDataOf(await queryUdp((await startWithFault({ delayMs: 100 })).address, message)), [
    '10.96.0.20',
  ]);
  t.ok(world.clock.monotonicMs() - startedAtMs >= 99);
  const silentServer = await startWithFault({ answer: 'none' });
  const raceResult = await Promise.race([
    queryUdp(silentServer.address, message),
    world.timers.sleep(100).then(() => 'none'),
  ]);
  t.equal(raceResult, 'none');
  t.match(silentServer.telemetry.messages.recent(), [
    { key: 'web.shop.svc.cluster.local no answer', bytes: 0 },
  ]);
});

t.test('a connection that cannot be accepted does not affect others', async (t) => {
  const listenCalls = t.capture(Server.prototype, 'listen', Server.prototype.listen);
  const { address } = await startServer(t);
  for (const { receiver } of listenCalls())
    if (receiver instanceof Server) receiver.emit('error', new Error('accept EMFILE'));
  const [answer] = await queryTcp(address, [encodeQuery('web.shop.svc.ZONE')]);
  t.match(answer, { rcode: 'NOERROR' });
});

t.test('two servers on the same address get different ports', async (t) => {
  const first = await listenForQueries(world, { host: '127.0.0.1', port: 0 }, () => undefined);
  const second = await listenForQueries(world, first.address, () => undefined);
  t.not(second.address.port, first.address.port);
  await Promise.all([first.close(), second.close()]);
});

t.test('a randomly corrupted DNS query never makes the responder throw', async (t) => {
  const { responder } = await startServer(t);
  const queries = [
    encodeQuery('db.shop.svc.ZONE'),
    encodeQuery('_http._tcp.db.shop.svc.ZONE', 'SRV'),
    encodeQuery('in.shop.svc.ZONE', 'AAAA'),
    encodeQuery('3.1.244.10.in-addr.arpa', 'PTR'),
    encodeQuery('ZONE', 'NS'),
  ];
  const byteEdits = fc.array(fc.tuple(fc.nat(80), fc.nat(255)), { maxLength: 4 });
  fc.assert(
    fc.property(fc.constantFrom(...queries), byteEdits, (message, edits) => {
      const copy = Buffer.from(message);
      for (const [index, value] of edits) if (index < copy.length) copy[index] = value;
      const answer = responder.handle(copy, 'udp');
      return answer === undefined || answer instanceof Promise || answer.length >= 12;
    }),
    { numRuns: 3_000 },
  );
});

t.test('packets that are not queries do not affect other clients', async (t) => {
  const bindCalls = t.capture(Socket.prototype, 'bind', Socket.prototype.bind);
  const { address } = await startServer(t);
  const [server] = bindCalls().flatMap(({ receiver }) => (receiver instanceof Socket ? [receiver] : []));
  // Emit a packet from source port 0 as an event, because sending a real one requires root.
  const sender = { address: '127.0.0.1', port: 0, family: 'IPv4', size: 1 };
  server?.emit('message', encodeQuery('web.shop.svc.ZONE'), sender);
  const socket = createSocket('udp4');
  for (const bytes of [0, 1, 12, 600, 9_000])
    socket.send(Buffer.from(world.random.bytes(bytes)), address.port, address.host);
  const oversizedClient = connect({ ...address });
  oversizedClient.on('error', () => {});
  // Announce a 65,535-byte query, which makes the server close the connection.
  oversizedClient.write(Buffer.from([0xff, 0xff, 1]));
  await new Promise((resolve) => oversizedClient.once('close', resolve));
  socket.close();
  t.strictSame(answerDataOf(await queryUdp(address, encodeQuery('web.shop.svc.ZONE'))), ['10.96.0.20']);
});
