import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { root, type TestCluster, testCluster } from './cluster.js';
import type { RunLine } from './course.js';
import { type GuideShell, startGuideShell } from './guide-shell.js';

/**
 * Starts a cluster and a bash shell like that of a course reader, in which `kubelab` and `kubectl` use that
 * cluster. Returns a function that runs a command line.
 */
export async function startLearnerShell(t: Test, port: number): Promise<RunLine> {
  const cluster = testCluster({ port });
  symlinkSync(join(root, 'examples'), join(cluster.dataDirectory, 'examples'));
  const shell = await openShell(cluster);
  t.teardown(() => Promise.all([shell.close(), cluster.remove()]));
  await cluster.up();
  return shell.runLine;
}

export async function openShell(cluster: TestCluster): Promise<GuideShell> {
  const { dataDirectory, kubeconfig } = cluster;
  const programPaths = {
    node: process.execPath,
    cli: join(root, 'dist/kubelab.mjs'),
    kubectl: cluster.kubectl().path,
  };
  const shell = startGuideShell('bash', [], {
    cwd: dataDirectory,
    env: { ...process.env, ...programPaths, KUBECONFIG: kubeconfig },
  });
  await shell.runLine('kubelab() { "$node" "$cli" --data "$PWD" "$@"; }');
  await shell.runLine('kubectl() { "$kubectl" --cache-dir "$PWD/kubectl-cache" "$@"; }');
  return shell;
}
