// Creates TcpStreams. Uses the faster internal Node.js handles if they are available, and `net.Socket`
// otherwise.

import { isIP, type Server, type Socket } from 'node:net';
import { propertiesOf } from '@kubelab/world/helpers';
import { HandleStream } from './handle-stream.adapter.js';
import { nodeTcp } from './node-tcp.adapter.js';
import { SocketStream } from './socket-stream.adapter.js';
import type { ConnectStream, TcpStream } from './tcp-stream.js';

/**
 * Calls `accept` for each connection of a listening server, which must have been created with `allowHalfOpen`
 * and `pauseOnConnect`.
 */
export function acceptStreams(server: Server, accept: (client: TcpStream) => void): void {
  const bindings = nodeTcp;
  const serverHandle = propertiesOf(server)._handle;
  if (
    bindings !== undefined &&
    typeof serverHandle === 'object' &&
    serverHandle !== null &&
    'onconnection' in serverHandle
  ) {
    serverHandle.onconnection = (status: number, handle: unknown) => {
      // Ignore a failed accept, for example for lack of file descriptors. It affects only that client.
      if (status === 0 && handle instanceof bindings.Tcp) accept(new HandleStream(bindings, handle));
    };
    return;
  }
  server.on('connection', (socket: Socket) => accept(new SocketStream(socket)));
}

export const connectStream: ConnectStream = (to, onConnectResult) =>
  nodeTcp !== undefined && isIP(to.host) !== 0
    ? HandleStream.connect(nodeTcp, to, onConnectResult)
    : SocketStream.connect(to, onConnectResult);
