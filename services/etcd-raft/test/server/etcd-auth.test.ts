// Tests etcd's authentication. `rejectionMessage` returns a request's error message, or 'it was not refused'
// if the request succeeds.

import t from 'tap';
import { bytes, EtcdCluster, put, readValue, rejectionMessage, testCaller, txnOf } from './etcd-cluster.js';

const memberNames = ['a', 'b', 'c'];

async function startWithAuth(
  seed: number,
): Promise<{ readonly cluster: EtcdCluster; readonly rootToken: string }> {
  const cluster = new EtcdCluster(seed);
  const rootToken = await cluster.run(async () => {
    await cluster.startAll(memberNames);
    const { auth } = cluster.follower();
    await auth.userAdd({ name: 'root', password: 'secret', noPassword: false }, testCaller());
    await auth.userGrantRole('root', 'root', testCaller());
    await auth.enable(testCaller());
    return (await cluster.leader().auth.authenticate('root', 'secret', testCaller())).token;
  });
  return { cluster, rootToken };
}

t.test('with authentication, users can only do what was granted, at any member', async (t) => {
  const { cluster, rootToken } = await startWithAuth(1);
  await cluster.run(async () => {
    const { auth } = cluster.server('a');
    await auth.roleAdd('app', testCaller(rootToken));
    const key = bytes('app/');
    const rangeEnd = bytes('app0');
    await auth.roleGrantPermission('app', { type: 'readWrite', key, rangeEnd }, testCaller(rootToken));
    await auth.userAdd({ name: 'alice', password: 'pass', noPassword: false }, testCaller(rootToken));
    await auth.userGrantRole('alice', 'app', testCaller(rootToken));
    const { token } = await cluster.server('b').auth.authenticate('alice', 'pass', testCaller());
    const deniedMessage = 'etcdserver: permission denied';
    for (const name of memberNames) {
      const server = cluster.server(name);
      const tryWrite = (keyName: string) =>
        rejectionMessage(server.txn(txnOf(put(keyName, '1')), testCaller(token)));
      t.equal(await tryWrite('app/1'), 'it was not refused');
      t.equal(await tryWrite('other'), deniedMessage);
      t.equal(await readValue(server, 'app/1', token), '1');
      t.equal(await rejectionMessage(readValue(server, 'other', token)), deniedMessage);
      t.equal(
        await rejectionMessage(server.range({ key: bytes('a'), rangeEnd: bytes('z') }, testCaller(token))),
        deniedMessage,
      );
      const wideDelete = { type: 'deleteRange', key: bytes('a'), rangeEnd: bytes('b') } as const;
      t.equal(await rejectionMessage(server.txn(txnOf(wideDelete), testCaller(token))), deniedMessage);
      const sink = { deliver: () => true, writable: async () => undefined, onCanceled: () => undefined };
      t.throws(() => server.watch({ key: bytes('other') }, testCaller(token), sink), {
        message: deniedMessage,
      });
      server.watch({ key, rangeEnd }, testCaller(token), sink).cancel();
      t.equal(await rejectionMessage(server.auth.userList(testCaller(token))), deniedMessage);
      t.strictSame((await server.auth.userGet('alice', testCaller(token))).roles, ['app']);
      t.equal(
        await rejectionMessage(
          server.memberAdd({ peerUrls: ['https://d:1'], isLearner: true }, testCaller(token)),
        ),
        deniedMessage,
      );
      t.equal(await rejectionMessage(server.hash(testCaller(token))), deniedMessage);
      t.equal(
        await rejectionMessage(server.txn(txnOf(put('app/1', '1')), testCaller('forged'))),
        'etcdserver: invalid auth token',
      );
      // Without a token the user is named by the certificate, and no such user exists.
      t.equal(await rejectionMessage(server.txn(txnOf(put('app/1', '1')), testCaller())), deniedMessage);
    }
  });
});

t.test('leases do not bypass permissions', async (t) => {
  const { cluster, rootToken } = await startWithAuth(2);
  await cluster.run(async () => {
    const { auth } = cluster.server('a');
    await auth.roleAdd('app', testCaller(rootToken));
    await auth.roleGrantPermission('app', { type: 'readWrite', key: bytes('mine') }, testCaller(rootToken));
    await auth.userAdd({ name: 'alice', password: '', noPassword: true }, testCaller(rootToken));
    await auth.userGrantRole('alice', 'app', testCaller(rootToken));
    const alice = { ...testCaller(), identity: { commonName: 'alice', organizations: [] } };
    const server = cluster.follower();
    const { id } = await server.leaseGrant({ id: 0n, ttl: 60 }, testCaller(rootToken));
    await server.txn(txnOf(put('roots', '1', id)), testCaller(rootToken));
    const deniedMessage = 'etcdserver: permission denied';
    t.equal(await rejectionMessage(server.leaseRevoke(id, alice)), deniedMessage);
    t.equal(await rejectionMessage(server.leaseTimeToLive({ id, keys: true }, alice)), deniedMessage);
    t.equal(await rejectionMessage(server.txn(txnOf(put('mine', '1', id)), alice)), deniedMessage);
    const aliceLease = await server.leaseGrant({ id: 0n, ttl: 60 }, alice);
    t.equal(
      await rejectionMessage(server.txn(txnOf(put('mine', '1', aliceLease.id)), alice)),
      'it was not refused',
    );
    t.equal(await rejectionMessage(server.leaseRevoke(aliceLease.id, alice)), 'it was not refused');
    const loginFailure = 'etcdserver: authentication failed, invalid user ID or password';
    t.equal(await rejectionMessage(server.auth.authenticate('alice', '', testCaller())), loginFailure);
    await server.auth.userChangePassword('alice', 'new', testCaller(rootToken));
    t.equal(
      await rejectionMessage(server.auth.authenticate('alice', 'new', testCaller())),
      loginFailure,
      'a certificate-only user cannot be given a password',
    );
  });
});

t.test('logins check the password, a new password revokes tokens, and auth can be disabled', async (t) => {
  const { cluster, rootToken } = await startWithAuth(3);
  await cluster.run(async () => {
    const { auth } = cluster.follower();
    const loginFailure = 'etcdserver: authentication failed, invalid user ID or password';
    t.equal(await rejectionMessage(auth.authenticate('root', 'wrong', testCaller())), loginFailure);
    t.equal(await rejectionMessage(auth.authenticate('nobody', 'secret', testCaller())), loginFailure);
    t.match(await auth.status(testCaller(rootToken)), { enabled: true });
    await auth.userChangePassword('root', 'other', testCaller(rootToken));
    t.equal(await rejectionMessage(auth.userList(testCaller(rootToken))), 'etcdserver: invalid auth token');
    const { token } = await auth.authenticate('root', 'other', testCaller());
    t.strictSame((await auth.userList(testCaller(token))).users, ['root']);
    await auth.disable(testCaller(token));
    t.equal(
      await rejectionMessage(auth.authenticate('root', 'other', testCaller())),
      'etcdserver: authentication is not enabled',
    );
    t.equal(
      await rejectionMessage(cluster.leader().txn(txnOf(put('k', '1')), testCaller())),
      'it was not refused',
    );
  });
});
