// Sets up and tears down a node whose pods run in an external CRI runtime, such as containerd or CRI-O.

import type { World } from '@kubelab/world';
import { RuntimeError } from '../cri.js';
import { removeWithMounts } from '../mounts.adapter.js';
import { type PodNetwork, removePodNetwork, setUpPodNetwork } from '../namespace/network/pod-network.js';
import { nodeResourceNames } from '../namespace/records.js';
import { readRecord, writeRecord } from '../process/files.js';
import type { RuntimeHandler } from './messages.js';
import { RemoteRuntime, type RemoteRuntimeOptions } from './runtime.js';
import { subPathsFolder } from './sub-path.adapter.js';

/** Stores the runtime's socket and the node's network, so that teardown works without the kubelet. */
const nodeFileName = 'remote.json';
interface NodeFile {
  readonly socket: string;
  readonly network: PodNetwork;
}

/**
 * Returns the path in `unix:///run/containerd/containerd.sock`, or undefined if the endpoint has another
 * form.
 */
export function parseSocketPath(endpoint: string): string | undefined {
  return /^(?:unix:\/\/)?(\/.+)$/.exec(endpoint)?.[1];
}

/**
 * Connects to the runtime and finds the pods of an earlier kubelet. The runtime's CNI plugins create
 * the pods' network; this adds the node's address, and routes to Services. Rejects with RuntimeError
 * if the runtime cannot run pods.
 */
export async function openRemoteNode(
  options: RemoteRuntimeOptions & { readonly podCidr: string; readonly serviceCidr: string },
): Promise<{
  readonly runtime: RemoteRuntime;
  readonly version: string;
  readonly handlers: readonly RuntimeHandler[];
}> {
  const { world, dataDirectory, socket, podCidr, serviceCidr } = options;
  const runtime = new RemoteRuntime(options);
  const version = await runtime.version();
  const { problem, handlers } = await runtime.status();
  if (problem !== undefined) throw new RuntimeError(`${socket}: the runtime is not ready: ${problem}`);
  const network = { name: nodeResourceNames(dataDirectory).bridge, podCidr, serviceCidr };
  // Both folders are private, because they can contain Secrets.
  for (const name of ['pods', subPathsFolder])
    await world.disk.makeDirectory(`${dataDirectory}/${name}`, { private: true });
  await writeRecord(world, `${dataDirectory}/${nodeFileName}`, { socket, network } satisfies NodeFile);
  await setUpPodNetwork(world, network);
  // Remove the pods that the runtime still has from an earlier cluster, whose data directory was deleted.
  for (const { id, directory } of await runtime.ListPodSandbox())
    if (!(await world.disk.exists(directory))) await runtime.RemovePodSandbox(id);
  // Listing fills the client's cache of container ids.
  await runtime.ListContainers();
  return { runtime, version, handlers };
}

/**
 * Stops the node's pods and removes its network. The stopped sandboxes stay in the runtime for the next
 * start. For use after the kubelet has stopped permanently. Does nothing for nodes of another runtime.
 * Idempotent. If the runtime does not respond, for example because it was removed, returns a message that
 * says so.
 */
export async function endRemoteNode(world: World, dataDirectory: string): Promise<string | undefined> {
  const nodeFile = await readRecord<NodeFile>(world, `${dataDirectory}/${nodeFileName}`);
  if (nodeFile === undefined) return undefined;
  // Unmount the volumes, so that deleting the data directory does not delete their files.
  await removeWithMounts(world, `${dataDirectory}/${subPathsFolder}`);
  const runtime = new RemoteRuntime({ world, dataDirectory, socket: nodeFile.socket, nodeIp: '' });
  try {
    const problem = await findConnectionProblem(runtime);
    if (problem !== undefined) {
      await removePodNetwork(world, nodeFile.network);
      return `${nodeFile.socket} is not responding, so its remaining pods were not stopped: ${problem}`;
    }
    const sandboxes = await runtime.ListPodSandbox();
    await Promise.all(sandboxes.map(({ id }) => runtime.StopPodSandbox(id)));
  } finally {
    runtime.close();
  }
  await removePodNetwork(world, nodeFile.network);
  await world.disk.remove(`${dataDirectory}/${nodeFileName}`);
  return undefined;
}

/** Stops one pod, even while its kubelet runs. Rejects with RuntimeError if the runtime does not respond. */
export async function stopRemotePod(
  world: World,
  { dataDirectory, uid }: { readonly dataDirectory: string; readonly uid: string },
): Promise<void> {
  const nodeFile = await readRecord<NodeFile>(world, `${dataDirectory}/${nodeFileName}`);
  if (nodeFile === undefined) return;
  const runtime = new RemoteRuntime({ world, dataDirectory, socket: nodeFile.socket, nodeIp: '' });
  try {
    for (const sandbox of await runtime.ListPodSandbox())
      if (sandbox.uid === uid) await runtime.StopPodSandbox(sandbox.id);
  } finally {
    runtime.close();
  }
}

async function findConnectionProblem(runtime: RemoteRuntime): Promise<string | undefined> {
  try {
    await runtime.version();
    return undefined;
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return error.message;
  }
}
