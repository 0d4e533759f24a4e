import t from 'tap';
import { EtcdCluster, put, testCaller, txnOf } from './etcd-cluster.js';

t.test('a member with a full disk reports a failure, and the cluster keeps accepting writes', async (t) => {
  const cluster = new EtcdCluster(1);
  await cluster.run(async () => {
    await cluster.startAll(['a', 'b', 'c']);
    const followerName = cluster.leaderName() === 'a' ? 'b' : 'a';
    const member = cluster.members.get(followerName);
    let failure: Error | undefined;
    member?.failed()?.then((error) => {
      failure = error;
    });
    cluster.simulation.diskFaults(followerName).full = true;
    await cluster.leader().txn(txnOf(put('k', 'v')), testCaller());
    await cluster.waitUntil(() => failure !== undefined);
    t.match(failure, { name: 'RaftUnavailableError', message: /the disk failed/ });
    await cluster.leader().txn(txnOf(put('k', 'w')), testCaller());
  });
});

t.test('while the disks of a majority stall, writes fail with a timeout', async (t) => {
  const cluster = new EtcdCluster(2);
  await cluster.run(async () => {
    await cluster.startAll(['a', 'b', 'c']);
    const leader = cluster.leader();
    for (const [name, { server }] of cluster.members)
      if (server !== leader) cluster.simulation.diskFaults(name).syncMsMax = 1e9;
    const pendingWrite = leader.txn(txnOf(put('k', 'v')), testCaller());
    await t.rejects(pendingWrite, { code: 'timeout', mayHaveExecuted: true });
  });
});

t.test('a second member with the same data directory is refused before it reads or writes', async (t) => {
  const cluster = new EtcdCluster(2);
  await cluster.run(async () => {
    await cluster.start('a', ['a']);
    await t.rejects(
      cluster.start('a', ['a']),
      /data directory \/data cannot be used: .*is in use by a; .*Stop that process/,
    );
    await cluster.members.get('a')?.stop();
    await cluster.start('a', ['a']);
  });
});
