import assert from 'node:assert/strict';
import type { Behaviour } from './behaviour.js';
import { script, TestPod } from './harness.js';

const never = { restartPolicy: 'Never' };
const create = TestPod.create;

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
];
