import { nodeResourceNames } from '@kubelab/kubelet';
import { type ClusterOptions, defaultPort } from '@kubelab/supervisor/cluster';
import { createRealWorld, type World } from '@kubelab/world';
import t from 'tap';
import { requireUnusedPodRange } from '../src/features/machine/preflight.js';

const realWorld = createRealWorld({ host: 'pod-range-test' });
const cluster: ClusterOptions = {
  port: defaultPort,
  nodes: 2,
  hollowNodes: 0,
  dataDirectory: '/data',
  runtime: 'namespace',
};

/**
 * A World in which `ip addr` lists these interfaces, each with an address in the cluster's pod CIDR.
 * kubelab's bridges are named `kl-...`.
 */
function worldWithInterfaces(devices: readonly string[]): World {
  const lines = devices.map(
    (name, index) => `${index + 7}: ${name}    inet 10.64.${index + 1}.1/32 scope global ${name}`,
  );
  const stdout = new TextEncoder().encode(lines.join('\n'));
  const run: World['processes']['run'] = async () => ({
    exitCode: 0,
    signal: null,
    stdout,
    stderr: new Uint8Array(),
    timedOut: false,
  });
  return { ...realWorld, processes: { ...realWorld.processes, run } };
}

t.test('a cluster does not start if another kubelab cluster already uses its pod CIDR', async (t) => {
  const bridge = nodeResourceNames('/data/node-2').bridge;
  await requireUnusedPodRange(worldWithInterfaces([]), cluster);
  await requireUnusedPodRange(worldWithInterfaces([bridge, 'cni0']), cluster);
  await t.rejects(requireUnusedPodRange(worldWithInterfaces([bridge, 'kl-00000001']), cluster), {
    message:
      /^another cluster .* \(10\.64\.0\.0\/16\)\. To avoid this, choose another port, for example --port 7443$/,
  });
});
