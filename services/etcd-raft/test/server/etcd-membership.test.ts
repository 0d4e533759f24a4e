// Tests etcd's membership API. `rejectionMessage` returns a request's error message, or 'it was not refused'
// if the request succeeds.

import t from 'tap';
import { clientAddress } from '../../src/server/bootstrap/new-cluster.js';
import { EtcdCluster, put, readValue, rejectionMessage, testCaller, txnOf } from './etcd-cluster.js';

const memberNames = ['a', 'b', 'c'];
const peerUrlsOf = (host: string) => [`https://${host}:2380`];

async function startCluster(seed: number): Promise<EtcdCluster> {
  const cluster = new EtcdCluster(seed, { snapshotEntries: 30, snapshotKeepEntries: 5 });
  await cluster.run(async () => {
    await cluster.startAll(memberNames);
    await cluster.waitUntil(async () => {
      const { members } = await cluster.leader().memberList({ linearizable: true }, testCaller());
      return members.every(({ clientUrls }) => clientUrls.length > 0);
    });
  });
  return cluster;
}

async function listMembers(cluster: EtcdCluster, server = cluster.leader()) {
  return (await server.memberList({ linearizable: true }, testCaller())).members;
}

async function findMemberId(cluster: EtcdCluster, name: string): Promise<string> {
  const member = (await listMembers(cluster)).find(({ peerUrls }) => peerUrls[0] === peerUrlsOf(name)[0]);
  return member?.id ?? '0'.repeat(16);
}

t.test('members publish their names, share one cluster id, and have distinct member ids', async (t) => {
  const cluster = await startCluster(1);
  await cluster.run(async () => {
    const members = await listMembers(cluster);
    t.strictSame(members.map(({ name }) => name).sort(), memberNames);
    for (const { id, clientUrls, isLearner } of members) {
      t.match(id, /^[0-9a-f]{16}$/);
      t.equal(isLearner, false);
      t.equal(clientUrls.length, 1);
    }
    const headers = await Promise.all(
      memberNames.map(async (name) => (await cluster.server(name).status(testCaller())).header),
    );
    t.equal(new Set(headers.map(({ clusterId }) => clusterId)).size, 1);
    t.equal(new Set(headers.map(({ memberId }) => memberId)).size, 3);
  });
});

t.test("a wildcard listen address is advertised as the member's host", async (t) => {
  const initialCluster = { a: { host: 'etcd-a', port: 2380 } };
  const advertisedAddressFor = (host: string) =>
    clientAddress({
      name: 'a',
      initialCluster,
      listen: { host: '0.0.0.0', port: 2380 },
      listenClient: { host, port: 2379 },
    });
  t.strictSame(['0.0.0.0', '::', '10.0.0.1'].map(advertisedAddressFor), [
    { host: 'etcd-a', port: 2379 },
    { host: 'etcd-a', port: 2379 },
    { host: '10.0.0.1', port: 2379 },
  ]);
});

t.test('a new member joins as a learner and is promoted; then the old leader can be removed', async (t) => {
  const cluster = await startCluster(2);
  await cluster.run(async () => {
    for (let i = 0; i < 100; i += 1) await cluster.leader().txn(txnOf(put(`k${i}`, 'x')), testCaller());
    const follower = cluster.follower();
    const { member, members } = await follower.memberAdd(
      { peerUrls: peerUrlsOf('d'), isLearner: true },
      testCaller(),
    );
    t.match(member, { name: '', isLearner: true });
    t.equal(members.length, 4);
    const duplicateMessage = 'etcdserver: Peer URLs already exists';
    t.equal(
      await rejectionMessage(
        follower.memberAdd({ peerUrls: peerUrlsOf('d'), isLearner: true }, testCaller()),
      ),
      duplicateMessage,
    );
    t.equal(
      await rejectionMessage(
        follower.memberAdd({ peerUrls: peerUrlsOf('e'), isLearner: true }, testCaller()),
      ),
      'etcdserver: too many learner members in cluster',
    );
    t.equal(
      await rejectionMessage(follower.memberPromote(member.id, testCaller())),
      'etcdserver: can only promote a learner member which is in sync with leader',
    );
    await cluster.start('d', [...memberNames, 'd'], { initialClusterState: 'existing' });
    await cluster.waitUntil(
      async () =>
        (await rejectionMessage(follower.memberPromote(member.id, testCaller()))) === 'it was not refused',
    );
    t.equal(await readValue(cluster.server('d'), 'k99'), 'x');
    t.equal(
      (await listMembers(cluster, cluster.server('d'))).find(({ id }) => id === member.id)?.isLearner,
      false,
    );
    await cluster.waitUntil(async () => (await listMembers(cluster)).some(({ name }) => name === 'd'));
    t.equal(
      await rejectionMessage(follower.memberPromote(member.id, testCaller())),
      'etcdserver: can only promote a learner member',
    );

    const oldLeader = cluster.leaderName() ?? '';
    await cluster.server('d').memberRemove(await findMemberId(cluster, oldLeader), testCaller());
    cluster.crash(oldLeader);
    await cluster.waitUntil(() => cluster.leaderName() !== undefined);
    t.equal((await listMembers(cluster)).length, 3);
    t.equal(
      await rejectionMessage(cluster.server('d').txn(txnOf(put('after', '1')), testCaller())),
      'it was not refused',
    );
    cluster.crash('d');
    await cluster.start('d', [...memberNames, 'd'], { initialClusterState: 'existing' });
    t.equal(await readValue(cluster.server('d'), 'after'), '1');
    t.equal((await listMembers(cluster, cluster.server('d'))).length, 3);
  });
});

t.test('a member that has missed an addition can vote for the new member', async (t) => {
  const cluster = await startCluster(7);
  await cluster.run(async () => {
    const leaderName = cluster.leaderName() ?? '';
    const [uninformed = '', informed = ''] = memberNames.filter((name) => name !== leaderName);
    const leader = cluster.leader();
    cluster.crash(uninformed);
    const { member } = await leader.memberAdd({ peerUrls: peerUrlsOf('d'), isLearner: true }, testCaller());
    await cluster.start('d', [leaderName, 'd'], { initialClusterState: 'existing' });
    await cluster.waitUntil(
      async () =>
        (await rejectionMessage(leader.memberPromote(member.id, testCaller()))) === 'it was not refused',
    );
    await cluster.waitUntil(() => cluster.members.get('d')?.role === 'follower');
    await listMembers(cluster, cluster.server(informed));
    // Only d receives this write, so only d can win the next election, and it needs both other votes.
    cluster.crash(informed);
    void rejectionMessage(leader.txn(txnOf(put('last', '1')), testCaller()));
    await cluster.wait(50);
    cluster.crash(leaderName);
    await Promise.all([uninformed, informed].map((name) => cluster.start(name, memberNames)));
    await cluster.waitUntil(() => cluster.leaderName() !== undefined);
    t.equal(cluster.leaderName(), 'd');
    t.equal(await readValue(cluster.server(uninformed), 'last'), '1');
  });
});

t.test('changes that are invalid, or could lose the quorum, are refused', async (t) => {
  const cluster = await startCluster(3);
  await cluster.run(async () => {
    const server = cluster.follower();
    const unknownId = '1'.repeat(16);
    t.equal(
      await rejectionMessage(server.memberRemove(unknownId, testCaller())),
      'etcdserver: member not found',
    );
    t.equal(
      await rejectionMessage(server.memberPromote(unknownId, testCaller())),
      'etcdserver: member not found',
    );
    t.equal(
      await rejectionMessage(server.memberUpdate({ id: unknownId, peerUrls: peerUrlsOf('x') }, testCaller())),
      'etcdserver: member not found',
    );
    t.equal(
      await rejectionMessage(server.memberAdd({ peerUrls: ['nonsense'], isLearner: false }, testCaller())),
      'etcdserver: given member URLs are invalid',
    );
    // The voter d is added, but never started.
    await server.memberAdd({ peerUrls: peerUrlsOf('d'), isLearner: false }, testCaller());
    t.equal(
      await rejectionMessage(server.memberAdd({ peerUrls: peerUrlsOf('e'), isLearner: false }, testCaller())),
      'etcdserver: unhealthy cluster',
    );
    const [firstName = '', secondName = ''] = memberNames.filter((name) => cluster.server(name) !== server);
    await server.memberRemove(await findMemberId(cluster, firstName), testCaller());
    await cluster.waitUntil(() => cluster.leaderName() !== undefined);
    t.equal(
      await rejectionMessage(server.memberRemove(await findMemberId(cluster, secondName), testCaller())),
      'etcdserver: re-configuration failed due to not enough started members',
    );
    await server.memberRemove(await findMemberId(cluster, 'd'), testCaller());
    t.equal((await listMembers(cluster)).length, 2);
  });
});

t.test('while a member is down, no voter is added, and only that member can be removed', async (t) => {
  const cluster = await startCluster(6);
  await cluster.run(async () => {
    const [crashedName = '', runningName = ''] = memberNames.filter((name) => name !== cluster.leaderName());
    const ids = {
      down: await findMemberId(cluster, crashedName),
      up: await findMemberId(cluster, runningName),
    };
    cluster.crash(crashedName);
    const tryAddMember = (host: string, isLearner: boolean) =>
      rejectionMessage(cluster.leader().memberAdd({ peerUrls: peerUrlsOf(host), isLearner }, testCaller()));
    // The leader notices an unresponsive member after two election timeouts.
    await cluster.wait(1_000);
    const unhealthyMessage = 'etcdserver: unhealthy cluster';
    t.equal(await tryAddMember('d', false), unhealthyMessage);
    t.equal(await rejectionMessage(cluster.leader().memberRemove(ids.up, testCaller())), unhealthyMessage);
    t.equal(await tryAddMember('d', true), 'it was not refused');
    t.equal(
      await rejectionMessage(cluster.leader().memberRemove(ids.down, testCaller())),
      'it was not refused',
    );
    t.equal(await tryAddMember('e', false), 'it was not refused');
  });
});

t.test('leadership is transferred to the named member', async (t) => {
  const cluster = await startCluster(4);
  await cluster.run(async () => {
    const transferee = memberNames.find((name) => name !== cluster.leaderName()) ?? '';
    await cluster.leader().moveLeader(await findMemberId(cluster, transferee), testCaller());
    await cluster.waitUntil(() => cluster.leaderName() === transferee);
    t.equal(
      await rejectionMessage(cluster.server(transferee).txn(txnOf(put('k', '1')), testCaller())),
      'it was not refused',
    );
  });
});

t.test('a member that moved is reached at its new address once its peer URLs are updated', async (t) => {
  const cluster = await startCluster(5);
  await cluster.run(async () => {
    const name = memberNames.find((other) => other !== cluster.leaderName()) ?? '';
    const id = await findMemberId(cluster, name);
    cluster.crash(name);
    const address = { host: name, port: 2390 };
    const peerUrls = [`https://${name}:2390`];
    await cluster.leader().memberUpdate({ id, peerUrls }, testCaller());
    const updatedMember = (await listMembers(cluster)).find((member) => member.id === id);
    t.strictSame([updatedMember?.peerUrls, updatedMember?.name], [peerUrls, name]);
    await cluster.leader().txn(txnOf(put('k', '1')), testCaller());
    const oldAddresses = Object.fromEntries(memberNames.map((host) => [host, { host, port: 2380 }]));
    const { server } = await cluster.start(name, memberNames, {
      listen: address,
      initialCluster: { ...oldAddresses, [name]: address },
      initialClusterState: 'existing',
    });
    t.equal(await readValue(server, 'k'), '1');
  });
});
