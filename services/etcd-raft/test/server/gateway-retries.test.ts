// etcd's Go client repeats any call, even a write, that ends with DEADLINE_EXCEEDED or CANCELLED before the
// client's own deadline. A pending write must never get one of these codes.

import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { etcdServices } from '@kubelab/store/etcd';
import t from 'tap';
import { startGrpcMember } from './grpc-member.js';

const { put } = etcdServices.kvMethods;
const request = { key: Buffer.from('key'), value: Buffer.from('value') };

t.test('a member leaves the deadline of a write to the client', async (t) => {
  const member = await startGrpcMember(t.testdir());
  t.teardown(() => member.close());
  const txn = member.server.txn.bind(member.server);
  member.server.txn = (...args) => sleep(50).then(() => txn(...args));
  // The header starts no timer in the client. 720 hours overflow a 32-bit number of milliseconds.
  for (const timeout of ['10900u', '720H'])
    await t.resolves(member.request(put, request, { 'grpc-timeout': timeout }), timeout);
});

t.test('a write that is still pending when the member stops ends as UNAVAILABLE', async (t) => {
  const member = await startGrpcMember(t.testdir());
  t.teardown(() => member.close());
  member.server.txn = () => new Promise(() => void member.closeGateway());
  await t.rejects(member.request(put, request), { code: status.UNAVAILABLE });
});
