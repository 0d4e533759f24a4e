import { once } from 'node:events';
import { createServer } from 'node:net';
import { codeOf } from '@kubelab/world/helpers';

/**
 * Returns the port on which a ClusterIP's port 80 is served: 80, or 61080 if the current user may not bind
 * privileged ports (docs/tasks/networking.md).
 */
export async function detectClusterIpHttpPort(): Promise<number> {
  const server = createServer().listen(80, '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch (error) {
    if (codeOf(error) === 'EACCES') return 61_080;
    if (codeOf(error) !== 'EADDRINUSE') throw error;
  } finally {
    server.close();
  }
  return 80;
}
