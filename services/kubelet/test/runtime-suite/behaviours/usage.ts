import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { readMachine } from '../../../src/machine/machine.adapter.js';
import { Cadvisor } from '../../../src/stats/cadvisor.js';
import { log } from '../../cluster.js';
import type { Behaviour } from '../behaviour.js';
import { type TestNode, TestPod, world } from '../harness.js';

const mebibyte = 2 ** 20;

/**
 * Reads /metrics/cadvisor. The returned function looks up the pod's value of the metric `container_<name>`,
 * or NaN if the metric is missing.
 */
export async function scrapeCadvisor({ kubelet: { runtime }, directory }: TestNode, podName: string) {
  const cadvisor = new Cadvisor({ world, log, runtime, machine: readMachine(), dataDirectory: directory });
  const lines = (await cadvisor.scrape()).split('\n').filter((line) => line.includes(`pod="${podName}"`));
  return (name: string) =>
    Number(
      lines
        .find((line) => line.startsWith(`container_${name}{`))
        ?.split(' ')
        .at(-1),
    );
}

function assertWithin(value: number, min: number, max: number): void {
  assert.ok(value >= min && value <= max, `${value} is not between ${min} and ${max}`);
}

const nodeScriptSpec = (source: string) => ({
  containers: [{ name: 'main', image: 'node', args: ['-e', source] }],
});

/** Tests of the CPU, memory and network usage that /metrics/cadvisor reports with each container runtime. */
export const usageBehaviours: readonly Behaviour[] = [
  {
    name: '/metrics/cadvisor has the CPU time and the memory of a container',
    run: async (node) => {
      // The script allocates 64 MiB and uses 0.3 s of CPU time.
      const source = `globalThis.kept = Buffer.alloc(64 << 20, 1);
        while (process.cpuUsage().user < 3e5);
        console.log('done'); setInterval(() => {}, 1e3)`;
      await TestPod.create(node, 'known-load', nodeScriptSpec(source)).untilLogged('done');
      const metricValue = await scrapeCadvisor(node, 'known-load');
      assertWithin(metricValue('cpu_usage_seconds_total'), 0.28, 5);
      for (const name of ['memory_working_set_bytes', 'memory_usage_bytes', 'memory_rss'])
        assertWithin(metricValue(name), 64 * mebibyte, 256 * mebibyte);
      assertWithin(metricValue('fs_usage_bytes'), 1, metricValue('fs_limit_bytes'));
      assert.ok(Number.isNaN(metricValue('cpu_cfs_periods_total')), 'the container has no CPU limit');
    },
  },
  {
    name: '/metrics/cadvisor reports a pod’s network traffic',
    unsupportedBy: { process: 'pods share the host’s interfaces' },
    run: async (node) => {
      const source = `require('net').createServer((socket) => socket.end(Buffer.alloc(4 << 20)))
        .listen(8080, () => console.log('listening'))`;
      const pod = TestPod.create(node, 'known-traffic', nodeScriptSpec(source));
      await pod.untilLogged('listening');
      const host = await pod.until('has an address', () => pod.apiObject?.status?.podIP);
      assert.equal((await text(connect({ host, port: 8080 }))).length, 4 * mebibyte);
      const metricValue = await scrapeCadvisor(node, 'known-traffic');
      assertWithin(metricValue('network_transmit_bytes_total'), 4 * mebibyte, 6 * mebibyte);
      assertWithin(metricValue('network_receive_bytes_total'), 1, mebibyte);
    },
  },
];
