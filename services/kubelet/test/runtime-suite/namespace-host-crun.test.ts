import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import t from 'tap';
import { findOciRuntimes } from '../../src/runtime/namespace/host/oci-runtimes.js';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { scriptContainer, TestNode, TestPod, world } from './harness.js';

t.test('a read-only mount of the host stays read-only with crun', async (t) => {
  const hasCrun = (await findOciRuntimes(world)).some(({ name }) => name === 'crun');
  const missing = [...(await findNamespaceRuntimeProblems(world)), ...(hasCrun ? [] : ['crun'])];
  if (missing.length > 0) return void t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
  const node = await TestNode.start('namespace', 'crun');
  const folder = `${node.directory}/read-only`;
  mkdirSync(folder);
  execFileSync('mount', ['--bind', '-o', 'ro', folder, folder]);
  try {
    const volumeMounts = [{ name: 'host', mountPath: '/mnt/host' }];
    const containers = [
      scriptContainer('touch /mnt/host/file 2>/dev/null || echo refused', { volumeMounts }),
    ];
    const volumes = [{ name: 'host', hostPath: { path: folder } }];
    const pod = TestPod.create(node, 'read-only', { restartPolicy: 'Never', volumes, containers });
    t.equal(await pod.output(), 'refused\n');
  } finally {
    execFileSync('umount', ['--lazy', folder]);
    await node.destroy();
  }
});
