import { mkdtemp } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createInProcessNetwork, createRealWorld, NetworkError } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { type ApiserverOverrides, checkStartOptions, runCluster } from './cluster.js';
import { createClusterTimers } from './cluster-timers.js';
import type { Cluster } from './contract.js';
import { NamedOptionError, PortInUseError, withoutErrorCode } from './errors.js';
import type { StartOptions } from './options.js';
import type { ClaimSubnet } from './subnets.js';

const defaultImageDirectory = fileURLToPath(new URL('../../../images', import.meta.url));
/** The folder with the dashboard's built static files. */
const siteDirectory = fileURLToPath(new URL('../../../services/dashboard/dist/site', import.meta.url));

/**
 * Implements startCluster() on Node.js, with optional internal overrides for the apiserver. This function is
 * separate from startCluster(), because the public type declarations must not import other packages.
 */
export async function startClusterWithOverrides(
  options: StartOptions,
  apiserverOverrides?: ApiserverOverrides,
): Promise<Cluster> {
  const checkedOptions = checkStartOptions(options);
  if (checkedOptions.nodes > 0 && process.platform === 'win32')
    throw new NamedOptionError(
      'nodes',
      (name) =>
        `${name} must be 0 on Windows, where pods cannot run; for tests with pods, use WSL 2 or simulated nodes`,
    );
  const realWorld = createRealWorld({ host: checkedOptions.name });
  const parentDirectory = resolve(checkedOptions.directory ?? tmpdir());
  const directory = await mkdtemp(join(parentDirectory, `${checkedOptions.name}-`)).catch(
    (error: unknown) => {
      const reason = `${parentDirectory}: ${withoutErrorCode(messageOf(error))}`;
      throw new NamedOptionError('directory', (name) => `${name} must be a writable directory: ${reason}`);
    },
  );
  const { timers, cancelAll } = createClusterTimers(realWorld.timers);
  const pendingCluster = runCluster(
    {
      world: {
        ...realWorld,
        timers,
        kubernetesVersion: checkedOptions.kubernetesVersion,
        network: createInProcessNetwork(timers),
      },
      onReleased: cancelAll,
      directory,
      imageDirectory: resolve(checkedOptions.imageDirectory ?? defaultImageDirectory),
      writeLog: (line) => void process.stderr.write(line),
      claimSubnet,
      siteDirectory,
      processInfo: () => ({ pid: process.pid, memoryBytes: process.memoryUsage.rss() }),
      apiserverOverrides,
    },
    checkedOptions,
  );
  return pendingCluster.catch((error: unknown) => {
    if (error instanceof NetworkError && error.code === 'addressInUse')
      throw new PortInUseError(checkedOptions.port, { cause: error });
    throw error;
  });
}

/**
 * Locks a subnet by listening on one of its addresses. The operating system releases the lock even if the
 * process crashes.
 */
const claimSubnet: ClaimSubnet = (address) =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    const release = () => void server.close();
    server.once('listening', () => resolve(release));
    server.once('error', (error: NodeJS.ErrnoException) => {
      // EADDRINUSE means that another cluster holds the subnet. After any other error, the subnet is used
      // without a lock. For example, macOS can listen only on 127.0.0.1.
      resolve(error.code === 'EADDRINUSE' ? undefined : () => undefined);
    });
    server.listen({ ...address, exclusive: true }).unref();
  });
