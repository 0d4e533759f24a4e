import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Connection } from '@kubelab/world';
import t from 'tap';
import { withMachineWatch } from '../src/machine-watch.adapter.js';

/**
 * The main process of a "machine", a Docker Compose container that stands for a host. It holds a FIFO open
 * while it runs.
 */
const machineScript = fileURLToPath(new URL('../../../../deploy/compose/machine.sh', import.meta.url));
const identity = { commonName: 'node-1', organizations: [] };
const noop = () => undefined;
/** A connection that receives no packets, as after Docker has removed the machine's interface. */
const unresponsiveConnection: Connection = {
  peer: identity,
  remote: '',
  bufferedBytes: 0,
  start: noop,
  send: noop,
  close: noop,
};

t.test("a machine's exit cuts its connections and refuses new ones, until it starts again", async (t) => {
  const folder = t.testdir();
  const listen = () => Promise.reject(new Error('nobody listens in this test'));
  const network = withMachineWatch(
    { listen, connect: async () => unresponsiveConnection },
    `${folder}/alive`,
  );
  const tls = { caPem: '', certPem: '', keyPem: '', identity };
  const connect = (host: string) =>
    network.connect({ address: { host, port: 1 }, tls, messageBytesMax: 1, timeoutMs: 1 });
  const lockPath = `${folder}/machine-1`;
  for (const host of ['machine-1', '192.0.2.101']) {
    const machine = spawn(machineScript, [lockPath, '192.0.2.101']);
    t.teardown(() => machine.kill());
    while (!existsSync(lockPath)) await setTimeout(10);
    const closeCodes: number[] = [];
    (await connect(host)).start({ message: noop, drain: noop, close: (code) => closeCodes.push(code) });
    await setTimeout(10);
    t.strictSame(closeCodes, [], 'an idle connection is not closed');
    machine.kill('SIGKILL');
    await once(machine, 'exit');
    while (closeCodes.length === 0) await setTimeout(10);
    // 1006 is the WebSocket code for an abnormal closure.
    t.strictSame(closeCodes, [1006]);
    await t.rejects(connect(host), { code: 'refused', machine: 'machine-1' });
    rmSync(lockPath);
  }
  for (const unwatchedHost of ['apiserver-0', '192.0.2.102', '..'])
    t.equal(await connect(unwatchedHost), unresponsiveConnection);
});
