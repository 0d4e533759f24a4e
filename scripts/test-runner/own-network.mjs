// @ts-check
// As root, tests create interfaces, addresses and packet filters. So each test process gets its own network
// namespace, which has only the loopback interface.
import { spawnSync } from 'node:child_process';

// Containers need forwarding.
const setUpScript = 'ip link set lo up && echo 1 >/proc/sys/net/ipv4/ip_forward && exec "$@"';
const prefixArgs = ['--net', 'sh', '-c', setUpScript, 'sh'];

/**
 * Returns the options of `runTests` that give each process a namespace, if this user may create one. For
 * downloads, `onHostNetwork` in packages/world/test/host-network.ts returns to the namespace of this process.
 * @type {(env: NodeJS.ProcessEnv) => { env: NodeJS.ProcessEnv, commandPrefix?: string[] }}
 */
export function withOwnNetworks(env) {
  if (spawnSync('unshare', [...prefixArgs, 'true'], { stdio: 'ignore' }).status !== 0) return { env };
  return {
    env: { KUBELAB_HOST_NETWORK: `/proc/${process.pid}/ns/net`, ...env },
    commandPrefix: ['unshare', ...prefixArgs],
  };
}
