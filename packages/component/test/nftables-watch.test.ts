import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type World } from '@kubelab/world';
import t from 'tap';
import { NftablesWatch } from '../src/nftables-watch.js';

t.test('an nftables table created while nft lists the tables is not reported as removed', async (t) => {
  const realWorld = createRealWorld({ host: 'component-test' });
  const removedTables: string[] = [];
  const watchTable = (table: string) => watch.watch(table, () => removedTables.push(table));
  const world: World = {
    ...realWorld,
    processes: {
      ...realWorld.processes,
      spawn: async () => ({ pid: 0, exited: new Promise(() => undefined), kill: () => undefined }),
      run: async () => {
        // This fake `nft list chains` reports only "ip kept". The table "ip new" is added while the command
        // runs.
        watchTable('ip new');
        const stdout = new TextEncoder().encode('table ip kept {\n\tchain a {\n\t}\n}\n');
        return { exitCode: 0, signal: null, stdout, stderr: new Uint8Array(), timedOut: false };
      },
    },
  };
  const watch = new NftablesWatch({ world, log: silentTelemetry(realWorld, 'kube-proxy', 'test').log });
  t.teardown(() => watch.stop());
  watchTable('ip kept');
  watchTable('ip gone');
  while (removedTables.length === 0) await realWorld.timers.sleep(10);
  t.strictSame(removedTables, ['ip gone']);
});
