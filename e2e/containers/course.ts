import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Row } from './compose-cluster.js';

export const courseRows: readonly Row[] = [
  {
    title: 'an exercise fails its check until it is solved',
    run: async (t, { wrapper, kubectl }) => {
      t.match(await wrapper(['exercise', 'start', 'crash-loop']), { code: 0 });
      t.match(await wrapper(['exercise', 'check']), { code: 1 });
      await kubectl('-n', 'exercise', 'set', 'env', 'deployment/web', 'CURRENCY=EUR');
      t.match(await wrapper(['exercise', 'check', '--wait', '50s']), { code: 0 });
      t.match(await wrapper(['exercise', 'end']), { code: 0 });
    },
  },
  {
    title: 'the wrapper writes a site',
    run: async (t, { wrapper, checkout }) => {
      t.match(await wrapper(['site', 'new/public']), { code: 0 });
      t.ok(readdirSync(join(checkout, 'new/public')).includes('index.html'));
    },
  },
];
