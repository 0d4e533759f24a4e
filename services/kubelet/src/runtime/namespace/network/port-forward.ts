import { fileURLToPath } from 'node:url';
import type { World } from '@kubelab/world';
import { RuntimeError, type TcpStreams } from '../../cri.js';
import { connectTcp } from '../../process/tcp.adapter.js';
import { systemPath } from '../shell.js';

const relayPath = fileURLToPath(new URL('../../../../../assets/relay.cjs', import.meta.url));

/**
 * Connects to a pod's port for `kubectl port-forward`. Tries the pod IP first. For servers that listen only
 * on loopback, a relay process in the pod's network namespace copies the data.
 */
export async function connectToPodPort(
  world: World,
  options: { readonly nodePath: string; readonly ip: string; readonly pid: number; readonly port: number },
): Promise<TcpStreams> {
  const { nodePath, ip, pid, port } = options;
  try {
    return await connectTcp(ip, port);
  } catch (error) {
    if (!(error instanceof RuntimeError) || !error.message.includes('connection refused')) throw error;
  }
  const relay = await world.processes.spawnInteractive({
    command: 'nsenter',
    args: [`--net=/proc/${pid}/ns/net`, '--', nodePath, relayPath, String(port)],
    env: { PATH: systemPath },
    workingDirectory: '/',
  });
  // The first byte indicates whether the connection succeeded; the connection's data follows.
  const chunks = relay.stdout[Symbol.asyncIterator]();
  const firstChunk = await chunks.next();
  if (firstChunk.done === true || firstChunk.value[0] !== connectedByte) {
    relay.kill('SIGKILL');
    relay.release();
    throw new RuntimeError(`failed to connect to localhost:${port} inside the pod: connection refused`);
  }
  const initialData = firstChunk.value.subarray(1);
  const readData = async function* (): AsyncGenerator<Uint8Array> {
    if (initialData.length > 0) yield initialData;
    for (;;) {
      const nextChunk = await chunks.next();
      if (nextChunk.done === true) break;
      yield nextChunk.value;
    }
    // The relay exits with an error at once if the connection breaks. After a clean close, it keeps running
    // until the other direction closes, so wait only briefly.
    const relayExit = await Promise.race([relay.exited, world.timers.sleep(relayExitWaitMs)]);
    if (relayExit !== undefined && relayExit.exitCode !== 0)
      throw new RuntimeError(`connection to localhost:${port} inside the pod was interrupted`);
  };
  return {
    data: readData(),
    write: (bytes) => relay.write(bytes),
    end: () => relay.endInput(),
    close: () => {
      relay.kill('SIGKILL');
      relay.release();
    },
  };
}

const relayExitWaitMs = 100;
const connectedByte = '+'.charCodeAt(0);
