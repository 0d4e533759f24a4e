import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { watchOnce } from '../../../src/log/watch.adapter.js';
import { log } from '../../cluster.js';
import { LogCollector } from '../../log/log-collector.js';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, TestPod, world } from '../harness.js';

/**
 * Tests that each runtime's container logs are shipped to history-0, the cluster's central log store.
 * `LogCollector` stands in for the store, and prefixes lines with `o` (stdout) or `e` (stderr).
 */
export const centralLogs: readonly Behaviour[] = [
  {
    name: 'history-0 gets the output of init, ephemeral and restarted containers, also of a deleted pod',
    run: async (node) => {
      const volumeMounts = [{ name: 'state', mountPath: '/state' }];
      const mainScript = `if [ ! -e "$0/ran" ]; then : > "$0/ran"; echo crash >&2; exit 1; fi
        trap 'printf bye; exit' TERM; printf 'caf\\351 '; echo au lait; while :; do sleep 0.1; done 2>/dev/null`;
      const spec = {
        initContainers: [scriptContainer('echo prepared', { name: 'init' })],
        containers: [{ name: 'main', command: ['sh', '-c', mainScript, '/state'], volumeMounts }],
        volumes: [{ name: 'state', emptyDir: {} }],
        terminationGracePeriodSeconds: 60,
      };
      const collector = new LogCollector();
      // `catalogue` lists the kubelet's container logs. Connecting starts to ship them, and returns a
      // function that disconnects.
      const connect = () => collector.connect({ world, log, catalogue: node.kubelet.logs, watchOnce });
      const pod = TestPod.create(node, 'central-logs', spec, { labels: { app: 'cafe' } });
      const waitForLine = (line: string) => pod.until(line, () => collector.lines(pod.name).includes(line));
      let disconnect = connect();
      try {
        await waitForLine('o caf\xe9 au lait');
        const ephemeralContainers = [
          { image: 'busybox', ...scriptContainer('echo debug', { name: 'debugger' }) },
        ];
        node.api.changePod(pod.name, (currentPod) => ({
          ...currentPod,
          spec: { containers: [], ...currentPod.spec, ephemeralContainers },
        }));
        await waitForLine('o debug');
        await disconnect();
        await pod.delete(60);
        await pod.until('removed', () => !existsSync(`${node.directory}/node/pods/uid-${pod.name}`));
        disconnect = connect();
        await waitForLine('o bye');
      } finally {
        await disconnect();
      }
      const shippedLines = collector
        .messagesOf(pod.name)
        .flatMap(({ origin, lines }) =>
          lines.map((line) => `${origin.labels.app} ${origin.container} ${origin.restarts} ${line}`),
        );
      assert.deepEqual(shippedLines.sort(), [
        'cafe debugger 0 o debug',
        'cafe init 0 o prepared',
        'cafe main 0 e crash',
        'cafe main 1 o bye',
        'cafe main 1 o caf\xe9 au lait',
      ]);
    },
  },
];
