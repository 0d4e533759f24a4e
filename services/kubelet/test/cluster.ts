// Test fixture: runs the kubelet's pod sync loop with a real container runtime against PodApi, an in-memory
// fake of the apiserver.

import { tmpdir } from 'node:os';
import { type Pod, podKind } from '@kubelab/api';
import { Client, EventRecorder } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type World } from '@kubelab/world';
import { Backoff } from '../src/pod/containers/backoff.js';
import { buildPodDns } from '../src/pod/sources/dns.js';
import { PodSyncLoop } from '../src/pod/sync-loop.js';
import { removeMemoryVolumes } from '../src/pod/volumes/empty-dir.adapter.js';
import type { ContainerRuntime } from '../src/runtime/cri.js';
import { stopLogWriter } from '../src/runtime/log-writer.js';
import { ProcessRuntime } from '../src/runtime/process/runtime.js';
import { readResolvConf } from '../src/runtime/resolv-conf.js';
import { KubeletMetrics } from '../src/stats/kubelet-metrics.js';
import { LogCatalogue } from '../src/streaming/log-catalogue.js';
import { PodApi } from './pod-api.js';

export { PodApi };

export const world = createRealWorld({ host: 'kubelet-test' });
export const { log } = silentTelemetry(world, 'kubelet', 'test');

export interface TestKubelet<R extends ContainerRuntime = ContainerRuntime> {
  readonly api: PodApi;
  readonly runtime: R;
  readonly loop: PodSyncLoop;
  readonly metrics: KubeletMetrics;
  readonly logs: LogCatalogue;
  stop(): Promise<void>;
  /** Stops the kubelet, kills all its processes and removes the directory. */
  destroy(): Promise<void>;
}

/**
 * Returns a new temporary path. t.testdir() is unsuitable, because tap would remove the directory before the
 * processes in it have exited.
 */
export const freshDirectory = () => `${tmpdir()}/kubelab-kubelet-${world.random.id(8)}`;

export function openProcessRuntime(directory: string): Promise<ProcessRuntime> {
  return ProcessRuntime.open({
    world,
    log,
    dataDirectory: `${directory}/node`,
    imageDirectory: `${directory}/images`,
    podCidr: '127.64.77.0/24',
    nodeIp: '127.0.0.1',
    network: 'loopback',
    path: '/usr/local/bin:/usr/bin:/bin',
    nodePath: process.execPath,
    preloadPath: '/nonexistent/preload.cjs',
  });
}

/**
 * Starts the part of a kubelet that runs pods. The data directory may contain the state of an earlier
 * kubelet.
 */
export function startKubelet(directory: string, api: PodApi): Promise<TestKubelet<ProcessRuntime>> {
  return startKubeletWithRuntime(openProcessRuntime, directory, api);
}

export async function startKubeletWithRuntime<R extends ContainerRuntime>(
  openRuntime: (directory: string) => Promise<R>,
  directory: string,
  api: PodApi,
  restartBackoffMs = 10_000,
): Promise<TestKubelet<R>> {
  await writeImageCatalogue(world, `${directory}/images`);
  const runtime = await openRuntime(directory);
  const client = new Client(api);
  const events = new EventRecorder({ world, log, client, component: 'kubelet', host: 'node-1' });
  const commonOptions = { world, log, client, runtime, events };
  const backoff = new Backoff(restartBackoffMs);
  const metrics = new KubeletMetrics();
  const nodeOptions = { nodeName: 'node-1', dataDirectory: `${directory}/node` };
  const logs = new LogCatalogue({ ...commonOptions, ...nodeOptions, podOf: (key) => loop.pod(key) });
  const loop: PodSyncLoop = new PodSyncLoop({
    ...commonOptions,
    runtime: logs.runtime,
    backoff,
    nodeName: 'node-1',
    nodeIp: '127.0.0.1',
    allocatable: { cpu: '2' },
    manifestDirectory: `${directory}/manifests`,
    nodeMounts: {
      extraMounts: [{ hostPath: `${directory}/shared`, containerPath: '/mnt/shared', readOnly: true }],
      kubeletFolders: [directory],
    },
    metrics,
    dnsOf: async (pod) =>
      buildPodDns(
        pod,
        { servers: [], domain: 'cluster.local' },
        await readResolvConf(world, '/etc/resolv.conf'),
      ),
  });
  loop.start();
  const stop = async () => {
    await loop.stop();
    await logs.close();
    events.stop();
  };
  const destroy = async () => {
    await stop();
    for (const { id, uid } of await runtime.ListPodSandbox()) {
      await runtime.RemovePodSandbox(id);
      await removeMemoryVolumes(world, uid);
    }
    await stopLogWriter(world, `${directory}/node`);
    await world.disk.remove(directory);
  };
  return { api, runtime, loop, metrics, logs, stop, destroy };
}

export async function writeImageCatalogue(targetWorld: World, directory: string): Promise<void> {
  await targetWorld.disk.makeDirectory(`${directory}/busybox`);
  const image = { entrypoint: ['sh'], env: {}, workingDir: '' };
  await targetWorld.disk.writeFileAtomic(`${directory}/busybox/image.json`, JSON.stringify(image));
}

/** Returns the pod `default/NAME` with one container that runs a shell script. */
export function shellPod(
  name: string,
  script: string,
  specOverrides: object = {},
  containerOverrides: object = {},
): Pod {
  const metadata = { name, namespace: 'default', uid: `uid-${name}` };
  const mainContainer = {
    name: 'main',
    image: 'busybox',
    command: ['sh', '-c', script],
    ...containerOverrides,
  };
  return {
    apiVersion: 'v1',
    kind: podKind.kind,
    metadata,
    spec: {
      nodeName: 'node-1',
      containers: [mainContainer],
      terminationGracePeriodSeconds: 3,
      ...specOverrides,
    },
  };
}

/** Polls `check` for about 8 s, and returns its first result that is neither undefined nor false. */
export async function eventually<T>(description: string, check: () => T | undefined | false): Promise<T> {
  for (let attempt = 0; attempt < 320; attempt += 1) {
    const result = check();
    if (result !== undefined && result !== false) return result;
    await world.timers.sleep(25);
  }
  throw new Error(`never: ${description}`);
}

export const mainContainerStatus = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
