import type { Pod } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { styled, UsageError } from '@kubelab/terminal';
import { flagsOf, type Instance } from '@kubelab/topology';
import { requireByHandCluster } from '../../features/by-hand/data-directory.js';
import {
  addedInstances,
  controlPlaneKinds,
  firstNodeName,
  formatFlag,
  layoutOf,
  manifestFolder,
  manifestPath,
  requireInstance,
  shortPath,
} from '../../features/by-hand/layout.js';
import { observeMachine } from '../../features/by-hand/observe.js';
import { factsOf, findStaticPodProblem } from '../../features/by-hand/problems.js';
import { stopComponents } from '../../features/by-hand/stop.js';
import type { CommandHost } from '../../host/command-host.js';
import { waitUntilReady } from './start.js';

/**
 * The priority of the system-node-critical PriorityClass. The pod spec sets it explicitly, because a kubelet
 * cannot resolve the class without an apiserver.
 */
const systemNodeCritical = 2_000_001_000;

/** Returns the pod of a component, with the same flags, ports and folders as its process. */
export function buildStaticPod(cluster: ClusterOptions, instance: Instance): Pod {
  const { name, description } = instance;
  const layout = layoutOf(cluster);
  const dataFolder = description.container.hasDataVolume ? { data: layout.dataDirectory(instance) } : {};
  const folders = Object.entries({ pki: layout.pkiDirectory, ...dataFolder });
  // Escapes `$`, because the kubelet would expand `$(NAME)` in an argument.
  const args = flagsOf(layout, instance).map((flag) => formatFlag(flag).split('$').join('$$'));
  const volumeMounts = folders.map(([volume, mountPath]) => ({ name: volume, mountPath }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'kube-system',
      labels: { tier: 'control-plane', component: description.kind },
    },
    spec: {
      hostNetwork: true,
      priorityClassName: 'system-node-critical',
      priority: systemNodeCritical,
      containers: [{ name, image: `kubelab/${description.kind}`, args, volumeMounts }],
      volumes: folders.map(([volume, path]) => ({
        name: volume,
        hostPath: { path, type: 'DirectoryOrCreate' },
      })),
    },
  };
}

/**
 * Turns manually started components into static pods: stops their processes and writes pod manifests into the
 * kubelet's manifest directory.
 */
export async function convertToStaticPods(
  host: CommandHost,
  directory: string,
  componentNames: readonly string[] | 'all',
): Promise<void> {
  const { world, terminal } = host;
  const cluster = await requireByHandCluster(host, directory);
  if (cluster.runtime !== 'process')
    throw new UsageError(
      "static pods need the runtime process: run 'kubelab by-hand certificates --runtime process', and restart node-1",
    );
  const instances =
    componentNames === 'all'
      ? addedInstances(cluster).filter(({ description }) => controlPlaneKinds.includes(description.kind))
      : componentNames.map((name) => requireInstance(cluster, name));
  const facts = await observeMachine(host, cluster);
  const problem = findStaticPodProblem(
    facts,
    instances.map(({ name }) => factsOf(facts, name)),
  );
  if (problem !== undefined) throw new UsageError(problem);
  // Stops the processes first. A pod that found its ports in use would go into restart backoff.
  await stopComponents(world, directory, (name) => instances.some((instance) => instance.name === name));
  await world.disk.makeDirectory(manifestFolder(cluster));
  for (const instance of instances.filter(({ name }) => !factsOf(facts, name).isStaticPod)) {
    const path = manifestPath(cluster, instance.name);
    await world.disk.writeFileAtomic(path, readableYaml(buildStaticPod(cluster, instance)));
    terminal.print(`wrote ${shortPath(host.root, path)}`);
  }
  for (const instance of instances) {
    const role = await waitUntilReady(host, cluster, instance);
    terminal.print(
      `${instance.name} is ${styled(terminal, 'green', 'ready')} (${role}) in a pod of ${firstNodeName}`,
    );
  }
}
