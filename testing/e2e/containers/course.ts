import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isBriefRun } from '../src/brief.js';
import { expectNoLabLeftovers, outageLabs } from '../src/labs.js';
import type { ClusterTest } from './compose-cluster.js';

/**
 * Tests the teaching commands under Docker Compose: troubleshooting exercises, outage labs (scripted failure
 * scenarios) and the static website. The shortened suite (`isBriefRun`) runs only one lab.
 */
export const courseTests: readonly ClusterTest[] = [
  {
    title: 'an exercise fails its check until it is solved',
    run: async (t, { runKubelabScript, kubectl }) => {
      t.match(await runKubelabScript(['exercise', 'start', 'crash-loop']), { code: 0 });
      t.match(await runKubelabScript(['exercise', 'check']), { code: 1 });
      await kubectl('-n', 'exercise', 'set', 'env', 'deployment/web', 'CURRENCY=EUR');
      t.match(await runKubelabScript(['exercise', 'check', '--wait', '50s']), { code: 0 });
      t.match(await runKubelabScript(['exercise', 'end']), { code: 0 });
    },
  },
  ...(isBriefRun ? ['removed-label'] : outageLabs).map(
    (name): ClusterTest => ({
      title: `outage lab ${name}`,
      run: async (t, { runKubelabScript }) => {
        const result = await runKubelabScript(['scenario', 'run', name]);
        t.equal(result.code, 0, 'all steps pass', result);
        await expectNoLabLeftovers(t, async (line) => {
          const { code, stdout } = await runKubelabScript(line.split(' '));
          return { code, output: stdout };
        });
      },
    }),
  ),
  {
    title: '`./kubelab site` writes the static site into the checkout',
    run: async (t, { runKubelabScript, checkout }) => {
      t.match(await runKubelabScript(['site', 'new/public']), { code: 0 });
      t.ok(readdirSync(join(checkout, 'new/public')).includes('index.html'));
    },
  },
];
