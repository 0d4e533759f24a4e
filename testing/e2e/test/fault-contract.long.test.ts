// The fault contract is a table of how each fault affects network connections. These tests check that the
// documentation and a real cluster match the table.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { checkContract } from '../src/fault-contract/on-processes.js';
import { replaceContractTable } from '../src/fault-contract/table.js';

t.test('the table of fault effects in the manual is up to date', async (t) => {
  const manualText = readFileSync(join(root, 'docs/faults/nodes-and-pods.md'), 'utf8');
  t.match(manualText, '| `power-off node-2` |');
  t.equal(manualText, replaceContractTable(manualText), "run 'npm run generate'");
});

t.test('faults have the documented effect in the userspace proxy mode', (t) =>
  checkContract(t, { port: 9_143, proxyMode: 'userspace' }),
);
