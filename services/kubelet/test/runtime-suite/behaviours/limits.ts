import assert from 'node:assert/strict';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, TestPod, world } from '../harness.js';
import { readPodPidsMax } from './pids.js';
import { scrapeCadvisor } from './usage.js';

const neverRestart = { restartPolicy: 'Never' };
const createPod = TestPod.create;
const noCgroupsReason = 'the process runtime has no cgroups';

/**
 * Tests of limits that cgroups enforce. They run only where cgroups can be written. `unsupportedBy` lists the
 * container runtimes that skip a test, with the reason.
 */
export const limitBehaviours: readonly Behaviour[] = [
  {
    name: 'memory limits: OOMKilled, exit code 137',
    unsupportedBy: { process: 'only checked every second, without cgroups' },
    run: async (node) => {
      const allocateForever = 'const all = []; setInterval(() => all.push(Buffer.alloc(8 << 20, 1)), 1)';
      const pod = createPod(node, 'oom', {
        ...neverRestart,
        containers: [
          {
            name: 'main',
            image: 'node',
            args: ['-e', allocateForever],
            resources: { limits: { memory: '96Mi' } },
          },
        ],
      });
      const { reason, exitCode } = await pod.untilTerminated();
      assert.deepEqual([reason, exitCode], ['OOMKilled', 137]);
    },
  },
  {
    name: 'containers share the memory limit of their pod',
    unsupportedBy: {
      process: 'only checked every second, without cgroups',
      cri: 'each container gets the whole limit, with a warning',
    },
    run: async (node) => {
      const args = ['-e', 'const held = Buffer.alloc(100 << 20, 1); setInterval(() => held.length, 1000)'];
      const containers = ['a', 'b'].map((name) => ({ name, image: 'node', args }));
      const pod = createPod(node, 'shared', {
        ...neverRestart,
        resources: { limits: { memory: '180Mi' } },
        containers,
      });
      const isOomKilled = ({ name }: { name: string }) =>
        pod.containerStatus(name)?.state?.terminated?.reason === 'OOMKilled';
      await pod.until('one container is killed', () => containers.some(isOomKilled));
    },
  },
  {
    name: 'a container reads its memory limit in /sys/fs/cgroup, and cannot change it',
    unsupportedBy: { process: noCgroupsReason },
    run: async (node) => {
      const checkScript = `cd /sys/fs/cgroup; file=$(ls memory.max memory/memory.limit_in_bytes 2>/dev/null)
        cat $file; (echo 200000000 >$file) 2>/dev/null || echo protected`;
      const resources = { limits: { memory: '96Mi' } };
      const pod = createPod(node, 'own-limit', {
        ...neverRestart,
        containers: [scriptContainer(checkScript, { resources })],
      });
      const nodeJsPod = createPod(node, 'node-limit', {
        ...neverRestart,
        containers: [{ name: 'main', image: 'node', args: ['-p', 'process.constrainedMemory()'], resources }],
      });
      assert.equal(await pod.output(), `${96 * 2 ** 20}\nprotected\n`);
      assert.equal(await nodeJsPod.output(), `${96 * 2 ** 20}\n`);
    },
  },
  {
    name: 'CPU limits: a container gets no more than its share of CPU time',
    unsupportedBy: { process: noCgroupsReason },
    run: async (node) => {
      const pod = createPod(node, 'cpu', {
        containers: [scriptContainer('while :; do :; done', { resources: { limits: { cpu: '50m' } } })],
        terminationGracePeriodSeconds: 0,
      });
      await pod.untilReady();
      const readCpuUsageNs = async () =>
        (await node.kubelet.runtime.ListContainerStats()).find(
          ({ podSandboxId }) => podSandboxId === 'uid-cpu',
        )?.cpuNanoSeconds ?? 0;
      const [startedAtMs, startCpuNs] = [world.clock.monotonicMs(), await readCpuUsageNs()];
      await world.timers.sleep(1_500);
      const elapsedMs = world.clock.monotonicMs() - startedAtMs;
      // A limit of 50m allows 5 ms of CPU time per 100 ms. The margin covers container startup.
      assert.ok(
        ((await readCpuUsageNs()) - startCpuNs) / 1e6 < elapsedMs * 0.15 + 20,
        `${((await readCpuUsageNs()) - startCpuNs) / 1e6} of ${elapsedMs} ms`,
      );
      if (node.runtimeName === 'namespace') {
        const metricValue = await scrapeCadvisor(node, 'cpu');
        assert.deepEqual([metricValue('spec_cpu_quota'), metricValue('spec_cpu_period')], [5_000, 100_000]);
        assert.ok(
          metricValue('cpu_cfs_throttled_periods_total') > 0 &&
            metricValue('cpu_cfs_throttled_seconds_total') > 0,
        );
      }
      await pod.delete(0);
    },
  },
  {
    name: 'process limits: a pod cannot use up the host’s PIDs',
    unsupportedBy: { process: noCgroupsReason, cri: 'the runtime’s own configuration applies' },
    run: async (node) => {
      const pod = createPod(node, 'pid-limit', { containers: [scriptContainer('exec sleep 60')] });
      await pod.untilReady();
      // 4096 is the default PID limit of a pod.
      assert.equal(await readPodPidsMax(`${node.directory}/node`, 'uid-pid-limit'), '4096');
    },
  },
];
