import { createSocket } from 'node:dgram';
import { connect, createServer, type Socket } from 'node:net';

/**
 * A test program that runs in the network namespace of a pod. It serves TCP and UDP echo ports. When the test
 * sends probes over IPC, it reports which of the targets are reachable.
 */
export interface Probe {
  readonly address: string;
  readonly port: number;
  readonly protocol: 'TCP' | 'UDP';
  /** The timeout for the response. */
  readonly waitMs: number;
  /** Requests an echo on a TCP connection that stays open for later probes of this address. */
  readonly isKept?: true;
}

const tcpPorts = [80, 81];
const udpPort = 80;
const resendIntervalMs = 200;

if (process.send !== undefined) {
  const listenPromises = tcpPorts.map(
    (port) =>
      new Promise<void>((resolve) => {
        createServer((socket) => socket.on('error', () => socket.destroy()).pipe(socket)).listen(
          port,
          resolve,
        );
      }),
  );
  const udpEchoSocket = createSocket('udp4');
  udpEchoSocket.on('message', (data, { address, port }) => udpEchoSocket.send(data, port, address));
  listenPromises.push(new Promise((resolve) => udpEchoSocket.bind(udpPort, resolve)));
  process.on('message', async (probes: readonly Probe[]) => {
    process.send?.(
      await Promise.all(
        probes.map((probe) =>
          (probe.isKept ? probePersistentTcp : probe.protocol === 'TCP' ? probeTcp : probeUdp)(probe),
        ),
      ),
    );
  });
  process.on('disconnect', () => process.exit(0));
  void Promise.all(listenPromises).then(() => process.send?.('listening'));
}

const persistentSockets = new Map<string, Socket>();

function probePersistentTcp({ address: host, port, waitMs }: Probe): Promise<boolean> {
  const socket: Socket =
    persistentSockets.get(host) ?? connect({ host, port }).on('error', () => socket.destroy());
  persistentSockets.set(host, socket);
  return new Promise((resolve) => {
    const finish = (isReachable: boolean) => {
      clearTimeout(timeoutTimer);
      socket.off('data', onData);
      resolve(isReachable);
    };
    const onData = () => socket.bytesRead === socket.bytesWritten && finish(true);
    const timeoutTimer = setTimeout(() => finish(false), waitMs);
    socket.on('data', onData).write('ping');
  });
}

function probeTcp({ address: host, port, waitMs }: Probe): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const finish = (isReachable: boolean) => {
      clearTimeout(timeoutTimer);
      socket.destroy();
      resolve(isReachable);
    };
    const timeoutTimer = setTimeout(() => finish(false), waitMs);
    socket.on('connect', () => finish(true));
    socket.on('error', () => finish(false));
  });
}

/**
 * The next UDP source port. Each probe uses a new port. With a reused port, the packet filter would assign
 * the datagrams to the earlier connection, which stays open when policies change.
 */
let nextUdpClientPort = 10_000;

function probeUdp({ address, port, waitMs }: Probe): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    const send = () => socket.send('ping', port, address, () => undefined);
    const finish = (isReachable: boolean) => {
      clearTimeout(timeoutTimer);
      clearInterval(resendTimer);
      socket.close();
      resolve(isReachable);
    };
    const resendTimer = setInterval(send, resendIntervalMs); // UDP has no retransmission of its own.
    const timeoutTimer = setTimeout(() => finish(false), waitMs);
    socket.on('message', () => finish(true));
    socket.on('error', () => finish(false));
    socket.bind(nextUdpClientPort, send);
    nextUdpClientPort += 1;
  });
}
