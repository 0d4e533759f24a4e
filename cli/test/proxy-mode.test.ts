import {
  type ClusterOptions,
  components,
  defaultPort,
  readCluster,
  writeCluster,
} from '@kubelab/supervisor/cluster';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { requireCompatibleRuntime } from '../src/features/machine/preflight.js';

const world = createRealWorld({ host: 'proxy-mode-test' });
const cluster: ClusterOptions = {
  port: defaultPort,
  nodes: 1,
  hollowNodes: 0,
  dataDirectory: '/data',
  runtime: 'namespace',
  proxyMode: 'nftables',
};

t.test('kube-proxy gets the mode, and the next start remembers it', async (t) => {
  const dataDirectory = t.testdir();
  await writeCluster(world, { ...cluster, dataDirectory });
  const storedCluster = await readCluster(world, dataDirectory);
  const proxyArgsOf = (options: ClusterOptions | undefined) =>
    options &&
    components(options)
      .find(({ kind }) => kind === 'kube-proxy')
      ?.args.join(' ');
  t.match(proxyArgsOf(storedCluster), / --proxy-mode nftables /);
  const { proxyMode: _, ...withoutProxyMode } = cluster;
  t.notMatch(proxyArgsOf(withoutProxyMode), '--proxy-mode');
});

t.test('nftables is refused for pods with loopback addresses', async (t) => {
  const options: ClusterOptions = { ...cluster, runtime: 'process', dataDirectory: t.testdir() };
  await t.rejects(requireCompatibleRuntime(world, options), {
    message: /^--proxy-mode nftables needs --runtime namespace: /,
  });
});
