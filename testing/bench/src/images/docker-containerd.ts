import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BenchImage } from './bench-image.js';
import { type Metrics, measureSeconds, runCommand } from './commands.js';

const containerName = 'kubelab-bench';

/**
 * Measures Docker's time from an image source to a running container, as a baseline for kubelab. The Docker
 * engine must share this process's network namespace, and must not have the image's layers yet.
 */
export async function measureDocker({ archive, references, sources }: BenchImage): Promise<Metrics> {
  const docker = (...args: string[]) => runCommand('docker', args);
  const metrics: Metrics = new Map();
  for (const source of sources) {
    const seconds = await measureSeconds(async () => {
      if (source === 'archive') await docker('load', '--input', archive);
      await docker('run', '--detach', '--name', containerName, references[source]);
    });
    metrics.set(`${source} to running container, s`, seconds);
    await docker('rm', '--force', containerName);
    await docker('rmi', references[source]);
  }
  return metrics;
}

/**
 * Takes the same measurement for containerd. Starts a separate containerd daemon, which needs root. Its
 * containers get no network.
 */
export async function measureContainerd({
  folder,
  archive,
  references,
  sources,
}: BenchImage): Promise<Metrics> {
  const daemonDirectory = await mkdtemp(join(folder, 'containerd-'));
  const addressFlag = `--address=${daemonDirectory}/socket`;
  const disabledPlugins = ['io.containerd.grpc.v1.cri', 'io.containerd.internal.v1.opt'];
  await writeFile(
    `${daemonDirectory}/config.toml`,
    `version = 2\ndisabled_plugins = ${JSON.stringify(disabledPlugins)}\n`,
  );
  const flags = [
    addressFlag,
    `--config=${daemonDirectory}/config.toml`,
    `--root=${daemonDirectory}/root`,
    `--state=${daemonDirectory}/state`,
  ];
  const daemon = spawn('containerd', flags, { stdio: 'ignore' });
  await once(daemon, 'spawn');
  const ctr = (...args: string[]) => runCommand('ctr', [addressFlag, '--connect-timeout=60s', ...args]);
  const metrics: Metrics = new Map();
  try {
    await ctr('version');
    for (const source of sources) {
      const fetchArgs =
        source === 'archive' ? ['import', archive] : ['pull', '--plain-http', references.registry];
      const seconds = await measureSeconds(async () => {
        await ctr('images', ...fetchArgs);
        await ctr('run', '--detach', '--null-io', references[source], containerName);
      });
      metrics.set(`${source} to running container, s`, seconds);
      await ctr('tasks', 'rm', '--force', containerName);
      await ctr('containers', 'rm', containerName);
      await ctr('images', 'rm', '--sync', references[source]);
    }
    return metrics;
  } finally {
    if (daemon.kill()) await once(daemon, 'exit');
  }
}
