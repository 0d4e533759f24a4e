import { closeSync, constants, existsSync, openSync, readSync, realpathSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename } from 'node:path';
import { closeCodes, MachineDownError } from '@kubelab/wire';
import type { Connection, ConnectionHandlers, Network } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';

/**
 * Returns a network on which a machine of docker compose fails like a process: its connections are cut, and
 * new ones are refused. Packets alone do not show that, because Docker often removes a killed machine's
 * interface before its components have closed their sockets.
 *
 * A machine that runs holds a FIFO open, which `directory` has under its name and under its address
 * (deploy/compose/machine.sh). A disconnected machine keeps it open, so it is only unresponsive.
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

/** Returns a stream that closes when the machine goes down. Throws MachineDownError if it does not run. */
function openLivenessPipe(path: string): Socket {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    // An empty FIFO gives EAGAIN while it has a writer, and otherwise the end of the file.
    readSync(fd, new Uint8Array(1));
    throw new MachineDownError(basename(realpathSync(path)));
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return new Socket({ fd, writable: false }).resume().unref();
    closeSync(fd);
    throw error;
  }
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
    const cut = () => {
      const reason = 'its machine is down';
      close(closeCodes.broken, reason);
      connection.close(closeCodes.goingAway, reason);
    };
    connection.start({
      message: (data) => void (isClosed || handlers.message(data)),
      drain: () => handlers.drain(),
      close,
    });
    if (livenessPipe.readableEnded) queueMicrotask(cut);
    else livenessPipe.once('end', cut);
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
