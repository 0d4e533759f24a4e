import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';

/**
 * A test program that network-lab.ts starts in a separate network namespace to act as a pod or machine. It
 * responds on port 8080 with `<its name> <client address>`, and sends the probes that the test requests over
 * IPC.
 */
export interface ProbeRequest {
  readonly address: string;
  readonly port: number;
  readonly protocol: 'TCP' | 'UDP';
  /** The timeout for the response. */
  readonly waitMs: number;
  /** The UDP source port. Default: any. */
  readonly localPort?: number;
}

export const serverPort = 8080;
const resendIntervalMs = 200;
const [hostName = ''] = process.argv.slice(2);

if (process.send !== undefined) {
  const tcpServer = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.write(`${hostName} ${socket.remoteAddress?.replace('::ffff:', '')}`);
    socket.pipe(socket);
  });
  const udpServer = createSocket('udp6');
  udpServer.on('message', (_data, { address, port }) =>
    udpServer.send(`${hostName} ${address.replace('::ffff:', '')}`, port, address),
  );
  process.on('message', async (request: ProbeRequest) => {
    process.send?.(await (request.protocol === 'TCP' ? probeTcp : probeUdp)(request));
  });
  process.on('disconnect', () => process.exit(0));
  tcpServer.listen(serverPort, () => udpServer.bind(serverPort, () => process.send?.('listening')));
}

/** Resolves with the first data received, an error code, or `no answer` on timeout. */
function probeTcp({ address: host, port, waitMs }: ProbeRequest): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const finish = (response: string) => {
      clearTimeout(timeoutTimer);
      socket.destroy();
      resolve(response);
    };
    const timeoutTimer = setTimeout(() => finish('no answer'), waitMs);
    socket.on('data', (data) => finish(String(data)));
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => finish(code));
  });
}

function probeUdp({ address, port, waitMs, localPort = 0 }: ProbeRequest): Promise<string> {
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
    const send = () => socket.send('ask', () => undefined);
    const finish = (response: string) => {
      clearTimeout(timeoutTimer);
      clearInterval(resendTimer);
      socket.close();
      resolve(response);
    };
    let resendTimer: NodeJS.Timeout | undefined;
    const timeoutTimer = setTimeout(() => finish('no answer'), waitMs);
    socket.on('message', (data) => finish(String(data)));
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => finish(code));
    socket.bind(localPort, () =>
      // Connect first, because only a connected UDP socket reports ECONNREFUSED.
      socket.connect(port, address, () => {
        resendTimer = setInterval(send, resendIntervalMs); // UDP has no retransmission of its own.
        send();
      }),
    );
  });
}
