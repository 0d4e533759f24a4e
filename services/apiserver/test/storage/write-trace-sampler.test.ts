// `WriteTraceSampler` decides which write requests get a recorded trace.

import t from 'tap';
import { type RequestHead, WriteTraceSampler } from '../../src/request/write-trace-sampler.js';
import { admin } from '../harness.js';

const deploymentsPath = '/apis/apps/v1/namespaces/default/deployments';
const makeUser = (name: string, ...groups: string[]) => ({ name, groups });

t.test('user writes are traced; reads, dry runs, Leases, Events and system components are not', async (t) => {
  const sampler = new WriteTraceSampler({ monotonicMs: () => 0 }, 1_000);
  const isTraced = (overrides: Partial<RequestHead>) =>
    sampler.shouldSample({
      method: 'PATCH',
      path: `${deploymentsPath}/web`,
      query: {},
      headers: {},
      user: admin,
      ...overrides,
    });
  t.ok(isTraced({}));
  t.ok(isTraced({ method: 'DELETE', user: makeUser('jane', 'system:authenticated') }));
  t.ok(
    isTraced({ user: makeUser('system:serviceaccount:default:operator') }),
    'a ServiceAccount counts as a user',
  );
  t.ok(
    isTraced({ user: makeUser('dashboard-0'), headers: { 'impersonate-user': 'jane' } }),
    'the dashboard is traced when it impersonates a user',
  );
  t.notOk(isTraced({ method: 'GET' }));
  t.notOk(isTraced({ query: { dryRun: ['All'] } }));
  t.notOk(isTraced({ user: undefined }));
  for (const name of ['system:kube-scheduler', 'system:node:node-1', 'kubelab:chaos-0'])
    t.notOk(isTraced({ user: makeUser(name) }), name);
  t.notOk(isTraced({ user: makeUser('apiserver-1', 'kubelab:apiservers') }));
  t.notOk(isTraced({ path: '/apis/coordination.k8s.io/v1/namespaces/default/leases/mine' }));
  t.notOk(isTraced({ method: 'POST', path: '/api/v1/namespaces/default/events' }));
  t.ok(isTraced({ path: '/api/v1/namespaces/default/configmaps/events' }));
});

t.test('the sampler traces at most the configured number of writes per second', async (t) => {
  let nowMs = 5_000;
  const sampler = new WriteTraceSampler({ monotonicMs: () => nowMs }, 3);
  const countTraced = () => {
    const request = { method: 'POST', path: deploymentsPath, query: {}, headers: {}, user: admin };
    return Array.from({ length: 10 }, () => sampler.shouldSample(request)).filter(Boolean).length;
  };
  t.equal(countTraced(), 3);
  nowMs += 999;
  t.equal(countTraced(), 0);
  nowMs += 1;
  t.equal(countTraced(), 3);
});
