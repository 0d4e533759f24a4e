import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { serveOciLayout, writeOciLayout } from '../src/machine-images.js';
import { nginxImage } from '../systems/images.js';
import type { ComposeCluster } from './compose-cluster.js';

/**
 * Points a running cluster at a local mock of Docker Hub, which serves an `nginx` image built from the host's
 * binaries. The mock listens on the host's address in the cluster network. Returns a function that stops the
 * mock.
 */
export async function mockDockerHub({
  subnetPrefix,
  dataFolder,
}: ComposeCluster): Promise<() => Promise<void>> {
  const layoutFolder = mkdtempSync(join(tmpdir(), 'kubelab-layout-'));
  writeOciLayout(layoutFolder, { 'library/nginx': nginxImage });
  const registry = await serveOciLayout(layoutFolder);
  rmSync(layoutFolder, { recursive: true });
  const sockets = new Set<Socket>();
  const tcpProxy = createServer((client) => {
    sockets.add(client);
    // Connection errors are ignored here, because the kubelet reports them as a failed image pull.
    pipeline(client, connect(Number(registry.host.split(':')[1]), '127.0.0.1'), client, () => undefined);
  });
  await new Promise<void>((resolve) => tcpProxy.listen(0, `${subnetPrefix}.1`, resolve));
  const address = tcpProxy.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  mkdirSync(join(dataFolder, 'certs.d/docker.io'), { recursive: true });
  writeFileSync(
    join(dataFolder, 'certs.d/docker.io/hosts.toml'),
    `server = "http://${subnetPrefix}.1:${port}"\n`,
  );
  return async () => {
    tcpProxy.close();
    for (const socket of sockets) socket.destroy();
    await registry.close();
  };
}
