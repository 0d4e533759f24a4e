import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withoutDockerHub } from '@kubelab/registry/mock';

const port = 29_443;
const timeoutMs = 180_000;

/** A kubelab cluster of processes whose pods are real containers (docs/runtimes.md). */
export interface ContainerCluster {
  readonly kubeconfig: string;
  remove(): void;
}

/** Starts the cluster. If this machine cannot run containers, returns the reason instead. */
export function startContainerCluster(root: string): ContainerCluster | string {
  const data = mkdtempSync(join(tmpdir(), 'kubelab-conformance-'));
  const kubelab = (...args: readonly string[]) =>
    spawnSync(process.execPath, [join(root, 'dist/kubelab.mjs'), '--data', data, ...args], {
      encoding: 'utf8',
      timeout: timeoutMs,
    });
  const remove = () => {
    kubelab('down');
    rmSync(data, { recursive: true, force: true });
  };
  withoutDockerHub(data);
  const place = ['--port', String(port), '--dns-upstream', 'none'];
  const lifetime = ['--until-exit-of', String(process.pid)];
  const { status, stderr } = kubelab('up', '--detach', '--runtime', 'namespace', ...place, ...lifetime);
  if (status === 0) return { kubeconfig: join(data, 'kubeconfig'), remove };
  remove();
  return stderr.trim();
}
