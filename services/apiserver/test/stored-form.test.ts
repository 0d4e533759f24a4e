import t from 'tap';
import { readyServer } from './harness.js';

const v1 = '/api/v1/namespaces/default';
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const merge = { 'content-type': 'application/merge-patch+json' };
const container = { name: 'c', image: 'i:1' };
const labels = { a: 'b' };

t.test('what is stored and answered agrees with kube-apiserver 1.33', async (t) => {
  const server = await readyServer();
  t.teardown(() => server.stop());
  const make = async (path: string, body: object) => {
    const answer = await server.call('POST', path, { body });
    t.equal(answer.code, 201, String(answer.at('message')));
    return answer;
  };
  const patch = (path: string, body: object) => server.call('PATCH', path, { body, headers: merge });

  t.test('only pods get requests from their limits, and host ports', async (t) => {
    const limited = { ...container, ports: [{ containerPort: 80 }], resources: { limits: { cpu: '1' } } };
    const spec = { hostNetwork: true, containers: [limited] };
    const pod = await make(`${v1}/pods`, { metadata: { name: 'limited' }, spec });
    t.match(pod.at('spec.containers'), [
      { resources: { requests: { cpu: '1' } }, ports: [{ hostPort: 80 }] },
    ]);
    const deployment = await make(deployments, {
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    });
    t.same(deployment.at('spec.template.spec.containers.0.resources'), { limits: { cpu: '1' } });
    t.same(deployment.at('spec.template.spec.containers.0.ports'), [{ containerPort: 80, protocol: 'TCP' }]);
    t.same(deployment.at('status'), {});
  });

  t.test('an empty list does not change an immutable field', async (t) => {
    const selector = await patch(`${deployments}/web`, { spec: { selector: { matchExpressions: [] } } });
    t.same([selector.code, selector.at('metadata.generation')], [200, 1]);
    t.equal((await patch(`${v1}/pods/limited`, { spec: { hostAliases: [], nodeSelector: {} } })).code, 200);
  });

  t.test("a pod's generation counts changes of its spec, but not its binding", async (t) => {
    const zero = { ...container, resources: { requests: { cpu: '0' } } };
    const spec = { containers: [zero], terminationGracePeriodSeconds: -5 };
    const made = await make(`${v1}/pods`, { metadata: { name: 'counted' }, spec });
    t.match(made.json, {
      metadata: { generation: 1 },
      spec: { terminationGracePeriodSeconds: 1 },
      status: { qosClass: 'BestEffort' },
    });
    await make(`${v1}/pods/counted/binding`, { metadata: { name: 'counted' }, target: { name: 'n' } });
    const changed = await patch(`${v1}/pods/counted`, { spec: { activeDeadlineSeconds: 5 } });
    t.equal(changed.at('metadata.generation'), 2);
  });

  t.test('a Job without labels gets all those of its pods', async (t) => {
    const jobs = '/apis/batch/v1/namespaces/default/jobs';
    const spec = {
      template: { metadata: { labels }, spec: { containers: [container], restartPolicy: 'Never' } },
    };
    t.match((await make(jobs, { metadata: { name: 'j' }, spec })).at('metadata.labels'), {
      a: 'b',
      'job-name': 'j',
    });
    t.same((await make(jobs, { metadata: { name: 'k', labels }, spec })).at('metadata.labels'), labels);
  });

  t.test('further defaults', async (t) => {
    const namespace = await make('/api/v1/namespaces', { metadata: { name: 'n' }, spec: { finalizers: [] } });
    t.same(namespace.at('spec.finalizers'), ['kubernetes']);
    const node = await make('/api/v1/nodes', { metadata: { name: 'm' }, spec: { podCIDR: '10.1.0.0/24' } });
    t.same(node.at('spec.podCIDRs'), ['10.1.0.0/24']);
    const spec = { ports: [{ port: 80 }], externalIPs: ['10.9.8.7'] };
    const service = await make(`${v1}/services`, { metadata: { name: 's' }, spec });
    t.equal(service.at('spec.externalTrafficPolicy'), 'Cluster');
  });

  t.test('a client that sends no fields owns none', async (t) => {
    t.equal(
      (await make(`${v1}/configmaps`, { metadata: { name: 'c' } })).at('metadata.managedFields'),
      undefined,
    );
    const applied = await server.call('PATCH', `${v1}/secrets/s`, {
      body: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' } },
      query: { fieldManager: 'm' },
      headers: { 'content-type': 'application/apply-patch+yaml' },
    });
    t.same([applied.code, applied.at('metadata.managedFields') ?? []], [201, []]);
  });

  t.test('some kinds are only replaced with a resourceVersion', async (t) => {
    const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
    const body = { metadata: { name: 'l' }, spec: { holderIdentity: 'a' } };
    const made = await server.call('PUT', `${leases}/l`, { body });
    t.equal(made.code, 201);
    t.match(
      (await server.call('PUT', `${leases}/l`, { body })).at('message'),
      /must be specified for an update/,
    );
    t.equal((await server.call('PUT', `${leases}/l`, { body: made.json })).code, 200);
  });

  t.test('a budget with an empty selector protects all pods', async (t) => {
    const status = { phase: 'Running', podIP: '10.0.0.1', conditions: [{ type: 'Ready', status: 'True' }] };
    t.same((await patch(`${v1}/pods/counted/status`, { status })).at('status.podIPs'), [{ ip: '10.0.0.1' }]);
    const spec = { minAvailable: 1, selector: {} };
    await make('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
      metadata: { name: 'all' },
      spec,
    });
    const body = { metadata: { name: 'counted' } };
    t.equal((await server.call('POST', `${v1}/pods/counted/eviction`, { body })).code, 429);
  });

  t.test('a negative grace period is one second', async (t) => {
    const deleted = await server.call('DELETE', `${v1}/pods/counted`, { body: { gracePeriodSeconds: -1 } });
    t.equal(deleted.at('metadata.deletionGracePeriodSeconds'), 1);
  });

  t.test('deletions', async (t) => {
    await make(`${v1}/resourcequotas`, { metadata: { name: 'q' } });
    const body = { propagationPolicy: 'Orphan', orphanDependents: true };
    const both = await server.call('DELETE', `${v1}/resourcequotas/q`, { body });
    t.match(both.json, { code: 422, details: { kind: 'DeleteOptions' } });
    t.equal((await server.call('DELETE', `${v1}/resourcequotas/q`)).at('kind'), 'ResourceQuota');
  });
});
