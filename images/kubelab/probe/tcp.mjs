// Requests over plain TCP.
import { openSocket } from './connection.mjs';
import { responseMatcher } from './response-matcher.mjs';

/**
 * A handshake proves little: kube-proxy, or the kernel of a frozen pod, completes it too. With nothing to
 * send or to expect, the probe therefore closes its side, and waits until the server sends data or closes as
 * well. A client with `keepAlive` must always be called with the same target.
 * @param {Partial<import('./contract.mjs').EntryPoint>} entryPoint
 * @returns {import('./contract.mjs').Check}
 */
export function tcpClient({ keepAlive, send, response }) {
  const idleSockets = new Set();
  const isBare = send === undefined && response === undefined;

  function takeSocket(target) {
    const [idle] = idleSockets;
    if (idleSockets.delete(idle)) return idle;
    const socket = openSocket(target);
    const discard = () => idleSockets.delete(socket);
    return socket.setEncoding('utf8').on('error', discard).on('end', discard);
  }

  return (target, signal) =>
    new Promise((resolve, reject) => {
      const socket = takeSocket(target);
      const matches = responseMatcher(response);
      const onData = (chunk) => matches(chunk) && finish();
      const onEnd = () => finish(isBare ? undefined : new Error('closed without the expected response'));
      const onAbort = () => finish(signal.reason);
      function finish(error) {
        socket.off('data', onData).off('end', onEnd).off('error', finish);
        signal.removeEventListener('abort', onAbort);
        if (keepAlive && error === undefined) idleSockets.add(socket);
        else socket.destroy();
        if (error === undefined) resolve();
        else reject(error);
      }
      socket.on('data', onData).on('end', onEnd).on('error', finish);
      signal.addEventListener('abort', onAbort);
      if (send !== undefined) socket.write(send);
      if (isBare) socket.end();
    });
}
