/**
 * Helper program for silence.long.test.ts, which starts it in a new network namespace. The program opens the
 * same kinds of connections to a second namespace, directly and through the proxy, takes the second
 * namespace's link down for a while, and prints a SilenceReport.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { setSocketOptions } from '@kubelab/launcher/sockets';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Link } from '../src/proxy/link.js';
import { StallPropagator } from '../src/proxy/stall-propagator.adapter.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';

interface Result {
  /**
   * An error code, `closed`, or `survived` if the connection has echoed all bytes after the link is restored.
   */
  readonly outcome: string;
  readonly afterMs: number;
}

/**
 * The result of each connection, keyed by its entry in `connectionPaths` and then by its entry in
 * `clientKinds`.
 */
export type SilenceReport = Record<string, Record<string, Result>>;

/** How long the link stays down: longer than Node.js needs to send its ten keepalive probes. */
const outageMs = 17_000;
const localIp = '10.9.0.1';
const remoteIp = '10.9.0.2';
/**
 * Runs in the second namespace: an echo server that also connects back to each port that it reads from stdin.
 */
const remoteProgram = `
  const echo = (socket) => socket.on('error', () => {}).pipe(socket);
  net.createServer(echo).listen(7000, '::', () => console.log('listening'));
  readline.createInterface(process.stdin).on('close', process.exit)
    .on('line', (port) => echo(net.connect(port, '${localIp}')));`;

const clientKinds: Record<string, { keepAlive?: true; userTimeoutMs?: number; writes?: 'once' | 'often' }> = {
  idle: {},
  request: { writes: 'once' },
  stream: { writes: 'often' },
  'idle, keepalive': { keepAlive: true },
  'idle, user timeout': { userTimeoutMs: 4_000 },
  'stream, user timeout': { writes: 'often', userTimeoutMs: 4_000 },
  'request, user timeout': { writes: 'once', userTimeoutMs: 4_000 },
  'request, keepalive and user timeout': { writes: 'once', keepAlive: true, userTimeoutMs: 4_000 },
};

const remoteHost = spawn('unshare', ['--net', process.execPath, '-e', remoteProgram]);
await once(remoteHost.stdout, 'data');
const runIpCommands = (pid: number | undefined, ...lines: string[]) =>
  execFileSync('nsenter', [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'], {
    input: `${lines.join('\n')}\n`,
  });
const bringLinkUp = (pid: number | undefined, host: number) =>
  runIpCommands(
    pid,
    'link set lo up',
    'link set eth0 up',
    `addr replace 10.9.0.${host}/24 dev eth0`,
    `addr replace fd09::${host}/64 dev eth0 nodad`,
  );
runIpCommands(process.pid, `link add eth0 type veth peer name eth0 netns ${remoteHost.pid}`);
bringLinkUp(process.pid, 1);
bringLinkUp(remoteHost.pid, 2);
// Neighbour discovery may take longer than the proxy's connect timeout on a new link.
await once(connect(7000, 'fd09::2').end().resume(), 'close');

let isDisconnected = false;
// "near" names this side of the veth pair, where the proxy runs.
const world = createRealWorld({ host: 'near' });
const telemetry = silentTelemetry(world, 'kube-proxy', 'near');
const stallPropagator = new StallPropagator(world.timers, telemetry.log);
// This fake fault partitions the connections to port 7003 during the outage.
const link: Link = {
  delayMs: () => (isDisconnected ? Number.POSITIVE_INFINITY : 0),
  isUnaffected(direction) {
    return this.delayMs(direction) === 0;
  },
  scheduleChunk: () => () => 0,
  shouldReset: () => false,
  forwardDatagram: () => false,
  wait: (_waitMs, callback) => world.timers.setTimeout(callback, 100),
  monotonicMs: () => performance.now(),
};
const proxy = new TcpProxy({
  world,
  telemetry,
  stallPropagator,
  openLink: (describe) => (describe().service.port === 7003 ? link : undefined),
});
const createListener = (host: string, port: number, backend: string) => ({
  key: `${host}:${port}`,
  host,
  port,
  service: 'default/echo',
  backends: [{ host: backend, port: 7000, name: 'echo' }],
  affinityMs: undefined,
});
proxy.apply([
  createListener(localIp, 7001, remoteIp),
  createListener('fd09::1', 7002, 'fd09::2'),
  createListener(localIp, 7003, remoteIp),
  createListener(localIp, 7004, localIp),
]);
await proxy.whenBindAttempted();
const server = createServer().listen(7000, localIp);

const connectionPaths: Record<string, () => Promise<Socket>> = {
  direct: async () => connect(7000, remoteIp),
  'lost backend': async () => connect(7001, localIp),
  'lost IPv6 backend': async () => connect(7002, 'fd09::1'),
  'injected fault': async () => connect(7003, localIp),
  'lost client': async () => {
    remoteHost.stdin.write('7004\n');
    const [socket] = await once(server, 'connection');
    return socket;
  },
};

async function observeOutcome(socket: Socket, writes: string | undefined): Promise<Result> {
  const startMs = performance.now();
  if (writes !== undefined) socket.write('a');
  const writeTimer = setInterval(() => writes === 'often' && isDisconnected && socket.write('a'), 200);
  const finalWrite = setTimeout(() => socket.write('z'), outageMs + 2_000);
  const outcome = await new Promise<string>((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on('end', () => resolve('closed'));
    socket.on('data', () => socket.bytesRead === socket.bytesWritten && resolve('survived'));
  });
  clearInterval(writeTimer);
  clearTimeout(finalWrite);
  return { outcome, afterMs: Math.round(performance.now() - startMs) };
}

const report: SilenceReport = {};
const observers: (() => Promise<void>)[] = [];
for (const [path, openConnection] of Object.entries(connectionPaths)) {
  const results: Record<string, Result> = {};
  report[path] = results;
  for (const [name, { keepAlive = false, userTimeoutMs = 0, writes }] of Object.entries(clientKinds)) {
    const socket = await openConnection();
    socket.write('a');
    await once(socket, 'data');
    socket.setKeepAlive(keepAlive, 1_000);
    const descriptor = Number(propertiesOf(propertiesOf(socket)._handle).fd);
    setSocketOptions([{ descriptor, options: [{ name: 'TCP_USER_TIMEOUT', value: userTimeoutMs }] }]);
    observers.push(async () => {
      results[name] = await observeOutcome(socket, writes);
    });
  }
}
await sleep(1_500);
isDisconnected = true;
stallPropagator.sync();
runIpCommands(remoteHost.pid, 'link set eth0 down');
const allObserved = Promise.all(observers.map((start) => start()));
await sleep(outageMs);
bringLinkUp(remoteHost.pid, 2);
isDisconnected = false;
stallPropagator.sync();
await Promise.race([allObserved, sleep(50_000)]);
process.stdout.write(JSON.stringify(report), () => process.exit());
