// Runs three etcd members in this process with real sockets, TLS and disks, instead of simulated ones.

import { debugService } from '@kubelab/component';
import { startEtcdRaft } from '@kubelab/etcd-raft';
import { ensurePki, loadTls } from '@kubelab/pki';
import { connectStore, StoreError } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';

const toBytes = (text: string) => new Uint8Array(Buffer.from(text));

t.test('three members elect a leader, commit, replace a stopped leader, and a watch continues', async (t) => {
  const directory = t.testdir();
  const world = createRealWorld({ host: 'test' });
  const memberNames = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'];
  const hosts = ['localhost', '127.0.0.1'];
  await ensurePki(world, directory, [
    ...memberNames.map((name) => ({
      name,
      commonName: name,
      organizations: ['kubelab:etcd-members'],
      hosts,
    })),
    { name: 'api', commonName: 'apiserver-0', organizations: ['kubelab:apiservers'], hosts },
  ]);
  const loadTlsFor = (name: string) =>
    loadTls(world, {
      caFile: `${directory}/ca.crt`,
      certFile: `${directory}/${name}.crt`,
      keyFile: `${directory}/${name}.key`,
    });
  const basePort = 20_000 + world.random.int(10_000);
  const addresses = memberNames.map((_, at) => ({ host: '127.0.0.1', port: basePort + at }));
  const initialCluster = Object.fromEntries(
    memberNames.map((name, at) => [name, { host: '127.0.0.1', port: basePort + at }]),
  );
  const clientTelemetry = silentTelemetry(world, 'apiserver', 'apiserver-0');
  const members = await Promise.all(
    memberNames.map(async (name, at) => {
      const telemetry = silentTelemetry(world, 'etcd-raft', name);
      const links = createLinks();
      const processInfo = () => ({ pid: 0, memoryBytes: 0 });
      const debug = debugService({
        world,
        name,
        component: 'etcd-raft',
        telemetry,
        links,
        running: () => undefined,
        processInfo,
      });
      const listen = { host: '127.0.0.1', port: basePort + at };
      const dataDirectory = `${directory}/${name}`;
      return startEtcdRaft(world, {
        name,
        listen,
        tls: await loadTlsFor(name),
        telemetry,
        links,
        debug,
        dataDirectory,
        initialCluster,
      });
    }),
  );
  const store = connectStore(
    { world, telemetry: clientTelemetry, links: createLinks() },
    { addresses, tls: await loadTlsFor('api') },
  );
  t.teardown(async () => {
    await store.close();
    await Promise.all(members.map((member) => member.stop()));
  });
  const put = (value: string) =>
    store.txn({
      compare: [],
      success: [{ type: 'put', key: toBytes('k'), value: toBytes(value) }],
      failure: [],
    });
  const watch = store.watch({ key: toBytes('k'), startRevision: 2 });
  t.equal((await put('1')).header.revision, 2);
  await members.find((member) => member.role() === 'leader')?.stop();
  // If the connection breaks during the write, it may or may not have been
  // executed, and the caller must decide.
  await put('2').catch((error: unknown) => {
    if (error instanceof StoreError && error.mayHaveExecuted) return put('2');
    throw error;
  });
  const { kvs } = await store.range({ key: toBytes('k') });
  t.equal(Buffer.from(kvs[0]?.value ?? []).toString(), '2');
  const watchedValues: string[] = [];
  for await (const { events } of watch) {
    watchedValues.push(...events.map((event) => Buffer.from(event.kv.value).toString()));
    if (watchedValues.length >= 2) break;
  }
  t.strictSame(watchedValues.slice(0, 2), ['1', '2']);
});
