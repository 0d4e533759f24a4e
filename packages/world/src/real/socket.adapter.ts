import type { Server, Socket } from 'node:net';

/**
 * Resets a connection. The system refuses a reset while a shutdown is in progress, and Node.js would then
 * leak the socket. In that case all data has been written, so the socket is closed normally.
 */
export function resetSocket(socket: Socket | undefined): void {
  const isShuttingDown =
    socket?.writableEnded === true && !socket.writableFinished && socket.writableLength === 0;
  if (isShuttingDown) socket.destroy();
  else socket?.resetAndDestroy();
}

/**
 * Keeps a server running when it cannot accept a connection, for example because the process has too many
 * open files (EMFILE). Node.js reports that as an error of the server, which would crash the process.
 */
export function ignoreAcceptErrors(server: Pick<Server, 'on'>): void {
  server.on('error', () => undefined);
}
