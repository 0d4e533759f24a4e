import t from 'tap';
import {
  type Connection,
  createInProcessNetwork,
  createRealWorld,
  type ListenOptions,
  NetworkError,
  type TlsMaterial,
} from '../src/index.js';

const { timers } = createRealWorld({ host: 'test' });
const fakeTls = (commonName: string, caPem = 'ca'): TlsMaterial => ({
  caPem,
  certPem: '',
  keyPem: '',
  identity: { commonName, organizations: ['o'] },
});
const address = { host: 'server', port: 0 };
const connectOptions = { tls: fakeTls('client'), messageBytesMax: 100, timeoutMs: 1_000 };

interface ReceivedEvents {
  readonly messages: string[];
  readonly closes: string[];
  drains: number;
}

function recordEvents(connection: Connection): ReceivedEvents {
  const received: ReceivedEvents = { messages: [], closes: [], drains: 0 };
  connection.start({
    message: (data) => received.messages.push(Buffer.from(data).toString()),
    drain: () => {
      received.drains += 1;
    },
    close: (code, reason) => received.closes.push(`${code} ${reason}`),
  });
  return received;
}

const runEventLoop = async (turns = 4) => {
  for (let turn = 0; turn < turns; turn += 1) await new Promise((resolve) => setImmediate(resolve));
};
const send = (connection: Connection, ...parts: string[]) =>
  connection.send(parts.map((part) => Buffer.from(part)));

async function connectPair(overrides: Partial<ListenOptions> = {}) {
  const network = createInProcessNetwork(timers);
  const acceptedConnections: { connection: Connection; received: ReceivedEvents }[] = [];
  const listener = await network.listen({
    address,
    tls: fakeTls('server'),
    messageBytesMax: 100,
    accept: (connection) => acceptedConnections.push({ connection, received: recordEvents(connection) }),
    ...overrides,
  });
  const client = await network.connect({ ...connectOptions, address: listener.address });
  const [server] = acceptedConnections;
  if (server === undefined) throw new Error('not accepted');
  return { network, listener, client, clientEvents: recordEvents(client), server };
}

const errorCodeOf = async (attempt: Promise<unknown>) =>
  attempt.then(
    () => 'none',
    (error: unknown) => (error instanceof NetworkError ? error.code : String(error)),
  );

t.test("messages arrive completely, in order and asynchronously, with the sender's identity", async (t) => {
  const { client, clientEvents: received, server } = await connectPair();
  send(client, 'a', 'b');
  send(client, 'c');
  send(server.connection, 'd');
  t.strictSame(server.received.messages, [], 'messages are not delivered synchronously');
  t.equal(client.bufferedBytes, 3);
  await runEventLoop();
  t.strictSame(server.received.messages, ['ab', 'c']);
  t.strictSame(received.messages, ['d']);
  t.equal(client.bufferedBytes, 0);
  t.equal(server.connection.peer.commonName, 'client');
  t.equal(client.peer.commonName, 'server');
});

t.test('connect() fails with a different CA, from another network, or with an aborted signal', async (t) => {
  const { network, listener } = await connectPair();
  const validOptions = { ...connectOptions, address: listener.address };
  t.equal(await errorCodeOf(network.connect({ ...validOptions, tls: fakeTls('client', 'other') })), 'tls');
  t.equal(await errorCodeOf(createInProcessNetwork(timers).connect(validOptions)), 'refused');
  t.equal(await errorCodeOf(network.connect({ ...validOptions, signal: AbortSignal.abort() })), 'aborted');
});
