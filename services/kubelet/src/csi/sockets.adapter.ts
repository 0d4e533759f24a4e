import { readdir, stat } from 'node:fs/promises';
import { nodeCalls } from '@kubelab/wire/csi';
import { createGrpcClient, GrpcChannel } from '@kubelab/wire/grpc';
import { ignoreErrorCodes } from '@kubelab/world';
import type { PluginSockets } from './drivers.js';

/** Lists the Unix sockets of CSI plugins in the `plugins_registry` folder, and connects to them with gRPC. */
export function pluginSockets(registryPath: string): PluginSockets {
  return {
    list: async () => {
      const sockets = new Map<string, string>();
      for (const name of (await readdir(registryPath).catch(ignoreErrorCodes('ENOENT'))) ?? []) {
        const path = `${registryPath}/${name}`;
        const stats = name.startsWith('.') ? undefined : await stat(path).catch(ignoreErrorCodes('ENOENT'));
        // The inode and mtime change when a restarted plugin recreates its socket.
        if (stats?.isSocket()) sockets.set(path, `${stats.ino} ${stats.mtimeMs}`);
      }
      return sockets;
    },
    connect: (path, timeoutMs) => {
      const channel = new GrpcChannel(path);
      return {
        client: createGrpcClient(nodeCalls, channel.createTransport(timeoutMs)),
        close: () => channel.close(),
      };
    },
  };
}
