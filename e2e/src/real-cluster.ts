import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Node, nodeKind } from '@kubelab/api';
import { type RealControlPlane, startRealControlPlane } from './kubernetes.js';
import { writeLayout } from './machine-images.js';
import { kubeletFlags, missingForRealNode, type RealNode, startRealNode } from './real-node.js';
import { mustRun, until } from './run.js';

const planeIp = '192.168.78.254';
const podRange = '10.244.0.0/16';
const busybox = '/bin/busybox';

export function missingForRealCluster(): string[] {
  return [...(process.getuid?.() === 0 ? [] : ['root']), ...missingForRealNode()];
}

/**
 * Starts Kubernetes' control plane and two nodes. `programs` is the folder of kubelet and kube-proxy. The
 * caller must be in a new network namespace: this changes its routes, and the kubelets accept anonymous
 * requests.
 */
export async function startRealCluster(
  programs: string,
): Promise<{ kubeconfig: string; stop(): Promise<void> }> {
  await shell(
    'ip link set lo up',
    'sysctl -w net.ipv4.ip_forward=1',
    'ip link add lan up type bridge',
    `ip address add ${planeIp}/24 dev lan`,
  );
  const flags = [
    '--bind-address=0.0.0.0',
    `--advertise-address=${planeIp}`,
    '--endpoint-reconciler-type=lease',
    '--allow-privileged',
    '--enable-aggregator-routing',
    '--kubelet-preferred-address-types=InternalIP',
  ];
  const plane = await startRealControlPlane(flags, [planeIp, '10.96.0.1']);
  const nodes: RealNode[] = [];
  const stop = async () => {
    await Promise.all(nodes.map((node) => node.remove()));
    await plane.stop();
  };
  try {
    const common = ['--leader-elect=false', '--kube-api-qps=1000', '--kube-api-burst=1000'];
    // Many namespace workers, because each check deletes its namespace, and some wait for that.
    await plane.startControllers({
      scheduler: common,
      controllerManager: [...common, '--concurrent-namespace-syncs=50'],
    });
    await writeImages(join(plane.directory, 'images'));
    for (const index of [1, 2]) nodes.push(await startRealNode(`real-${index}`, [programs]));
    await Promise.all(nodes.map((node, at) => connect(node, at + 1, plane)));
  } catch (error) {
    await stop();
    throw error;
  }
  return { kubeconfig: plane.kubeconfig('admin'), stop };
}

function shell(...lines: readonly string[]): Promise<string> {
  return mustRun('sh', ['-ec', lines.join('\n')]);
}

/** This machine's busybox and Node.js stand in for the images of those names. */
async function writeImages(folder: string): Promise<void> {
  const applets = (await mustRun(busybox, ['--list']))
    .trim()
    .split('\n')
    .filter((name) => name !== 'busybox');
  const links = Object.fromEntries(applets.map((applet) => [`bin/${applet}`, busybox]));
  const files = { 'etc/passwd': 'root:x:0:0::/:/bin/sh\n', 'etc/group': 'root:x:0:\n', 'tmp/.keep': '' };
  const base = { programs: [busybox], links, files, config: { Env: ['PATH=/bin'], Cmd: ['sh'] } };
  writeLayout(folder, {
    ...Object.fromEntries(['1.36', '1.37'].map((tag) => [`docker.io/library/busybox:${tag}`, base])),
    'docker.io/library/node:22-alpine': {
      ...base,
      programs: [busybox, process.execPath],
      links: { ...links, 'bin/node': process.execPath },
      config: { Env: base.config.Env, Entrypoint: ['node'] },
    },
  });
}

/** Resolves when the node takes pods. */
async function connect(node: RealNode, index: number, plane: RealControlPlane): Promise<void> {
  const [name, ip, podCIDR] = [`real-${index}`, `192.168.78.${index}`, `10.244.${index}.0/24`];
  await shell(
    `ip link add ${name} type veth peer name eth0 netns ${node.pid}`,
    `ip link set ${name} master lan up`,
    `ip route add ${podCIDR} via ${ip}`,
  );
  await node.shell(
    `ip address add ${ip}/24 dev eth0; ip link set eth0 up; ip route add default via ${planeIp}`,
  );
  await node.shell(`tar -cC ${plane.directory}/images . | ctr -n k8s.io images import -`);
  const kubeconfig = join(plane.directory, `${name}.conf`);
  writeFileSync(kubeconfig, readFileSync(plane.kubeconfig('admin'), 'utf8').replace('127.0.0.1', planeIp));
  const objects = plane.client.for<Node>(nodeKind);
  await objects.create({ apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { podCIDR } });
  node.daemon(
    'kubelet',
    `exec kubelet --kubeconfig ${kubeconfig} --node-ip ${ip} --resolv-conf= --cluster-domain cluster.local --sync-frequency 10s ${kubeletFlags}`,
  );
  const takesPods = async () => {
    const { spec, status } = await objects.get(undefined, name);
    if (
      spec?.taints === undefined &&
      status?.conditions?.some((is) => is.type === 'Ready' && is.status === 'True')
    )
      return true;
    throw new Error(await node.logs());
  };
  await until(`${name} is ready`, takesPods, { timeoutMs: 180_000, everyMs: 1_000 });
  // kube-proxy must not change the conntrack limit, which is global to the machine.
  node.daemon(
    'kube-proxy',
    `exec kube-proxy --kubeconfig ${kubeconfig} --cluster-cidr ${podRange} --conntrack-max-per-core 0`,
  );
}
