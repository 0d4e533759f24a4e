import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { root, testCluster } from './cluster.js';
import type { TypeLine } from './course.js';
import { guideShell } from './guide-shell.js';

/** Starts a cluster of processes for a test, and a shell in which `kubelab` and `kubectl` reach it. */
export async function learnerShell(t: Test, port: number): Promise<TypeLine> {
  const cluster = testCluster({ port });
  const { dataDirectory, kubeconfig } = cluster;
  symlinkSync(join(root, 'examples'), join(dataDirectory, 'examples'));
  const programs = {
    node: process.execPath,
    cli: join(root, 'dist/kubelab.mjs'),
    kubectl: cluster.kubectl().path,
  };
  const shell = guideShell('bash', [], {
    cwd: dataDirectory,
    env: { ...process.env, ...programs, KUBECONFIG: kubeconfig },
  });
  t.teardown(() => Promise.all([shell.close(), cluster.remove()]));
  await cluster.up();
  await shell.type('kubelab() { "$node" "$cli" --data "$PWD" "$@"; }');
  await shell.type('kubectl() { "$kubectl" --cache-dir "$PWD/kubectl-cache" "$@"; }');
  return shell.type;
}
