import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BenchImage, ImageSource } from './bench-image.js';
import { type Metrics, runKubelab } from './commands.js';
import { singleReplicaControlPlane } from './first-use.js';

export const cacheEnvironment = ({ folder }: BenchImage) => ({ KUBELAB_IMAGE_CACHE: join(folder, 'cache') });

/**
 * Times the setup and cleanup of a `kubelab test` run with one test case. The first call for a checkout fills
 * the image cache, so later calls measure a rerun.
 */
export async function measureRerun(checkout: string, image: BenchImage): Promise<Metrics> {
  const metrics: Metrics = new Map();
  const reportDirectory = join(image.folder, 'report');
  for (const source of image.sources) {
    const args = ['test', '--scenario', await writeScenario(image, source), '--report', reportDirectory];
    const startedAtMs = Date.now();
    await runKubelab(checkout, args, cacheEnvironment(image));
    const exitedAtMs = Date.now();
    const {
      cases: [testCase],
    }: { cases: [Record<'fromMs' | 'toMs', number>] } = JSON.parse(
      await readFile(join(reportDirectory, 'report.json'), 'utf8'),
    );
    const setupSeconds = (testCase.fromMs - startedAtMs) / 1_000;
    const cleanupSeconds = (exitedAtMs - testCase.toMs) / 1_000;
    metrics.set(`${source}: setup, s`, setupSeconds);
    metrics.set(`${source}: cleanup, s`, cleanupSeconds);
    metrics.set(`${source}: setup and cleanup, s`, setupSeconds + cleanupSeconds);
  }
  return metrics;
}

/**
 * Writes a minimal `kubelab test` scenario and returns its path. The cluster has the size that a test with a
 * traffic-generating client needs. The scenario has no such client, because only setup and cleanup are
 * measured.
 */
async function writeScenario(
  { folder, archive, references }: BenchImage,
  source: ImageSource,
): Promise<string> {
  const labels = { app: 'bench' };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: 'main', image: references[source] }] },
  };
  const spec = { replicas: 2, selector: { matchLabels: labels }, template };
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'bench' }, spec };
  const scenario = {
    title: 'Rerun',
    cluster: { ...singleReplicaControlPlane, nodes: 3 },
    ...(source === 'archive' && { images: [{ file: archive }] }),
    manifests: ['app.json'],
    workload: 'deployment/bench',
    steps: [{ fault: { kind: 'kill', target: 'scheduler-0' } }],
  };
  await writeFile(join(folder, 'app.json'), JSON.stringify(deployment));
  await writeFile(join(folder, 'scenario.json'), JSON.stringify(scenario));
  return join(folder, 'scenario.json');
}
