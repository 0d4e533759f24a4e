import assert from 'node:assert/strict';
import type { Behaviour } from './behaviour.js';
import { script, TestPod } from './harness.js';

const never = { restartPolicy: 'Never' };
const create = TestPod.create;
const ofMachine = 'a container is an ordinary process of the machine';

/** Tests of the state in which a container's processes start, and of how they end. */
export const processes: readonly Behaviour[] = [
  {
    name: 'a workingDir is created, and is only text',
    not: { process: 'it must exist on the machine' },
    run: async (node) => {
      const odd = "/a\"b 'c' `id` $(id -u)";
      const made = create(node, 'odd-folder', { ...never, containers: [script('pwd', { workingDir: odd })] });
      const refused = create(node, 'no-folder', {
        ...never,
        containers: [script('pwd', { workingDir: '/proc/no$(id -u)', securityContext: { runAsUser: 1000 } })],
      });
      assert.equal(await made.output(), `${odd}\n`);
      const { reason, message = '' } = await refused.terminated();
      assert.equal(reason, 'StartError');
      assert.doesNotMatch(message, /no0/);
    },
  },
  {
    name: 'a container’s environment reaches no program outside of it',
    not: { process: ofMachine },
    run: async (node) => {
      const env = [{ name: 'LD_PRELOAD', value: '/no/library.so' }];
      const pod = create(node, 'preload', { containers: [{ name: 'main', command: ['sleep', '60'], env }] });
      await pod.ready();
      const lines = (await pod.exec('echo', 'hi')).trim().split('\n');
      // The container's own `echo` complains once, if it has a dynamic loader.
      assert.deepEqual(
        lines.filter((line) => !line.includes('library.so')),
        ['hi'],
      );
      assert.ok(lines.length <= 2, lines.join('\n'));
    },
  },
];
