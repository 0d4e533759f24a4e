import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import { type Connection, createSimulation, type Simulation, type TlsMaterial } from '../src/index.js';

const toBytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const toText = (data: Uint8Array): string => new TextDecoder().decode(data);

function fakeTls(commonName: string): TlsMaterial {
  return { caPem: '', certPem: '', keyPem: '', identity: { commonName, organizations: [] } };
}

/** Advances virtual time until the body is done. */
async function runUntilDone<T>(simulation: Simulation, body: () => Promise<T>): Promise<T> {
  let isSettled = false;
  const completion = body().finally(() => {
    isSettled = true;
  });
  completion.catch(() => undefined);
  const hasFinished = await simulation.run({ untilMs: simulation.nowMs + 60_000, until: () => isSettled });
  if (!hasFinished) throw new Error('not done after a virtual minute');
  return completion;
}

interface Pair {
  readonly client: Connection;
  readonly receivedMessages: string[];
  readonly closeEvents: string[];
}

async function connectPair(simulation: Simulation): Promise<Pair> {
  const receivedMessages: string[] = [];
  const closeEvents: string[] = [];
  const createHandlers = (side: string) => ({
    message: (data: Uint8Array) => void receivedMessages.push(toText(data)),
    drain: () => {},
    close: (code: number) => void closeEvents.push(`${side} ${code}`),
  });
  const serverWorld = simulation.world('b');
  const listenOptions = { address: { host: 'b', port: 1 }, tls: fakeTls('b'), messageBytesMax: 1000 };
  const client = await runUntilDone(simulation, async () => {
    await serverWorld.network.listen({
      ...listenOptions,
      accept: (end) => end.start(createHandlers('server')),
    });
    return simulation.world('a').network.connect({ ...listenOptions, tls: fakeTls('a'), timeoutMs: 1000 });
  });
  client.start(createHandlers('client'));
  return { client, receivedMessages, closeEvents };
}

const advanceTime = (simulation: Simulation, ms: number) =>
  simulation.run({ untilMs: simulation.nowMs + ms });

async function runWithFaults(seed: number): Promise<{ hash: string; received: string[] }> {
  const simulation = createSimulation({ seed });
  const { client, receivedMessages } = await connectPair(simulation);
  simulation.network.setFaults('a', 'b', { lossRate: 0.3, duplicateRate: 0.3, reorderRate: 0.5 });
  for (let index = 0; index < 100; index += 1) client.send([toBytes(String(index))], { datagram: true });
  await advanceTime(simulation, 1000);
  return { hash: simulation.hash(), received: receivedMessages };
}

t.test('the same seed always gives the same run, and a different seed gives a different run', async (t) => {
  const firstRun = await runWithFaults(7);
  t.strictSame(await runWithFaults(7), firstRun);
  t.not((await runWithFaults(8)).hash, firstRun.hash);
});

t.test('timers fire in the order of their time, then of their creation', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { timers, clock } = simulation.world('a');
  const firings: string[] = [];
  const recordFiring = (name: string) => () => void firings.push(`${name}@${clock.monotonicMs()}`);
  timers.setTimeout(recordFiring('late'), 20);
  timers.setTimeout(recordFiring('early'), 10);
  timers.setTimeout(recordFiring('early too'), 10);
  timers.setImmediate(recordFiring('now'));
  await advanceTime(simulation, 100);
  t.strictSame(firings, ['now@0', 'early@10', 'early too@10', 'late@20']);
  t.equal(simulation.nowMs <= 100, true);
});

t.test('a cancelled timer does not fire, even if it is cancelled between two calls of run()', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { timers } = simulation.world('a');
  const firings: string[] = [];
  const timer = timers.setTimeout(() => void firings.push('cancelled'), 50);
  timers.setTimeout(() => void firings.push('kept'), 50);
  await advanceTime(simulation, 10);
  timer.cancel();
  timer.cancel();
  await advanceTime(simulation, 100);
  t.strictSame(firings, ['kept']);
});

t.test('an interval repeats until it is cancelled; a tick due during a pause runs on resume', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { timers, clock } = simulation.world('a');
  const firings: number[] = [];
  const interval = timers.setInterval(() => {
    firings.push(clock.monotonicMs());
    if (firings.length === 3) interval.cancel();
  }, 10);
  simulation.schedule(15, () => simulation.pause('a'));
  simulation.schedule(45, () => simulation.resume('a'));
  await advanceTime(simulation, 200);
  t.strictSame(firings, [10, 45, 55]);
});

t.test('datagrams get lost, duplicated and reordered', async (t) => {
  const simulation = createSimulation({ seed: 3 });
  const { client, receivedMessages } = await connectPair(simulation);
  const sendAndCountReceived = async () => {
    receivedMessages.length = 0;
    for (let index = 0; index < 50; index += 1) client.send([toBytes(String(index))], { datagram: true });
    await advanceTime(simulation, 1000);
    return receivedMessages.length;
  };
  simulation.network.setFaults('a', 'b', { lossRate: 1 });
  t.equal(await sendAndCountReceived(), 0);
  simulation.network.setFaults('a', 'b', { duplicateRate: 1 });
  t.equal(await sendAndCountReceived(), 100);
  simulation.network.setFaults('a', 'b', { reorderRate: 0.5 });
  t.equal(await sendAndCountReceived(), 50);
  t.notSame(
    receivedMessages,
    receivedMessages.toSorted((a, b) => Number(a) - Number(b)),
  );
});

t.test('on a slow and lossy link, reliable messages arrive late but in order', async (t) => {
  const simulation = createSimulation({ seed: 3 });
  const { client, receivedMessages } = await connectPair(simulation);
  simulation.network.setFaults('a', 'b', { delayMs: 100, jitterMs: 50, lossRate: 0.5, reorderRate: 1 });
  const sentMessages = Array.from({ length: 50 }, (_, index) => String(index));
  for (const message of sentMessages) client.send([toBytes(message)]);
  await advanceTime(simulation, 99);
  t.strictSame(receivedMessages, []);
  await advanceTime(simulation, 1000);
  t.strictSame(receivedMessages, sentMessages);
});

t.test(
  'a link that is blocked in one direction works in the other; waiting messages arrive later',
  async (t) => {
    const simulation = createSimulation({ seed: 3 });
    const { client, receivedMessages, closeEvents } = await connectPair(simulation);
    simulation.network.setFaults('b', 'a', { blocked: true });
    client.send([toBytes('passes')]);
    await advanceTime(simulation, 10);
    t.strictSame(receivedMessages, ['passes']);
    simulation.network.setFaults('a', 'b', { blocked: true });
    client.send([toBytes('waits')]);
    client.send([toBytes('is lost')], { datagram: true });
    await advanceTime(simulation, 1000);
    simulation.network.heal();
    await advanceTime(simulation, 1000);
    t.strictSame(receivedMessages, ['passes', 'waits']);
    t.strictSame(closeEvents, []);
  },
);

t.test('a link that stays blocked breaks existing connections, and new connections time out', async (t) => {
  const simulation = createSimulation({ seed: 3 });
  const { client, closeEvents } = await connectPair(simulation);
  simulation.network.setFaults('a', 'b', { blocked: true });
  client.send([toBytes('never')]);
  await advanceTime(simulation, 10_000);
  // 1006 is WebSocket's close code for a broken connection.
  t.strictSame(closeEvents.toSorted(), ['client 1006', 'server 1006']);
  const connectOptions = {
    address: { host: 'b', port: 1 },
    tls: fakeTls('a'),
    messageBytesMax: 1000,
    timeoutMs: 500,
  };
  const connect = () => runUntilDone(simulation, () => simulation.world('a').network.connect(connectOptions));
  await t.rejects(connect(), { code: 'timeout' });
  simulation.network.heal();
  simulation.crash('b');
  await t.rejects(connect(), { code: 'refused' });
});

t.test('both ends are informed of a close once', async (t) => {
  const simulation = createSimulation({ seed: 3 });
  const { client, closeEvents } = await connectPair(simulation);
  client.close(1000, 'done');
  client.close(1000, 'done');
  await advanceTime(simulation, 100);
  t.strictSame(closeEvents.toSorted(), ['client 1000', 'server 1000']);
});

t.test('child processes exit by signal or by themselves, and a power cut removes them', async (t) => {
  const simulation = createSimulation({ seed: 3 });
  simulation.processes('a').define('serve', { exitCode: 0 });
  simulation.processes('a').define('work', { exitCode: 3, runMs: 20 });
  const spawn = (command: string) =>
    simulation.world('a').processes.spawn({ command, args: [], env: {}, workingDirectory: '/' });
  await runUntilDone(simulation, async () => {
    const { processes } = simulation.world('a');
    const child = await spawn('serve');
    const reference = await processes.referenceOf(child.pid);
    if (reference === undefined) throw new Error('a running process has a reference');
    child.kill('SIGKILL');
    t.strictSame(await child.exited, { exitCode: null, signal: 'SIGKILL' });
    t.notOk(await processes.isAlive(reference));
    t.strictSame(await (await spawn('work')).exited, { exitCode: 3, signal: null });
    const secondChild = await spawn('serve');
    t.not(secondChild.pid, child.pid);
    simulation.schedule(1, () => simulation.crash('a'));
    t.ok(await processes.referenceOf(secondChild.pid));
    await new Promise<void>((resolve) => simulation.schedule(5, resolve));
    t.equal(await simulation.world('a').processes.referenceOf(secondChild.pid), undefined);
  });
});

t.test('a crashed server is garbage-collected even if a client references its connection', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const listenOptions = { address: { host: 'b', port: 1 }, tls: fakeTls('b'), messageBytesMax: 1000 };
  const serve = async () => {
    const handlers = { message: () => {}, drain: () => {}, close: () => {} };
    await simulation.world('b').network.listen({ ...listenOptions, accept: (end) => end.start(handlers) });
    return new WeakRef(handlers);
  };
  const handlersRef = await runUntilDone(simulation, serve);
  const { network } = simulation.world('a');
  const client = await runUntilDone(simulation, () => network.connect({ ...listenOptions, timeoutMs: 1000 }));
  simulation.crash('b');
  await advanceTime(simulation, 1000);
  await new Promise(setImmediate);
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  t.equal(handlersRef.deref(), undefined);
  t.equal(client.remote, 'b');
});
