import { closeSync, constants, existsSync, openSync, readSync, realpathSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename } from 'node:path';
import { closeCodes, MachineDownError } from '@kubelab/wire';
import type { Connection, ConnectionHandlers, Network } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';

/**
 * Wraps a network to detect when a machine (a container that stands for a host under Docker Compose) goes
 * down. Connections to that machine then close, and new connections are refused. TCP alone does not detect
 * the failure, because Docker often removes a killed machine's interface before its components have closed
 * their sockets.
 *
 * Each running machine holds a FIFO open. The FIFO is in `directory`, under both the machine's name and its
 * IP address (deploy/compose/machine.sh). A disconnected machine keeps its FIFO open, so it appears
 * unresponsive rather than down.
 */
export function withMachineWatch(network: Network, directory: string): Network {
  return {
    listen: (options) => network.listen(options),
    connect: async (options) => {
      const { host } = options.address;
      const path = `${directory}/${host}`;
      if (!/^(machine-\d+|\d[\d.]+)$/.test(host) || !existsSync(path)) return network.connect(options);
      const livenessPipe = openLivenessPipe(path);
      try {
        return closeOnMachineExit(livenessPipe, await network.connect(options));
      } catch (error) {
        livenessPipe.destroy();
        throw error;
      }
    },
  };
}

/**
 * Returns a stream that closes when the machine goes down. Throws MachineDownError if the machine is already
 * down.
 */
function openLivenessPipe(path: string): Socket {
  const fd = openHeldPipe(path);
  if (fd === undefined) throw new MachineDownError(basename(realpathSync(path)));
  return new Socket({ fd, writable: false }).resume().unref();
}

/** Opens a FIFO for reading. Returns undefined if no process holds it open for writing. */
export function openHeldPipe(path: string): number | undefined {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    // An empty FIFO gives EAGAIN while it has a writer, and otherwise the end of the file.
    readSync(fd, new Uint8Array(1));
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return fd;
    closeSync(fd);
    throw error;
  }
  closeSync(fd);
  return undefined;
}

function closeOnMachineExit(livenessPipe: Socket, connection: Connection): Connection {
  const start = (handlers: ConnectionHandlers) => {
    let isClosed = false;
    const close = (code: number, reason: string) => {
      if (isClosed) return;
      isClosed = true;
      livenessPipe.destroy();
      handlers.close(code, reason);
    };
    const closeAsBroken = () => {
      const reason = 'its machine is down';
      close(closeCodes.broken, reason);
      connection.close(closeCodes.goingAway, reason);
    };
    connection.start({
      message: (data) => void (isClosed || handlers.message(data)),
      drain: () => handlers.drain(),
      close,
    });
    if (livenessPipe.readableEnded) queueMicrotask(closeAsBroken);
    else livenessPipe.once('end', closeAsBroken);
  };
  return {
    peer: connection.peer,
    remote: connection.remote,
    get bufferedBytes() {
      return connection.bufferedBytes;
    },
    start,
    send: (parts, options) => connection.send(parts, options),
    close: (code, reason) => {
      livenessPipe.destroy();
      connection.close(code, reason);
    },
  };
}
