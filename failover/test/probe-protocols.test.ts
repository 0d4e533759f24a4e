// Tests the probe's protocols and its direct mode against mock servers.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as httpServer } from 'node:http';
import { createServer as http2Server } from 'node:http2';
import { createServer, type Server } from 'node:net';
import t from 'tap';
import { listen, startProbe } from './probe-process.js';

const byte = String.fromCharCode;
const web = (status: number) =>
  httpServer((_, response) => response.writeHead(status, { location: '/' }).end());
const responding = (reply: string) =>
  createServer((socket) => socket.once('data', () => socket.end(reply, 'latin1')));
const greeting = (text: string) => createServer((socket) => socket.resume().end(text, 'latin1'));
const mysqlPacket = (sequence: number, payload: string) => byte(payload.length, 0, 0, sequence) + payload;

function postgresError(code: string, message: string): Server {
  const fields = `C${code}\0M${message}\0\0`;
  return responding(`E\0\0\0${byte(fields.length + 4)}${fields}`);
}

function mongodb(flag: string): Server {
  const fields = `\x08${flag}\0\x01\x10ok\0\x01\0\0\0\0`;
  const header = Buffer.alloc(25);
  header.writeInt32LE(header.length + fields.length);
  header.writeInt32LE(1, 8);
  header.writeInt32LE(2013, 12);
  header.writeInt32LE(4 + fields.length, 21);
  return responding(header.toString('latin1') + fields);
}

const grpc = (code: number, health = 0) =>
  http2Server((_, response) => {
    response.addTrailers({ 'grpc-status': code });
    response.writeHead(200, { 'content-type': 'application/grpc' }).end(Buffer.of(0, 0, 0, 0, 2, 8, health));
  });

t.test('a direct probe distinguishes a rejected client from a server that is not serving', async (t) => {
  const cases: [string, Server, string][] = [
    ['http', web(302), 'ok'],
    ['http', web(404), 'ok'],
    ['http', web(501), 'ok'],
    ['http', web(503), 'fail status 503'],
    ['redis', responding('-NOAUTH Authentication required.\r\n'), 'ok'],
    ['redis', responding('-LOADING Redis is loading\r\n'), 'fail not serving: LOADING'],
    ['postgres', postgresError('28000', 'no pg_hba.conf entry'), 'ok'],
    ['postgres', postgresError('57P03', 'starting\nup'), 'fail not serving: starting up'],
    ['postgres', postgresError('08P01', 'no such database'), 'ok'],
    ['postgres', postgresError('08P01', 'query_wait_timeout'), 'fail not serving: query_wait_timeout'],
    ['mysql', greeting(mysqlPacket(0, '\xff\x6a\x04Host is not allowed')), 'ok'],
    ['mysql', greeting(mysqlPacket(0, '\xff\x10\x04')), 'fail not serving: too many connections'],
    ['mongodb', mongodb('secondary'), 'ok'],
    ['mongodb', mongodb('isreplicaset'), 'fail not serving: neither primary nor secondary'],
    ['amqp', responding('\x01\0\0\0\0\0\x04\0\x0a\0\x0a\xce'), 'ok'],
    ['amqp', responding('AMQP\0\x01\0\0'), 'ok'],
    ['grpc', grpc(0, 1), 'ok'],
    ['grpc', grpc(12), 'ok'],
    ['grpc', grpc(16), 'ok'],
    ['grpc', grpc(0, 2), 'fail not serving: NOT_SERVING'],
    ['grpc', grpc(14), 'fail not serving: UNAVAILABLE'],
  ];
  const direct = await Promise.all(
    cases.map(async ([protocol, server], index) => ({
      name: `${index}`,
      urls: [`${protocol}://127.0.0.1:${await listen(t, server)}`],
    })),
  );
  const probe = startProbe(t, { direct, rate: 5 });
  await Promise.all(
    cases.map(async ([protocol, , result], index) => {
      t.equal(await probe.next(`${index} kubelab `), result, `${protocol}: ${result}`);
      if (result === 'ok') t.ok(probe.lines.includes(`${index} protocol ${protocol}`));
    }),
  );
});

for (const protocol of ['grpc', 'postgres']) {
  t.test(`${protocol}: a close before the response is ECONNRESET`, async (t) => {
    const probe = startProbe(t, { url: `${protocol}://127.0.0.1:${await listen(t, responding(''))}` });
    t.equal(await probe.next('kubelab '), 'fail ECONNRESET');
  });
}

t.test('a MySQL login completes after a timeout, so that the server does not block the host', async (t) => {
  const server = createServer();
  const probe = startProbe(t, { url: `mysql://127.0.0.1:${await listen(t, server)}`, timeoutMs: 500 });
  const [socket] = await once(server, 'connection');
  await probe.next('kubelab fail timeout');
  socket.write(mysqlPacket(0, '\n8.4.0\0'));
  t.match(String(await once(socket, 'data')), 'kubelab-probe');
  socket.write(mysqlPacket(2, '\xfecaching_sha2_password\0'), 'latin1');
  t.equal(String(await once(socket, 'data')), mysqlPacket(3, ''));
});

t.test('unknown and misnamed protocols are detected', async (t) => {
  let redisInput = '';
  const redis = responding('+PONG\r\n').on('connection', (socket) =>
    socket.on('data', (chunk) => {
      redisInput += chunk;
    }),
  );
  const cases: [string, Server, string][] = [
    ['auto', web(200), 'http'],
    ['auto', grpc(12), 'grpc'],
    ['auto', greeting('220 mail\r\n'), 'tcp'],
    ['auto', createServer((socket) => socket.pipe(socket)), 'tcp'],
    ['grpc', web(200), 'http'],
    ['http', redis, 'redis'],
  ];
  const direct = await Promise.all(
    cases.map(async ([scheme, server], index) => ({
      name: `${index}`,
      urls: [`${scheme}://127.0.0.1:${await listen(t, server)}`],
    })),
  );
  const probe = startProbe(t, { direct });
  await Promise.all(direct.map(({ name }) => probe.next(`${name} kubelab ok`)));
  t.strictSame(
    probe.lines.filter((line) => !line.endsWith(' ok')).sort(),
    cases.map(([, , protocol], index) => `${index} protocol ${protocol}`),
  );
  t.notMatch(redisInput, /host:|post/i);
});

t.test('one serving URL or address is enough, even while lookups of other hosts hang', async (t) => {
  const port = await listen(t, web(200));
  const broken = web(503).listen(port, '127.0.0.2');
  t.teardown(() => broken.close());
  const fifo = `${t.testdir()}/fifo`;
  execFileSync('mkfifo', [fifo]);
  // Opening a FIFO blocks one of libuv's threads, as a hanging getaddrinfo() does.
  const fakeDns = `
    import dns from 'node:dns/promises';
    import { open, stat } from 'node:fs/promises';
    dns.lookup = async (host) => {
      await (host === 'headless.invalid' ? stat : open)(${JSON.stringify(fifo)});
      return ['127.0.0.2', '127.0.0.1'].map((address) => ({ address, family: 4 }));
    };`;
  const urls = (...hosts: string[]) => hosts.map((host) => `http://${host}:${port}`);
  const direct = [
    { name: 'hanging', urls: urls('a.invalid', 'b.invalid', 'c.invalid', 'd.invalid'), anyAddress: true },
    { name: 'headless', urls: urls('headless.invalid'), anyAddress: true },
    { name: 'pair', urls: urls('127.0.0.2', '127.0.0.1') },
  ];
  const probe = startProbe(t, { direct, timeoutMs: 500 }, fakeDns);
  t.equal(await probe.next('hanging kubelab '), 'fail timeout');
  await t.resolves(probe.next('headless kubelab ok'));
  await t.resolves(probe.next('pair kubelab ok'));
});
