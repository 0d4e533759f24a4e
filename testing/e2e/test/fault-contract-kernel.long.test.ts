// The fault contract is a table of how each fault affects network connections
// (docs/faults/nodes-and-pods.md). These tests check the table against plain Linux hosts, and against a
// cluster in nftables mode.

import t from 'tap';
import { observeOnHosts } from '../src/fault-contract/on-hosts.js';
import { checkContract } from '../src/fault-contract/on-processes.js';
import { faultContract } from '../src/fault-contract/table.js';

t.test('faults on plain Linux hosts have the documented effect on connections', async (t) => {
  if (process.getuid?.() !== 0) return void t.pass(t.name, { skip: 'needs root' });
  await Promise.all(
    faultContract.map(async (row) => t.strictSame(await observeOnHosts(row), row.expectedOutcomes, row.name)),
  );
});

t.test('faults have the documented effect in the nftables proxy mode', (t) =>
  checkContract(t, { port: 7_743, proxyMode: 'nftables' }),
);
