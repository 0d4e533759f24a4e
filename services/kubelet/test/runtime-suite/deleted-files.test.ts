// Tests that pods recover when somebody deletes parts of a node's data directory.

import { readdirSync, readFileSync, rmSync } from 'node:fs';
import t from 'tap';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { type RuntimeUnderTest, scriptContainer, TestNode, TestPod, world } from './harness.js';

const namespaceProblem = (await findNamespaceRuntimeProblems(world)).at(0);

/** Counts the machine's processes that run `sleep SECONDS`. */
const countSleeps = (seconds: string): number =>
  readdirSync('/proc').filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8') === `sleep\0${seconds}\0`;
    } catch {
      return false; // Not a process, or one that has exited.
    }
  }).length;

async function startNode(runtime: RuntimeUnderTest) {
  const node = await TestNode.start(runtime);
  let podCount = 0;
  const startPod = async (image = 'busybox') => {
    podCount += 1;
    const seconds = `30${podCount}.${process.pid}`;
    const command = ['sh', '-c', `cd "$0" && echo up && exec sleep ${seconds}`, '/d'];
    const pod = TestPod.create(node, `deleted-${process.pid}-${podCount}`, {
      volumes: [{ name: 'data', emptyDir: {} }],
      containers: [
        scriptContainer('', { image, command, volumeMounts: [{ name: 'data', mountPath: '/d' }] }),
      ],
    });
    await pod.until('running', () => countSleeps(seconds) === 1 && pod.containerStatus()?.ready);
    return { pod, seconds, folder: `node/pods/uid-${pod.name}` };
  };
  const remove = (path: string) => rmSync(`${node.directory}/${path}`, { recursive: true });
  return { node, startPod, remove };
}

for (const runtime of ['process', 'namespace'] as const) {
  const skip = runtime === 'namespace' && namespaceProblem !== undefined && `needs ${namespaceProblem}`;
  if (skip) {
    t.pass(`${runtime} runtime`, { skip });
    continue;
  }

  t.test(`${runtime} runtime: a running kubelet restores deleted files`, async (t) => {
    const { node, startPod, remove } = await startNode(runtime);
    t.teardown(() => node.destroy());
    for (const part of ['volumes', 'containers', '', '../..']) {
      const { pod, seconds, folder } = await startPod();
      await pod.untilLogged('up');
      const id = await pod.containerId();
      remove(part === '../..' ? 'node' : `${folder}/${part}`);
      if (part === 'volumes') await node.kubelet.runtime.StopContainer(id, 0);
      node.kubelet.loop.enqueue(`default/${pod.name}`);
      await pod.until('restarted', () => pod.containerStatus()?.restartCount === 1);
      await pod.untilLogged('up');
      await pod.until('running once', () => countSleeps(seconds) === 1);
      await pod.delete(0);
      t.equal(countSleeps(seconds), 0, `without pods/UID/${part}`);
    }
  });

  t.test(`${runtime} runtime: a new kubelet kills the containers that have lost their records`, async (t) => {
    const { node, startPod, remove } = await startNode(runtime);
    t.teardown(() => node.destroy());
    const intact = await startPod();
    const damaged = [await startPod(), await startPod(), await startPod()];
    await node.kubelet.stop();
    for (const [index, part] of ['', 'sandbox.json', 'containers'].entries())
      remove(`${damaged[index]?.folder}/${part}`);
    await node.restart();
    for (const { pod, seconds } of damaged) {
      await pod.untilLogged('up');
      await pod.delete(0);
      t.equal(countSleeps(seconds), 0);
    }
    t.equal(intact.pod.containerStatus()?.restartCount, 0);
  });

  if (runtime === 'namespace')
    t.test('an image is unpacked again if its files are gone, even without the tools folder', async (t) => {
      const { node, startPod, remove } = await startNode(runtime);
      t.teardown(() => node.destroy());
      await (await startPod('app')).pod.delete(0);
      remove('node/tools');
      for (const part of ['rootfs', 'users']) {
        for (const id of readdirSync(`${node.directory}/store/unpacked`))
          remove(`store/unpacked/${id}/${part}`);
        await t.resolves((await startPod('app')).pod.delete(0), `without ${part}`);
      }
    });
}

t.test('an Event names the file that keeps a pod from starting', async (t) => {
  const { node, remove } = await startNode('process');
  t.teardown(() => node.destroy());
  remove('node/pods');
  await world.disk.writeFileAtomic(`${node.directory}/node/pods`, '');
  const pod = TestPod.create(node, 'blocked', { containers: [scriptContainer('true')] });
  const event = await pod.until('reported', () => pod.events().find((text) => text.startsWith('FailedSync')));
  t.match(event, /cannot use the node's files: .*\/node\/pods/);
});
