import t from 'tap';
import { type ApiResult, eventually, startReadyServer } from '../harness.js';

const namespacePath = '/api/v1/namespaces/default';
const podsPath = `${namespacePath}/pods`;
const configMapsPath = `${namespacePath}/configmaps`;
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const jsonPatchHeaders = { 'content-type': 'application/json-patch+json' };
const dryRunAll = { dryRun: 'All' };
const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;
const makePod = (name: string, containerFields: object = {}, labels: object = {}) => ({
  metadata: { name, labels },
  spec: {
    containers: [{ name: 'c', image: 'i:1', resources: { requests: { cpu: '100m' } }, ...containerFields }],
  },
});

t.test('writing', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const create = async (path: string, body: object) => {
    const response = await call('POST', path, { body });
    t.equal(response.code, 201, codeAndMessage(response));
    return response;
  };

  t.test('a dry run writes nothing', async (t) => {
    await create(configMapsPath, { metadata: { name: 'kept' }, data: { a: '1' } });
    await create(podsPath, makePod('kept'));
    const readState = async () => [
      (await call('GET', `${configMapsPath}/kept`)).text,
      (await call('GET', `${podsPath}/kept`)).text,
      (await call('GET', configMapsPath)).at('items.length'),
    ];
    const initialState = await readState();
    const body = { metadata: { name: 'new' }, data: {} };
    t.equal((await call('POST', configMapsPath, { body, query: dryRunAll })).code, 201);
    t.equal(
      (
        await call('PUT', `${configMapsPath}/kept`, {
          body: { metadata: { name: 'kept' } },
          query: dryRunAll,
        })
      ).code,
      200,
    );
    const patch = { data: { a: '2' } };
    const patched = await call('PATCH', `${configMapsPath}/kept`, {
      body: patch,
      headers: mergePatchHeaders,
      query: dryRunAll,
    });
    t.match(patched.json, patch, 'the response shows the patched object');
    const applyHeaders = { 'content-type': 'application/apply-patch+yaml' };
    const applyConfiguration = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'kept' },
      data: { b: '1' },
    };
    const query = { ...dryRunAll, fieldManager: 'm' };
    t.equal(
      (
        await call('PATCH', `${configMapsPath}/kept`, {
          body: applyConfiguration,
          headers: applyHeaders,
          query,
        })
      ).code,
      200,
    );
    t.equal((await call('DELETE', `${configMapsPath}/kept`, { query: dryRunAll })).code, 200);
    t.equal(
      (await call('DELETE', `${configMapsPath}/kept`, { body: { dryRun: ['All'] } })).code,
      200,
      'dryRun in the body',
    );
    t.equal((await call('DELETE', configMapsPath, { body: { dryRun: ['All'] } })).code, 200);
    const binding = { metadata: { name: 'kept' }, target: { kind: 'Node', name: 'n' } };
    t.equal((await call('POST', `${podsPath}/kept/binding`, { body: binding, query: dryRunAll })).code, 201);
    t.equal(
      (
        await call('POST', `${podsPath}/kept/eviction`, {
          body: { metadata: { name: 'kept' } },
          query: dryRunAll,
        })
      ).code,
      201,
    );
    const status = { status: { phase: 'Running' } };
    t.equal(
      (
        await call('PATCH', `${podsPath}/kept/status`, {
          body: status,
          headers: mergePatchHeaders,
          query: dryRunAll,
        })
      ).code,
      200,
    );
    t.strictSame(await readState(), initialState);
    const service = {
      metadata: { name: 's' },
      spec: { type: 'NodePort', ports: [{ port: 1, nodePort: 30_001 }] },
    };
    t.equal((await call('POST', `${namespacePath}/services`, { body: service, query: dryRunAll })).code, 201);
    t.equal(
      (await call('POST', `${namespacePath}/services`, { body: service })).code,
      201,
      'the port was not allocated',
    );
    t.match(
      codeAndMessage(await call('POST', configMapsPath, { body, query: { dryRun: 'Some' } })),
      /^422 CreateOptions.meta.k8s.io "" is invalid: dryRun: Unsupported value: \["Some"\]: supported values: "All"$/,
    );
  });

  t.test('a write with a failed UID or resourceVersion precondition gets 409', async (t) => {
    const created = await create(configMapsPath, { metadata: { name: 'p' } });
    const uid = created.at('metadata.uid');
    const deleteWith = (preconditions: object) =>
      call('DELETE', `${configMapsPath}/p`, { body: { preconditions } });
    t.equal(
      codeAndMessage(await deleteWith({ uid: 'other' })),
      '409 Operation cannot be fulfilled on ConfigMap "p": the UID in the precondition (other) does not match ' +
        `the UID in record (${uid}). The object might have been deleted and then recreated`,
    );
    t.match(
      codeAndMessage(await deleteWith({ resourceVersion: '1' })),
      /^409 .*the ResourceVersion in the precondition \(1\) does not match .* in record \(\d+\)\. .* modified$/,
    );
    t.match(
      codeAndMessage(
        await call('PUT', `${configMapsPath}/p`, { body: { metadata: { name: 'p', resourceVersion: '1' } } }),
      ),
      /^409 .*the object has been modified; please apply your changes to the latest version and try again$/,
    );
    t.match(
      codeAndMessage(
        await call('PUT', `${configMapsPath}/p`, { body: { metadata: { name: 'p', uid: 'other' } } }),
      ),
      /^409 .*UID in precondition: other/,
    );
    t.equal(
      (await call('PUT', `${configMapsPath}/p`, { body: { metadata: { name: 'p' } } })).code,
      200,
      'without a version the last writer wins',
    );
    const versionZeroBody = { metadata: { name: 'p', resourceVersion: '0' } };
    t.equal(
      (await call('PUT', `${configMapsPath}/p`, { body: versionZeroBody })).code,
      200,
      'resourceVersion 0 makes the update unconditional',
    );
  });

  t.test('finalizers block deletion, and a propagation policy adds its own finalizer', async (t) => {
    await create(configMapsPath, { metadata: { name: 'f', finalizers: ['e.com/x'] } });
    const deleteResponse = await call('DELETE', `${configMapsPath}/f`, {
      body: { propagationPolicy: 'Foreground' },
    });
    t.strictSame(deleteResponse.at('metadata.finalizers'), ['e.com/x', 'foregroundDeletion']);
    t.match(deleteResponse.at('metadata.deletionTimestamp'), /Z$/);
    t.equal(deleteResponse.at('metadata.deletionGracePeriodSeconds'), 0);
    const addFinalizerPatch = { metadata: { finalizers: ['e.com/x', 'e.com/y', 'foregroundDeletion'] } };
    t.match(
      codeAndMessage(
        await call('PATCH', `${configMapsPath}/f`, { body: addFinalizerPatch, headers: mergePatchHeaders }),
      ),
      /^422 .*no new finalizers can be added if the object is being deleted, found new finalizers \[\]string\{"e.com\/y"\}/,
    );
    await call('PATCH', `${configMapsPath}/f`, {
      body: { metadata: { finalizers: null } },
      headers: mergePatchHeaders,
    });
    t.equal((await call('GET', `${configMapsPath}/f`)).code, 404);
    await create(configMapsPath, { metadata: { name: 'o' } });
    const orphanResponse = await call('DELETE', `${configMapsPath}/o`, {
      query: { propagationPolicy: 'Orphan' },
    });
    t.strictSame(orphanResponse.at('metadata.finalizers'), ['orphan']);
    await create(configMapsPath, { metadata: { name: 'older' } });
    const legacyOptionResponse = await call('DELETE', `${configMapsPath}/older`, {
      body: { orphanDependents: true },
    });
    t.strictSame(
      legacyOptionResponse.at('metadata.finalizers'),
      ['orphan'],
      'the deprecated orphanDependents option has the same effect',
    );
    t.match(
      codeAndMessage(await call('DELETE', `${configMapsPath}/o`, { query: { propagationPolicy: 'Maybe' } })),
      /propagationPolicy: Unsupported value: "Maybe"/,
    );
  });

  t.test('pods are deleted with a grace period; a collection is deleted by labels', async (t) => {
    await create(podsPath, makePod('bound'));
    await call('POST', `${podsPath}/bound/binding`, {
      body: { metadata: { name: 'bound' }, target: { name: 'n' } },
    });
    const secondBinding = await call('POST', `${podsPath}/bound/binding`, {
      body: { metadata: { name: 'bound' }, target: { name: 'm' } },
    });
    t.equal(
      codeAndMessage(secondBinding),
      '409 Operation cannot be fulfilled on pods/binding "bound": pod bound is already assigned to node "n"',
    );
    const terminatingPod = await call('DELETE', `${podsPath}/bound`);
    t.equal(terminatingPod.at('metadata.deletionGracePeriodSeconds'), 30);
    const shorterGraceResponse = await call('DELETE', `${podsPath}/bound`, {
      query: { gracePeriodSeconds: '5' },
    });
    t.equal(shorterGraceResponse.at('metadata.deletionGracePeriodSeconds'), 5);
    const longerGraceResponse = await call('DELETE', `${podsPath}/bound`, {
      query: { gracePeriodSeconds: '50' },
    });
    t.equal(
      longerGraceResponse.at('metadata.deletionGracePeriodSeconds'),
      5,
      'the grace period cannot be extended',
    );
    t.equal((await call('DELETE', `${podsPath}/bound`, { query: { gracePeriodSeconds: '0' } })).code, 200);
    t.equal((await call('GET', `${podsPath}/bound`)).code, 404);
    for (const color of ['red', 'blue'])
      await create(configMapsPath, { metadata: { name: color, labels: { color } } });
    await call('DELETE', configMapsPath, { query: { labelSelector: 'color=red' } });
    t.equal((await call('GET', `${configMapsPath}/red`)).code, 404);
    t.equal((await call('GET', `${configMapsPath}/blue`)).code, 200);
  });

  t.test('generation counts changes of the spec, managedFields name the manager', async (t) => {
    const path = '/apis/apps/v1/namespaces/default/deployments';
    const template = { metadata: { labels: { a: 'b' } }, spec: makePod('x').spec };
    const created = await create(path, {
      metadata: { name: 'd' },
      spec: { selector: { matchLabels: { a: 'b' } }, template },
    });
    t.equal(created.at('metadata.generation'), 1);
    const labelResponse = await call('PATCH', `${path}/d`, {
      body: { metadata: { labels: { x: 'y' } } },
      headers: mergePatchHeaders,
    });
    t.equal(labelResponse.at('metadata.generation'), 1);
    const body = { metadata: { annotations: { a: 'b' } }, status: { observedGeneration: 1 } };
    const status = await call('PATCH', `${path}/d/status`, {
      body,
      headers: mergePatchHeaders,
      query: { fieldManager: 'controller' },
    });
    t.equal(status.at('metadata.generation'), 1);
    t.strictSame(status.at('metadata.annotations'), { a: 'b' }, 'a status write can change annotations');
    const scaleResponse = await call('PATCH', `${path}/d/scale`, {
      body: { spec: { replicas: 3 } },
      headers: mergePatchHeaders,
    });
    t.equal(scaleResponse.at('spec.replicas'), 3);
    const currentDeployment = await call('GET', `${path}/d`);
    t.equal(currentDeployment.at('metadata.generation'), 2);
    const fields = currentDeployment.at('metadata.managedFields');
    const writers = (Array.isArray(fields) ? fields : []).map((entry) => [
      entry.manager,
      entry.subresource ?? '',
    ]);
    t.ok(writers.some(([manager, subresource]) => manager === 'controller' && subresource === 'status'));
    t.ok(writers.some(([, subresource]) => subresource === 'scale'));
    t.match(
      codeAndMessage(
        await call('PATCH', `${path}/d`, {
          body: { spec: { selector: { matchLabels: { a: 'c' } } } },
          headers: mergePatchHeaders,
        }),
      ),
      /^422 .*spec.selector: Invalid value: .*: field is immutable/,
    );
  });

  t.test('only a strategic merge patch may name another kind and version', async (t) => {
    const deploymentsPath = '/apis/apps/v1/namespaces/default/deployments';
    const spec = { selector: { matchLabels: { a: 'b' } }, template: makePod('typed', {}, { a: 'b' }) };
    await create(deploymentsPath, { metadata: { name: 'typed' }, spec });
    const body = { apiVersion: 'other/v1', kind: 'Other', spec: { replicas: 3 } };
    const headers = { 'content-type': 'application/strategic-merge-patch+json' };
    for (const [subresource, apiVersion, kind] of [
      ['/scale', 'autoscaling/v1', 'Scale'],
      ['', 'apps/v1', 'Deployment'],
    ]) {
      const path = `${deploymentsPath}/typed${subresource}`;
      t.has((await call('PATCH', path, { body, headers })).json, { apiVersion, kind, spec: { replicas: 3 } });
      t.equal((await call('PATCH', path, { body, headers: mergePatchHeaders })).code, 422);
    }
  });

  t.test('evictions are granted one at a time, as the budget allows', async (t) => {
    const budgetsPath = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    await create(budgetsPath, {
      metadata: { name: 'b' },
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'a' } } },
    });
    const createRunningPod = async (name: string) => {
      await create(podsPath, makePod(name, {}, { app: 'a' }));
      await create(`${podsPath}/${name}/binding`, {
        metadata: { name },
        target: { kind: 'Node', name: 'n' },
      });
      const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
      await call('PATCH', `${podsPath}/${name}/status`, { body: { status }, headers: mergePatchHeaders });
    };
    await createRunningPod('one');
    await createRunningPod('two');
    const evict = (name: string) =>
      call('POST', `${podsPath}/${name}/eviction`, { body: { metadata: { name } } });
    await eventually('the budget is in effect', async () => (await evict('one')).code === 429);
    t.match((await evict('one')).json, {
      code: 429,
      message: "Cannot evict pod as it would violate the pod's disruption budget.",
      details: {
        causes: [
          {
            reason: 'DisruptionBudget',
            message: 'The disruption budget b is still being processed by the server.',
          },
        ],
        retryAfterSeconds: 10,
      },
    });
    const budgetStatus = {
      observedGeneration: 1,
      disruptionsAllowed: 1,
      currentHealthy: 2,
      desiredHealthy: 1,
      expectedPods: 2,
    };
    await call('PATCH', `${budgetsPath}/b/status`, {
      body: { status: budgetStatus },
      headers: mergePatchHeaders,
    });
    const responses = [];
    await eventually('the eviction is allowed', async () => {
      const response = await evict('one');
      responses.push(response);
      return response.code === 201;
    });
    const conditionsOf = async (name: string) =>
      (await call('GET', `${podsPath}/${name}`)).at('status.conditions');
    const disruptionCondition = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' };
    t.match(await conditionsOf('one'), [{ type: 'Ready' }, disruptionCondition]);
    t.match(codeAndMessage(await evict('two')), '429 Cannot evict pod');
    t.match(await conditionsOf('two'), [{ type: 'Ready' }]);
    t.match(
      (await evict('two')).at('details.causes.0.message'),
      'The disruption budget b needs 1 healthy pods and has 2 currently',
    );
    t.match((await call('GET', `${budgetsPath}/b`)).at('status'), {
      disruptionsAllowed: 0,
      disruptedPods: { one: /Z$/ },
    });
  });

  t.test('subresources add containers to a running pod, and resize it', async (t) => {
    await create(podsPath, makePod('live'));
    const debugPatch = {
      spec: { ephemeralContainers: [{ name: 'debug', image: 'busybox', targetContainerName: 'c' }] },
    };
    const strategicPatchHeaders = { 'content-type': 'application/strategic-merge-patch+json' };
    const addResponse = await call('PATCH', `${podsPath}/live/ephemeralcontainers`, {
      body: debugPatch,
      headers: strategicPatchHeaders,
    });
    t.equal(addResponse.code, 200, codeAndMessage(addResponse));
    t.match(addResponse.at('spec.ephemeralContainers.0'), { name: 'debug', imagePullPolicy: 'Always' });
    const removePatch = [{ op: 'remove', path: '/spec/ephemeralContainers' }];
    t.match(
      codeAndMessage(
        await call('PATCH', `${podsPath}/live/ephemeralcontainers`, {
          body: removePatch,
          headers: jsonPatchHeaders,
        }),
      ),
      /^422 .*spec.ephemeralContainers: Forbidden: existing ephemeral containers "debug" may not be removed/,
    );
    t.match(
      codeAndMessage(
        await call('PATCH', `${podsPath}/live`, {
          body: { spec: { hostname: 'x' } },
          headers: mergePatchHeaders,
        }),
      ),
      /^422 .*pod updates may not change fields other than/,
    );
    const resize = (resources: object) =>
      call('PATCH', `${podsPath}/live/resize`, {
        body: { spec: { containers: [{ name: 'c', resources }] } },
        headers: strategicPatchHeaders,
      });
    const resizedPod = await resize({ requests: { cpu: '200m' } });
    t.equal(resizedPod.at('spec.containers.0.resources.requests.cpu'), '200m', codeAndMessage(resizedPod));
    t.match(
      codeAndMessage(
        await resize({ limits: { cpu: '200m', memory: '1Mi' }, requests: { cpu: '200m', memory: '1Mi' } }),
      ),
      /Pod QOS Class may not change as a result of resizing/,
    );
    t.match(
      codeAndMessage(await resize({ requests: { 'ephemeral-storage': '1' } })),
      /only cpu and memory resources are mutable/,
    );
  });
});

t.test('concurrent creates with generateName get distinct names', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const created = await Promise.all(
    Array.from({ length: 20 }, () =>
      server.call('POST', configMapsPath, { body: { metadata: { generateName: 'g-' } } }),
    ),
  );
  t.equal(new Set(created.map((response) => response.at('metadata.name'))).size, 20);
});

t.test('if a generated name exists, another one is generated, for up to eight attempts', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { random } = server.world;
  const realInt = random.int.bind(random);
  // A name has five random characters, so every five zeros give the name g-bbbbb.
  const createWithCollisions = (count: number) => {
    let zerosLeft = 5 * count;
    random.int = (maxExclusive) => (zerosLeft-- > 0 ? 0 : realInt(maxExclusive));
    return server.call('POST', configMapsPath, { body: { metadata: { generateName: 'g-' } } });
  };
  t.teardown(() => {
    random.int = realInt;
  });
  t.equal((await createWithCollisions(1)).at('metadata.name'), 'g-bbbbb');
  const retried = await createWithCollisions(7);
  t.equal(retried.code, 201);
  t.not(retried.at('metadata.name'), 'g-bbbbb');
  t.match(await createWithCollisions(8), { code: 409, text: /not able to generate a unique name/ });
});
