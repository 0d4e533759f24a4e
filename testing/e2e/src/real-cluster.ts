import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Node, nodeKind } from '@kubelab/api';
import { type RealControlPlane, startRealControlPlane } from './kubernetes.js';
import { writeOciLayout } from './machine-images.js';
import { kubeletFlags, missingNodePrerequisites, type RealNode, startRealNode } from './real-node.js';
import { mustRun, until } from './run.js';

const controlPlaneIp = '192.168.78.254';
const podRange = '10.244.0.0/16';
const busyboxPath = '/bin/busybox';

/** Lists the prerequisites of `startRealCluster` that this machine lacks. */
export function missingClusterPrerequisites(): string[] {
  return [...(process.getuid?.() === 0 ? [] : ['root']), ...missingNodePrerequisites()];
}

interface ClusterNode extends RealNode {
  readonly name: string;
  /** Starts the kubelet and kube-proxy. */
  boot(): void;
  /** Connects the node to the network, or drops all its traffic. */
  setConnected(isConnected: boolean): Promise<unknown>;
}

interface RealCluster {
  readonly kubeconfig: string;
  readonly controlPlane: RealControlPlane;
  readonly nodes: readonly ClusterNode[];
  stop(): Promise<void>;
}

const highQpsFlags = ['--kube-api-qps=1000', '--kube-api-burst=1000'];
/** Extra flags for each component: none, or flags that make the tests faster. */
const tunings = {
  default: { scheduler: [], controllerManager: [], kubelet: '' },
  fast: {
    scheduler: highQpsFlags,
    // Many namespace workers, because each test deletes its namespace, and some tests wait for the deletion.
    controllerManager: [...highQpsFlags, '--concurrent-namespace-syncs=50'],
    kubelet: '--sync-frequency 10s',
  },
};

/**
 * Starts an upstream Kubernetes cluster to compare kubelab with. `programFolder` contains the kubelet and
 * kube-proxy binaries. The caller must be in a new network namespace: this function changes the namespace's
 * routes, and the kubelets accept anonymous requests.
 */
export async function startRealCluster(
  programFolder: string,
  { nodeCount = 2, tuning = 'fast' }: { nodeCount?: number; tuning?: keyof typeof tunings } = {},
): Promise<RealCluster> {
  await runShell(
    'ip link set lo up',
    'sysctl -w net.ipv4.ip_forward=1',
    // The MAC address is fixed. Otherwise the bridge would use a port's address, which changes when that port
    // is removed.
    'ip link add lan address 02:00:00:00:78:fe up type bridge',
    `ip address add ${controlPlaneIp}/24 dev lan`,
  );
  const apiServerFlags = [
    '--bind-address=0.0.0.0',
    `--advertise-address=${controlPlaneIp}`,
    '--endpoint-reconciler-type=lease',
    '--allow-privileged',
    '--enable-aggregator-routing',
    '--kubelet-preferred-address-types=InternalIP',
  ];
  const controlPlane = await startRealControlPlane(apiServerFlags, [controlPlaneIp, '10.96.0.1']);
  const nodes: RealNode[] = [];
  const stop = async () => {
    await Promise.all(nodes.map((node) => node.remove()));
    await controlPlane.stop();
  };
  try {
    const { scheduler, controllerManager, kubelet } = tunings[tuning];
    await controlPlane.startControllers({
      scheduler: ['--leader-elect=false', ...scheduler],
      controllerManager: ['--leader-elect=false', ...controllerManager],
    });
    await writeImages(join(controlPlane.directory, 'images'));
    for (let index = 1; index <= nodeCount; index += 1)
      nodes.push(await startRealNode(`real-${index}`, [programFolder]));
    const joinedNodes = await Promise.all(
      nodes.map((node, index) => joinNode(node, index + 1, controlPlane, kubelet)),
    );
    return { kubeconfig: controlPlane.kubeconfig('admin'), controlPlane, nodes: joinedNodes, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function runShell(...lines: readonly string[]): Promise<string> {
  return mustRun('sh', ['-ec', lines.join('\n')]);
}

/** Builds substitutes for the busybox and node images from this machine's programs. */
async function writeImages(folder: string): Promise<void> {
  const applets = (await mustRun(busyboxPath, ['--list']))
    .trim()
    .split('\n')
    .filter((name) => name !== 'busybox');
  const links = Object.fromEntries(applets.map((applet) => [`bin/${applet}`, busyboxPath]));
  const files = { 'etc/passwd': 'root:x:0:0::/:/bin/sh\n', 'etc/group': 'root:x:0:\n', 'tmp/.keep': '' };
  const busyboxImage = { programs: [busyboxPath], links, files, config: { Env: ['PATH=/bin'], Cmd: ['sh'] } };
  writeOciLayout(folder, {
    ...Object.fromEntries(['1.36', '1.37'].map((tag) => [`docker.io/library/busybox:${tag}`, busyboxImage])),
    'docker.io/library/node:22-alpine': {
      ...busyboxImage,
      programs: [busyboxPath, process.execPath],
      links: { ...links, 'bin/node': process.execPath },
      config: { Env: busyboxImage.config.Env, Entrypoint: ['node'] },
    },
  });
}

/** Attaches the node to the bridge, registers and boots it, and waits until it is schedulable. */
async function joinNode(
  node: RealNode,
  index: number,
  controlPlane: RealControlPlane,
  extraKubeletFlags: string,
): Promise<ClusterNode> {
  const [name, ip, podCIDR] = [`real-${index}`, `192.168.78.${index}`, `10.244.${index}.0/24`];
  await runShell(
    `ip link add ${name} type veth peer name eth0 netns ${node.pid}`,
    `ip link set ${name} master lan up`,
    `ip route add ${podCIDR} via ${ip}`,
  );
  await node.shell(
    `ip address add ${ip}/24 dev eth0; ip link set eth0 up; ip route add default via ${controlPlaneIp}`,
  );
  await node.shell(`tar -cC ${controlPlane.directory}/images . | ctr -n k8s.io images import -`);
  const kubeconfig = join(controlPlane.directory, `${name}.conf`);
  writeFileSync(
    kubeconfig,
    readFileSync(controlPlane.kubeconfig('admin'), 'utf8').replace('127.0.0.1', controlPlaneIp),
  );
  const nodeClient = controlPlane.client.for<Node>(nodeKind);
  await nodeClient.create({ apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { podCIDR } });
  const boot = () => {
    node.startDaemon(
      'kubelet',
      `exec kubelet --kubeconfig ${kubeconfig} --node-ip ${ip} --resolv-conf= --cluster-domain cluster.local ${extraKubeletFlags} ${kubeletFlags}`,
    );
    // kube-proxy must not change the conntrack limit, which is global to the machine.
    node.startDaemon(
      'kube-proxy',
      `exec kube-proxy --kubeconfig ${kubeconfig} --bind-address ${ip} --cluster-cidr ${podRange} --conntrack-max-per-core 0`,
    );
  };
  boot();
  const isSchedulable = async () => {
    const { spec, status } = await nodeClient.get(undefined, name);
    if (
      spec?.taints === undefined &&
      status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True')
    )
      return true;
    throw new Error(await node.logs());
  };
  await until(`${name} is ready`, isSchedulable, { timeoutMs: 180_000, everyMs: 1_000 });
  const setConnected = (isConnected: boolean) =>
    runShell(`ip link set ${name} ${isConnected ? 'master lan arp on' : 'nomaster arp off'}`);
  return { ...node, name, boot, setConnected };
}
