// Tests two apiservers that share a store, while the caches of one of them receive no changes.

import t, { type Test } from 'tap';
import { cronTabNames, cronTabsPath, makeCrd, makeCronTab } from '../extensions/cron-tabs.js';
import { FaultyStore } from '../faulty-store.js';
import { eventually, startReadyServer } from '../harness.js';

const namespacesPath = '/api/v1/namespaces';
const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const crdPath = `${crdsPath}/crontabs.stable.example.com`;
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const cronTabSpec = { cronSpec: '* * * * *' };

const current = await startReadyServer();
const laggingStore = new FaultyStore(current.store.retain(), {
  keepsTraces: current.store.keepsTraces,
  onClosed: async () => {},
});
const lagging = await startReadyServer(laggingStore, 'apiserver-1');
t.teardown(() => Promise.all([lagging.stop(), current.stop()]));

const named = (name: string) => ({ body: { metadata: { name } } });
const exists = async (path: string) => (await current.call('GET', path)).code === 200;

/** Lets the lagging apiserver catch up, and then withholds all changes until the test ends. */
async function startLag(t: Test): Promise<void> {
  for (const resource of ['namespaces', 'limitranges', 'resourcequotas'])
    await lagging.call('GET', `/api/v1/${resource}`);
  t.teardown(laggingStore.holdWatches());
}

async function finalizeNamespace(name: string): Promise<void> {
  await current.call('PUT', `${namespacesPath}/${name}/finalize`, {
    body: { metadata: { name }, spec: { finalizers: [] } },
  });
}

async function createCrd(): Promise<void> {
  await current.call('POST', crdsPath, { body: makeCrd(cronTabNames) });
  await eventually('the CRD is served', () => exists(cronTabsPath));
}

t.test('a create depends on the state of its namespace in the store', async (t) => {
  const createConfigMap = (name: string) =>
    lagging.call('POST', `${namespacesPath}/shop/configmaps`, named(name));
  await current.call('POST', namespacesPath, named('shop'));
  await startLag(t);
  await current.call('PATCH', `${namespacesPath}/shop`, {
    headers: mergePatchHeaders,
    body: { metadata: { labels: { a: 'b' } } },
  });
  t.equal((await createConfigMap('changed')).code, 201);
  await current.call('DELETE', `${namespacesPath}/shop`);
  t.equal((await createConfigMap('terminating')).at('details.causes.0.reason'), 'NamespaceTerminating');
  await finalizeNamespace('shop');
  t.equal((await createConfigMap('removed')).code, 404);
});

t.test('a recreated namespace accepts objects, although the cache shows it as terminating', async (t) => {
  await current.call('POST', namespacesPath, named('again'));
  await current.call('DELETE', `${namespacesPath}/again`);
  await startLag(t);
  await finalizeNamespace('again');
  await current.call('POST', namespacesPath, named('again'));
  t.equal((await lagging.call('POST', `${namespacesPath}/again/configmaps`, named('a'))).code, 201);
});

t.test('a new quota and a new LimitRange apply before they reach the cache', async (t) => {
  const path = `${namespacesPath}/limited`;
  await current.call('POST', namespacesPath, named('limited'));
  await current.call('POST', `${path}/serviceaccounts`, named('default'));
  await startLag(t);
  const limits = [{ type: 'Container', default: { cpu: '1' } }];
  await current.call('POST', `${path}/limitranges`, { body: { metadata: { name: 'a' }, spec: { limits } } });
  const pod = await lagging.call('POST', `${path}/pods`, {
    body: { metadata: { name: 'a' }, spec: { containers: [{ name: 'a', image: 'a' }] } },
  });
  t.equal(pod.at('spec.containers.0.resources.limits.cpu'), '1');
  const hard = { configmaps: '0' };
  const quota = { metadata: { name: 'a' }, spec: { hard }, status: { hard, used: hard } };
  await current.call('POST', `${path}/resourcequotas`, { body: quota });
  await current.call('PUT', `${path}/resourcequotas/a/status`, { body: quota });
  t.match((await lagging.call('POST', `${path}/configmaps`, named('a'))).at('message'), /exceeded quota/);
});

t.test('a create depends on the state of its CRD in the store', async (t) => {
  const createCronTab = (name: string) =>
    lagging.call('POST', cronTabsPath, { body: makeCronTab(name, cronTabSpec) });
  await createCrd();
  const body = {
    ...makeCronTab('held', cronTabSpec),
    metadata: { name: 'held', finalizers: ['example.com/hold'] },
  };
  t.equal((await lagging.call('POST', cronTabsPath, { body })).code, 201);
  await startLag(t);
  await current.call('DELETE', crdPath);
  t.match((await createCronTab('terminating')).at('message'), /custom resource definition is terminating/);
  await current.call('PATCH', `${cronTabsPath}/held`, {
    headers: mergePatchHeaders,
    body: { metadata: { finalizers: null } },
  });
  await eventually('the CRD is removed', async () => !(await exists(crdPath)));
  t.equal((await createCronTab('removed')).code, 404);
});

t.test("a late cleanup of a deleted CRD spares its successor's objects", async (t) => {
  await createCrd();
  const body = {
    ...makeCronTab('held', cronTabSpec),
    metadata: { name: 'held', finalizers: ['example.com/hold'] },
  };
  await current.call('POST', cronTabsPath, { body });
  await current.call('DELETE', crdPath);
  await startLag(t);
  await current.call('PATCH', `${cronTabsPath}/held`, {
    headers: mergePatchHeaders,
    body: { metadata: { finalizers: null } },
  });
  // The lagging apiserver repeats its cleanup every 500 ms, until it has seen the CRD disappear.
  laggingStore.isUnavailable = true;
  await eventually('the CRD is removed', async () => !(await exists(crdPath)));
  await createCrd();
  await current.call('POST', cronTabsPath, { body: makeCronTab('new', cronTabSpec) });
  laggingStore.isUnavailable = false;
  await current.world.timers.sleep(700);
  t.ok(await exists(`${cronTabsPath}/new`));
});

t.test('an eviction and a list see a budget that has not reached the cache', async (t) => {
  const path = `${namespacesPath}/default/pods`;
  const budgetsPath = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
  const body = { metadata: { name: 'guarded' }, spec: { containers: [{ name: 'a', image: 'a' }] } };
  await current.call('POST', path, { body });
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await current.call('PATCH', `${path}/guarded/status`, { headers: mergePatchHeaders, body: { status } });
  await lagging.call('GET', budgetsPath);
  await startLag(t);
  await current.call('POST', budgetsPath, {
    body: { metadata: { name: 'all' }, spec: { selector: {}, maxUnavailable: 0 } },
  });
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'guarded' } };
  t.equal((await lagging.call('POST', `${path}/guarded/eviction`, { body: eviction })).code, 429);
  t.equal((await lagging.call('GET', budgetsPath)).at('items.0.metadata.name'), 'all');
});
