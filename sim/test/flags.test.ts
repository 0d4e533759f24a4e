// Tests the simulator's flag validation. `--planted` injects a deliberate bug, and a single run can have only
// one.

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const simulatorPath = fileURLToPath(new URL('../src/main.js', import.meta.url));

for (const flags of ['--seed 1', '--cluster --seed 1 --minutes 1', '--explore --states 1']) {
  t.test(`--planted all is rejected with ${flags}`, async (t) => {
    const args = [simulatorPath, ...flags.split(' '), '--planted', 'all'];
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    t.equal(status, 2);
    t.match(stderr, '--planted needs the name of one bug');
  });
}
