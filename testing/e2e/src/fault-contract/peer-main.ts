// The client and the server with which tests observe how a fault affects TCP connections. table.ts lists the
// expected effects. This file is passed to `node
// --eval`, so it may import only Node.js modules. usage: server [MARKER_FILE] | client HOST... | measure HOST
// udp|tcp | api
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Outcome } from './table.js';

const port = 7_000;
const probePort = 7_001;
const lifetimeMs = 900_000;
/**
 * How long the client observes a fault. Long enough for an idle connection to time out, which happens after
 * ten keepalive probes, one second apart.
 */
const observationMs = 16_000;
/**
 * How long the client waits for a connection to recover. Longer than Linux's longest retransmission timeout.
 */
const recoveryTimeoutMs = 130_000;
const outcomeByErrorCode: Readonly<Record<string, Outcome>> = {
  ETIMEDOUT: 'timeout',
  ECONNREFUSED: 'refused',
  EHOSTUNREACH: 'unreachable',
};

class Connection {
  readonly socket: Socket;
  closeReason: Outcome | undefined;
  replyCount = 0;

  constructor(host: string) {
    this.socket = connect({ host, port, noDelay: true });
    this.socket.on('data', () => (this.replyCount += 1));
    this.socket.on('end', () => (this.closeReason ??= 'closed'));
    this.socket.on(
      'error',
      ({ code = '' }: NodeJS.ErrnoException) => (this.closeReason ??= outcomeByErrorCode[code] ?? 'reset'),
    );
    this.socket.write('x');
  }

  get state(): Outcome {
    return this.closeReason ?? (this.replyCount > 0 ? 'works' : 'hangs');
  }
}

const print = (value: unknown) => process.stdout.write(`${JSON.stringify(value)}\n`);

/** With a marker file, a restarted server does not listen, like a database that is still recovering. */
function runServer([markerFile]: string[]): void {
  createHttpServer((_request, response) => response.end()).listen(probePort);
  if (markerFile !== undefined && existsSync(markerFile)) return;
  if (markerFile !== undefined) writeFileSync(markerFile, '');
  const udp = createSocket('udp4', (data, from) => udp.send(data, from.port, from.address)).bind(port);
  createServer((socket) => socket.on('error', () => socket.destroy()).pipe(socket)).listen(port, () =>
    print('ready'),
  );
}

async function connectWithRetry(host: string): Promise<Connection> {
  for (;;) {
    const connection = new Connection(host);
    while (connection.state === 'hangs') await sleep(50);
    if (connection.state === 'works') return connection;
    await sleep(500);
  }
}

/**
 * Opens a busy and an idle connection to each host, and prints their states during and after a fault. The
 * test writes a line to stdin after it has injected the fault, and another after healing.
 */
async function runClient(hosts: string[]): Promise<void> {
  const input = createInterface({ input: process.stdin }).on('close', () => process.exit());
  const connectionPairs = await Promise.all(
    hosts.map(async (host) => ({
      host,
      busy: await connectWithRetry(host),
      idle: await connectWithRetry(host),
    })),
  );
  for (const { busy, idle } of connectionPairs) {
    idle.socket.setKeepAlive(true, 1_000);
    setInterval(() => busy.closeReason ?? busy.socket.write('x'), 500);
  }
  print('ready');
  await once(input, 'line');
  const observe = async ({ host, busy, idle }: (typeof connectionPairs)[number]) => {
    await sleep(observationMs / 4);
    busy.replyCount = 0;
    const newConnection = new Connection(host);
    await sleep((observationMs * 3) / 4);
    // `silent` means that the TCP handshake got no response. `accepted` means that the handshake succeeded,
    // but no data came back.
    const stalledState = newConnection.socket.connecting ? 'silent' : 'accepted';
    return {
      fresh: newConnection.state === 'hangs' ? stalledState : newConnection.state,
      busy: busy.state,
      idle: idle.closeReason ?? 'open',
    };
  };
  print(await Promise.all(connectionPairs.map(observe)));
  await once(input, 'line');
  for (const { busy } of connectionPairs) busy.replyCount = 0;
  const deadlineMs = performance.now() + recoveryTimeoutMs;
  while (connectionPairs.some(({ busy }) => busy.state === 'hangs') && performance.now() < deadlineMs)
    await sleep(100);
  print(connectionPairs.map(({ busy }) => busy.state));
}

/**
 * For UDP, sends 200 datagrams and prints the round-trip time of each reply. For TCP, prints the time to echo
 * 200 kB.
 */
async function measure([host = '', protocol]: string[]): Promise<void> {
  const timesMs: number[] = [];
  if (protocol === 'udp') {
    const udp = createSocket('udp4', (data) => timesMs.push(performance.now() - Number(String(data))));
    for (let sent = 0; sent < 200; sent += 1) {
      udp.send(String(performance.now()), port, host);
      await sleep(5);
    }
    await sleep(2_000);
  } else {
    const { socket } = await connectWithRetry(host);
    const startMs = performance.now();
    socket.write(Buffer.alloc(200_000));
    while (socket.bytesRead <= 200_000) await once(socket, 'data');
    timesMs.push(performance.now() - startMs);
  }
  print(timesMs);
  process.exit();
}

async function probeApi(): Promise<void> {
  const socket = connect(Number(process.env.KUBERNETES_SERVICE_PORT), process.env.KUBERNETES_SERVICE_HOST);
  print(await Promise.race([once(socket, 'connect').then(() => 'works'), sleep(3_000, 'silent')]));
  process.exit();
}

const roles: Readonly<Record<string, (args: string[]) => unknown>> = {
  server: runServer,
  client: runClient,
  measure,
  api: probeApi,
};
const [role = '', ...args] = process.argv.slice(1);
setTimeout(() => process.exit(1), lifetimeMs);
await roles[role]?.(args);
