// Locks that keep parallel test files from using the same port or subnet. A lock is a listening socket.

import { createServer, type Server } from 'node:net';
import { subnetOf } from '@kubelab/supervisor/cluster';
import { subnetClaimAddress } from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { until } from './run.js';

/** How long a test file waits for a port or subnet that another test file is using. */
const waitTimeoutMs = 300_000;

function listenWhenFree(description: string, address: Address): Promise<Server> {
  const listen = () =>
    new Promise<Server>((resolve, reject) => {
      const server = createServer((socket) => socket.destroy()).unref();
      server.once('error', reject).listen(address, () => resolve(server));
    });
  return until(`${description} is free`, listen, { timeoutMs: waitTimeoutMs });
}

/**
 * Waits until the pod subnet that derives from `port` is free. Another test's embedded cluster may be using
 * that subnet.
 */
export async function untilSubnetIsFree(port: number): Promise<void> {
  const server = await listenWhenFree(`the subnet of port ${port}`, subnetClaimAddress(subnetOf(port)));
  await new Promise((resolve) => server.close(resolve));
}

/**
 * Waits until no other test file uses the NodePort of examples/echo.yaml. Then reserves it until this process
 * exits, by listening on another port that serves as the lock.
 */
export async function reserveEchoPort(): Promise<void> {
  await listenWhenFree('the NodePort of the example', { host: '127.0.0.1', port: 29_997 });
}
