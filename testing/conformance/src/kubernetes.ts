import { spawnSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import {
  fetchFromCondaForge,
  kubernetesVersion,
  missingClusterPrerequisites,
  startRealCluster,
  startRealControlPlane,
} from '@kubelab/e2e';

/**
 * Starts a real Kubernetes cluster, calls `runChecks` with its kubeconfig, and returns the exit code from
 * `runChecks`. The nodes need an isolated network, so this program first re-executes itself in a new network
 * namespace.
 */
export async function withKubernetes(runChecks: (kubeconfig: string) => Promise<number>): Promise<number> {
  const missingPrerequisites = missingClusterPrerequisites();
  if (missingPrerequisites.length > 0) {
    process.stderr.write(`Kubernetes runs without nodes, which need: ${missingPrerequisites.join(', ')}\n`);
    const controlPlane = await startRealControlPlane(['--allow-privileged']);
    await controlPlane.startControllers();
    return runChecks(controlPlane.kubeconfig('admin')).finally(controlPlane.stop);
  }
  const binaryFolder =
    process.env.KUBERNETES_SERVERS ??
    join(await fetchFromCondaForge(`kubernetes-server=${kubernetesVersion}`), 'bin');
  // A new network namespace has no active interfaces, so this condition is false after the re-execution.
  if (Object.keys(networkInterfaces()).length > 0)
    return spawnSync('unshare', ['--net', ...process.argv], { stdio: 'inherit' }).status ?? 1;
  const cluster = await startRealCluster(binaryFolder);
  return runChecks(cluster.kubeconfig).finally(cluster.stop);
}
