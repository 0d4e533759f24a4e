import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, type Node, nodeKind, type Pod, podKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { loadKnownCluster } from '@kubelab/supervisor/cluster';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import type { BenchImage } from './bench-image.js';
import { type Metrics, measureSeconds, runCommand, runKubelab } from './commands.js';

export const singleReplicaControlPlane = { members: 1, apiservers: 1, schedulers: 1, controllerManagers: 1 };
const pollMs = 50;
const podStartTimeoutMs = 600_000;
/** Preloaded into `kubelab image load`, so that it prints its peak memory when it exits. */
const printProcStatusScript = `import { readFileSync } from 'node:fs';
process.on('exit', () => console.log(readFileSync('/proc/self/status', 'utf8')));`;
const printProcStatusFlag = `--import=data:text/javascript,${encodeURIComponent(printProcStatusScript)}`;

const parsePeakMiB = (status: string): number => Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1]) / 1024;

/**
 * For each image source (archive or registry), measures the time from an empty image store to a running pod.
 * Rejects unless the node stays Ready.
 */
export async function measureFirstUse(checkout: string, image: BenchImage): Promise<Metrics> {
  const dataDirectory = join(image.folder, 'data');
  const configPath = join(image.folder, 'config.json');
  await writeFile(
    configPath,
    JSON.stringify({ ...singleReplicaControlPlane, nodes: 1, runtime: 'namespace', port: 26_443 }),
  );
  const runCli = (...args: string[]) => runKubelab(checkout, ['--data', dataDirectory, ...args]);
  try {
    await runCli('up', '--detach', '--config', configPath, '--until-exit-of', String(process.pid));
    const world = createRealWorld({ host: 'bench' });
    const knownCluster = await loadKnownCluster(world, dataDirectory);
    if (knownCluster === undefined) throw new Error(`expected a cluster in ${dataDirectory}`);
    const context = { world, telemetry: silentTelemetry(world, 'bench', 'bench'), links: createLinks() };
    return await withApiClient(context, knownCluster, (api) =>
      measureSources(api, image, { checkout, data: dataDirectory }),
    );
  } finally {
    await runCli('down', '--wipe');
  }
}

async function measureSources(
  api: Client,
  image: BenchImage,
  { checkout, data: dataDirectory }: Record<'checkout' | 'data', string>,
): Promise<Metrics> {
  // Runs an unmeasured pod first, because a node's first container also has to start the log writer process.
  await runPod(api, { name: 'warm-up', image: 'kubelab/echo' });
  const readySince = await readNodeReadySince(api);
  const metrics: Metrics = new Map([
    ['peak of the kubelet before, MiB', await readKubeletPeakMiB(dataDirectory)],
  ]);
  for (const source of image.sources) {
    const seconds = await measureSeconds(async () => {
      if (source === 'archive') {
        const output = await runKubelab(checkout, ['--data', dataDirectory, 'image', 'load', image.archive], {
          NODE_OPTIONS: printProcStatusFlag,
        });
        metrics.set('peak of image load, MiB', parsePeakMiB(output));
      }
      await runPod(api, { name: source, image: image.references[source] });
    });
    metrics.set(`${source} to running container, s`, seconds);
    // Moves the image store away, so that the next source starts with an empty store.
    await rename(join(dataDirectory, 'images'), join(dataDirectory, `images-${source}`));
  }
  if ((await readNodeReadySince(api)) !== readySince) throw new Error('the node did not stay Ready');
  return metrics.set('peak of the kubelet after, MiB', await readKubeletPeakMiB(dataDirectory));
}

async function runPod(api: Client, container: Record<'name' | 'image', string>): Promise<void> {
  const pods = api.for<Pod>(podKind);
  const metadata = { namespace: 'default', name: container.name };
  let pod = await pods.create({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [container] } });
  const deadlineAtMs = performance.now() + podStartTimeoutMs;
  while (pod.status?.containerStatuses?.[0]?.state?.running === undefined) {
    const status = JSON.stringify(pod.status);
    if (/Err|BackOff/.test(status) || performance.now() > deadlineAtMs)
      throw new Error(`the pod did not start: ${status}`);
    await sleep(pollMs);
    pod = await pods.get(metadata.namespace, metadata.name).catch((error) => {
      // On an overloaded machine the apiserver connection can drop. The next poll retries.
      if (error instanceof ApiError && error.code === 503) return pod;
      throw error;
    });
  }
}

async function readNodeReadySince(api: Client): Promise<string> {
  const { status } = await api.for<Node>(nodeKind).get(undefined, 'node-1');
  const readyCondition = status?.conditions?.find(({ type }) => type === 'Ready');
  if (readyCondition?.status !== 'True' || !readyCondition.lastTransitionTime)
    throw new Error('the node is not Ready');
  return readyCondition.lastTransitionTime;
}

async function readKubeletPeakMiB(dataDirectory: string): Promise<number> {
  const pid = await runCommand('pgrep', ['--oldest', '--full', `kubelet.mjs .*${dataDirectory}/node-1`]);
  return parsePeakMiB(await readFile(`/proc/${pid.trim()}/status`, 'utf8'));
}
