// Contract tests for `World` (packages/world/src/world.ts), the interface to clock, timers, disk and network.
// Each test runs against the real, the in-process and the simulated implementation.
import { ensurePki, loadTls } from '@kubelab/pki';
import {
  type Connection,
  createInProcessNetwork,
  createRealWorld,
  createSimulation,
  type World,
} from '@kubelab/world';
import t, { type Test } from 'tap';

const host = '127.0.0.1';
const realWorld = createRealWorld({ host });
const directory = t.testdir();
const certificateRequest = (name: string) => ({
  name,
  commonName: name,
  organizations: ['tests'],
  hosts: [host],
});
await ensurePki(realWorld, directory, [certificateRequest('server'), certificateRequest('client')]);
const loadTlsFor = (name: string) =>
  loadTls(realWorld, {
    caFile: `${directory}/ca.crt`,
    certFile: `${directory}/${name}.crt`,
    keyFile: `${directory}/${name}.key`,
  });
const serverOptions = { tls: await loadTlsFor('server'), messageBytesMax: 100 };
const clientOptions = { tls: await loadTlsFor('client'), messageBytesMax: 50, timeoutMs: 30_000 };

const toBuffers = (...texts: string[]) => texts.map((text) => Buffer.from(text));
const textOf = (data: Uint8Array) => Buffer.from(data).toString();

type ContractTest = (t: Test, world: World, folder: string) => Promise<void>;

function testInEachWorld(title: string, runTest: ContractTest): void {
  t.test(`real: ${title}`, (t) => runTest(t, realWorld, t.testdir()));
  t.test(`in one process: ${title}`, (t) =>
    runTest(t, { ...realWorld, network: createInProcessNetwork(realWorld.timers) }, t.testdir()),
  );
  t.test(`simulated: ${title}`, async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const testFinished = runTest(t, simulation.world(host), '/data').then(() => 'ended');
    t.equal(await Promise.race([testFinished, simulation.run({ untilMs: 60_000 })]), 'ended');
  });
}

async function waitUntil({ timers }: World, condition: () => boolean): Promise<void> {
  for (let waitedMs = 0; !condition(); waitedMs += 5) {
    if (waitedMs > 20_000) throw new Error(`not reached: ${condition}`);
    await timers.sleep(5);
  }
}

function recordConnection(connection: Connection) {
  const messages: string[] = [];
  const closeEvents: string[] = [];
  connection.start({
    message: (data) => messages.push(textOf(data)),
    drain: () => undefined,
    close: (code, reason) => closeEvents.push(`${code} ${reason}`),
  });
  return { connection, messages, closeEvents };
}

async function connectPair(t: Test, world: World, port = 0) {
  const acceptedConnections: ReturnType<typeof recordConnection>[] = [];
  const accept = (connection: Connection) => acceptedConnections.push(recordConnection(connection));
  const listener = await world.network.listen({ ...serverOptions, address: { host, port }, accept });
  t.teardown(() => listener.close());
  const client = recordConnection(
    await world.network.connect({ ...clientOptions, address: listener.address }),
  );
  await waitUntil(world, () => acceptedConnections.length > 0);
  const [server] = acceptedConnections;
  if (server === undefined) throw new Error('expected an accepted connection');
  const waitUntilClosed = () =>
    waitUntil(world, () => client.closeEvents.length > 0 && server.closeEvents.length > 0);
  return { listener, client, server, waitUntilClosed };
}

testInEachWorld('messages arrive whole and in order, from a known peer', async (t, world) => {
  const { client, server } = await connectPair(t, world);
  client.connection.send(toBuffers('a', 'b'));
  client.connection.send(toBuffers('c'));
  server.connection.send(toBuffers('d'));
  t.strictSame(server.messages, [], 'messages are not delivered synchronously');
  await waitUntil(world, () => server.messages.length + client.messages.length === 3);
  t.strictSame([server.messages, client.messages], [['ab', 'c'], ['d']]);
  t.strictSame(server.connection.peer, { commonName: 'client', organizations: ['tests'] });
  t.equal(client.connection.peer.commonName, 'server');
});

testInEachWorld(
  'a close is delivered after the last message, and exactly once to each side',
  async (t, world) => {
    // Several rounds, because the simulated delays are random.
    for (let round = 0; round < 5; round += 1) {
      const { client, server, waitUntilClosed } = await connectPair(t, world);
      client.connection.send(toBuffers('last'));
      client.connection.close(1000, 'done');
      client.connection.close(1000, 'again');
      client.connection.send(toBuffers('late'));
      await waitUntilClosed();
      t.strictSame(
        [server.messages, server.closeEvents, client.closeEvents],
        [['last'], ['1000 done'], ['1000 done']],
      );
    }
  },
);

testInEachWorld("a message above the receiver's limit closes the connection", async (t, world) => {
  for (const [sender, receiver, limit] of [
    ['client', 'server', 100],
    ['server', 'client', 50],
  ] as const) {
    const pair = await connectPair(t, world);
    pair[sender].connection.send(toBuffers('x'.repeat(limit)));
    await waitUntil(world, () => pair[receiver].messages.length > 0);
    pair[sender].connection.send(toBuffers('x'.repeat(limit), 'y'));
    await pair.waitUntilClosed();
    t.equal(pair[receiver].messages.length, 1);
    // 1009 is the WebSocket close code for a message that is too big.
    t.match(pair[sender].closeEvents, [/^1009 /]);
  }
});

testInEachWorld('closing a listener ends its own connections and frees its address', async (t, world) => {
  const { listener, waitUntilClosed } = await connectPair(t, world);
  const otherPair = await connectPair(t, world);
  const { address } = listener;
  await t.rejects(connectPair(t, world, address.port), { code: 'addressInUse' });
  await t.rejects(world.network.connect({ ...clientOptions, address, signal: AbortSignal.abort() }), {
    code: 'aborted',
  });
  await listener.close();
  await waitUntilClosed();
  await t.rejects(world.network.connect({ ...clientOptions, address }), { code: 'refused' });
  await connectPair(t, world, address.port);
  t.strictSame(otherPair.client.closeEvents, []);
});

testInEachWorld('a file can be written and read at an offset, and truncated', async (t, { disk }, folder) => {
  const path = `${folder}/file`;
  await t.rejects(disk.open(path), { code: 'notFound' });
  const file = await disk.open(path, { create: true });
  await file.write(1, toBuffers('ab', 'cd'));
  await file.sync();
  t.equal(textOf(await file.read(0, 100)), '\0abcd');
  await file.truncate(2);
  await file.truncate(3);
  t.strictSame([await file.size(), textOf(await disk.readFile(path))], [3, '\0a\0']);
  await file.close();
  await (await disk.open(path, { truncate: true })).close();
  t.equal(await disk.fileSize(path), 0);
});

testInEachWorld('a file shares no memory with its writer or reader', async (t, { disk }, folder) => {
  const [path, data] = [`${folder}/file`, Buffer.from('kept')];
  await disk.writeFileAtomic(path, data);
  data.fill(0);
  (await disk.readFile(path)).fill(0);
  t.equal(textOf(await disk.readFile(path)), 'kept');
});

testInEachWorld(
  'files can be listed and renamed, and directories are removed recursively',
  async (t, { disk }, folder) => {
    await disk.makeDirectory(`${folder}/outer/inner`);
    for (const name of ['b', 'a', 'outer/c']) await disk.writeFileAtomic(`${folder}/${name}`, name);
    t.strictSame(await disk.list(folder), ['a', 'b', 'outer']);
    t.equal(await disk.fileSize(`${folder}/outer/inner`), undefined);
    await disk.rename(`${folder}/a`, `${folder}/b`);
    t.equal(textOf(await disk.readFile(`${folder}/b`)), 'a');
    for (const name of ['outer', 'absent']) await disk.remove(`${folder}/${name}`);
    t.strictSame([await disk.list(folder), await disk.exists(`${folder}/outer`)], [['b'], false]);
  },
);

testInEachWorld(
  'a directory lock is exclusive, and a second caller can wait for its release',
  async (t, { disk, timers }, folder) => {
    const firstLock = await disk.lock(folder, { holder: 'member', waitMs: 0 });
    const pendingLock = disk.lock(folder, { holder: 'member', waitMs: 20_000 });
    const [secondLock] = await Promise.all([pendingLock, timers.sleep(10).then(() => firstLock.release())]);
    await firstLock.release();
    // Releasing the first lock a second time must not release the second lock.
    await t.rejects(disk.lock(folder, { holder: 'other', waitMs: 0 }), { code: 'inUse', message: /member/ });
    await secondLock.release();
  },
);

testInEachWorld('timers run until they are cancelled, and a sleep until it is aborted', async (t, world) => {
  const { timers, clock } = world;
  const startedAtMs = clock.monotonicMs();
  timers.setTimeout(() => t.fail('a cancelled timeout ran'), 1).cancel();
  timers.setImmediate(() => t.fail('a cancelled immediate ran')).cancel();
  let ticks = 0;
  const interval = timers.setInterval(() => {
    ticks += 1;
    if (ticks === 3) interval.cancel();
  }, 2);
  await waitUntil(world, () => ticks >= 3);
  const abortController = new AbortController();
  timers.setTimeout(() => abortController.abort(new Error('enough')), 20);
  await t.rejects(timers.sleep(30_000, abortController.signal), { message: 'enough' });
  t.equal(ticks, 3);
  t.ok(clock.monotonicMs() - startedAtMs >= 20);
});
