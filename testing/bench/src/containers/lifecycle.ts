import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BenchProject, dataFolder, measureSeconds } from './project.js';

/** The wait before a restore or a stop is timed, because components stay busy after they become ready. */
const settleMs = 10_000;

/**
 * Times the start, the restore and the stop of an empty Compose cluster, and of as many idle containers. The
 * image must be built.
 */
export async function measureLifecycle(project: BenchProject): Promise<[title: string, value: number][]> {
  const backupFile = `${dataFolder}/backup.tar`;
  const time = (...args: readonly string[]) => measureSeconds(() => project.compose(...args));
  try {
    project.down();
    const newSeconds = time('up', '--wait');
    const containerCount = project.compose('ps', '--quiet').split('\n').length;
    await sleep(settleMs);
    project.run('./kubelab', 'backup', backupFile);
    const restoreSeconds = measureSeconds(() => project.run('./kubelab', 'restore', '--yes', backupFile));
    await sleep(settleMs);
    const downSeconds = time('down');
    const existingSeconds = time('up', '--wait');
    project.down();
    const idle = measureIdleContainers(project, containerCount);
    return [
      ['docker compose up --wait, a new cluster, s', newSeconds],
      ['docker compose up --wait, an existing cluster, s', existingSeconds],
      ['docker compose up --wait, as many idle containers, s', idle.upSeconds],
      ['a new cluster, as a multiple of the idle containers', newSeconds / idle.upSeconds],
      ['an existing cluster, as a multiple of the idle containers', existingSeconds / idle.upSeconds],
      ['docker compose down, s', downSeconds],
      ['docker compose down, as many idle containers, s', idle.downSeconds],
      ['restore in Compose, an empty cluster, s', restoreSeconds],
    ];
  } finally {
    project.down();
  }
}

/** The containers share a network, and have no volumes, published ports or health checks. */
function measureIdleContainers(project: BenchProject, count: number) {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-idle-'));
  const file = join(folder, 'compose.json');
  const service = { image: project.image, entrypoint: ['sleep', 'infinity'], init: true };
  const services = Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`idle-${index}`, service]),
  );
  const time = (...args: readonly string[]) => measureSeconds(() => project.compose('--file', file, ...args));
  try {
    writeFileSync(file, JSON.stringify({ services }));
    return { upSeconds: time('up', '--wait'), downSeconds: time('down') };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
