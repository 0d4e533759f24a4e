import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { missingContainerdPrerequisites, startContainerd } from '@kubelab/kubelet/test/containerd';
import { writeOciLayout } from '@kubelab/kubelet/test/oci-layout';
import { describeMachine } from '../machine.js';
import { BenchCluster } from './bench-cluster.js';
import { measurePodStarts, type PodStarts, type StartedNode } from './pod-starts.js';

const runtimes = ['process', 'crun', 'runc', 'built-in', 'containerd'] as const;
type Runtime = (typeof runtimes)[number];

const batchPodCount = 50;
const repository = 'docker.io/bench/echo';
/** The tag is not `latest`, because then every pod would try to pull the image from the registry. */
const image = `${repository}:1`;
const containerdPodCidr = '10.94.0.0/24';

interface StartsOptions {
  readonly root: string;
  readonly only?: string | undefined;
  readonly json: boolean;
}

/** A runtime's measurements, or in `notMeasured` the reason why the runtime was skipped. */
type Outcome = { readonly runtime: Runtime } & (PodStarts | { readonly notMeasured: string });

/** Measures pod startup with each container runtime, on one node. Returns the lines of the report. */
export async function benchPodStarts({ root, only = '', json }: StartsOptions): Promise<string[]> {
  const nameOf = (runtime: Runtime) => `starts, ${runtime}`;
  const outcomes: Outcome[] = [];
  for (const runtime of runtimes)
    if (nameOf(runtime).includes(only)) outcomes.push(await measureRuntime(root, runtime));
  if (!json) return formatReport(outcomes);
  return outcomes.map(({ runtime, ...metrics }) =>
    JSON.stringify({ name: nameOf(runtime), ...describeMachine(root), ...metrics }),
  );
}

async function measureRuntime(root: string, runtime: Runtime): Promise<Outcome> {
  const cluster = new BenchCluster(root);
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  const daemons: { stop(): Promise<void> }[] = [];
  // Each cluster has one real node and no hollow (simulated) nodes.
  const startNode = async (): Promise<StartedNode> => {
    if (runtime === 'process') {
      await cluster.up(1, 0);
      return { cluster, image: 'kubelab/echo' };
    }
    if (runtime !== 'containerd') {
      await cluster.up(1, 0, ['--runtime', 'namespace', '--oci-runtime', runtime]);
      await cluster.processes.kubelab('image', 'load', writeEchoImage(root, folder));
      return { cluster, image };
    }
    const missingRequirements = missingContainerdPrerequisites();
    if (missingRequirements.length > 0) throw new Error(`it needs ${missingRequirements.join(', ')}`);
    const containerd = await startContainerd(folder, containerdPodCidr);
    daemons.push(containerd);
    importImage(containerd.socket, writeEchoImage(root, folder));
    await cluster.up(1, 0, ['--container-runtime-endpoint', `unix://${containerd.socket}`]);
    return { cluster, image, containerdFolder: folder };
  };
  try {
    const nodeOrSkipReason = await startNode().catch((error: unknown) => {
      if (runtime === 'process') throw error;
      // Not every machine has each runtime, or allows namespaces. The error says what is missing.
      return error instanceof Error ? error.message.trim() : String(error);
    });
    if (typeof nodeOrSkipReason === 'string') return { runtime, notMeasured: nodeOrSkipReason };
    return { runtime, ...(await measurePodStarts(nodeOrSkipReason, batchPodCount)) };
  } finally {
    await cluster.remove().finally(() => Promise.all(daemons.map((daemon) => daemon.stop())));
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Writes an OCI image with the server of kubelab/echo and this machine's Node.js. Returns the path of the OCI
 * layout directory.
 */
function writeEchoImage(root: string, folder: string): string {
  const layoutDirectory = join(folder, 'echo');
  const files = { 'server.mjs': readFileSync(join(root, 'images/kubelab/echo/server.mjs'), 'utf8') };
  writeOciLayout(layoutDirectory, {
    tag: image,
    config: { Env: ['PATH=/bin'], Entrypoint: [process.execPath, '/server.mjs'] },
    layers: [{ programs: [process.execPath, '/bin/true'], files }],
  });
  return layoutDirectory;
}

function importImage(socket: string, layoutDirectory: string): void {
  execFileSync('tar', ['-cf', `${layoutDirectory}.tar`, '-C', layoutDirectory, '.']);
  const ctrFlags = ['--address', socket, '--namespace', 'k8s.io'];
  execFileSync('ctr', [...ctrFlags, 'images', 'import', '--base-name', repository, `${layoutDirectory}.tar`]);
}

const cellFormatters: Readonly<Record<string, (starts: PodStarts) => string>> = {
  'one pod, to Ready': ({ oneStartedMs }) => `${oneStartedMs.toFixed(0)} ms`,
  'the same with a probe': ({ oneReadyMs }) => `${oneReadyMs.toFixed(0)} ms`,
  [`${batchPodCount} pods at once`]: ({ manyReadyMs }) => `${(manyReadyMs / 1000).toFixed(1)} s`,
  'CPU time per pod': ({ cpuSecondsPerPod }) => `${cpuSecondsPerPod.toFixed(2)} s`,
  'memory per pod': ({ bytesPerPod }) => `${(bytesPerPod / 2 ** 20).toFixed(1)} MiB`,
  exec: ({ execMs }) => (execMs === undefined ? 'not run' : `${execMs.toFixed(0)} ms`),
};

/**
 * Returns a table with a column for each runtime, and an explanation for each runtime that could not be
 * measured.
 */
function formatReport(outcomes: readonly Outcome[]): string[] {
  const measuredRuntimes = outcomes.flatMap((outcome) => ('notMeasured' in outcome ? [] : [outcome]));
  const formatRow = (title: string, cells: readonly string[]) =>
    title.padEnd(22) + cells.map((cell) => cell.padStart(12)).join('');
  const table = [
    formatRow(
      'starts',
      measuredRuntimes.map(({ runtime }) => runtime),
    ),
    ...Object.entries(cellFormatters).map(([title, cell]) => formatRow(title, measuredRuntimes.map(cell))),
  ];
  const skipReasons = outcomes.flatMap((outcome) =>
    'notMeasured' in outcome ? [`${outcome.runtime} is not measured: ${outcome.notMeasured}`] : [],
  );
  return [...(measuredRuntimes.length > 0 ? table : []), ...skipReasons];
}
