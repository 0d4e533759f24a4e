import t from 'tap';
import type { UserInfo } from '../../src/index.js';
import { eventually, startReadyServer } from '../harness.js';

const nodeUser = (name: string): UserInfo => ({
  name: `system:node:${name}`,
  groups: ['system:nodes', 'system:authenticated'],
});
const asNode1 = { user: nodeUser('node-1') };
const asNode2 = { user: nodeUser('node-2') };
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };

/** https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/#noderestriction */
t.test('a kubelet may write its own objects only', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const podsPath = '/api/v1/namespaces/default/pods';
  const messageOf = async (response: ReturnType<typeof call>) => (await response).at('message');
  const registration = await call('POST', '/api/v1/nodes', {
    ...asNode1,
    body: { metadata: { name: 'node-1' } },
  });
  const nodeUid = registration.at('metadata.uid');

  t.test('a kubelet may create its Node, without role labels and without changing taints', async (t) => {
    t.equal(registration.code, 201);
    const createNode = (name: string, labels: object = {}) =>
      messageOf(call('POST', '/api/v1/nodes', { ...asNode1, body: { metadata: { name, labels } } }));
    t.equal(
      await createNode('node-2'),
      'nodes "node-2" is forbidden: node "node-1" is not allowed to modify node "node-2"',
    );
    const patchNode = (body: object, path = '/api/v1/nodes/node-1') =>
      call('PATCH', path, { ...asNode1, headers: mergePatchHeaders, body });
    t.equal(
      (await patchNode({ metadata: { labels: { 'kubernetes.io/os': 'linux', mine: 'yes' } } })).code,
      200,
    );
    const labels = { 'node-restriction.kubernetes.io/zone': 'a', 'x.k8s.io/y': 'b' };
    t.equal(
      await messageOf(patchNode({ metadata: { labels } })),
      'nodes "node-1" is forbidden: is not allowed to modify labels: node-restriction.kubernetes.io/zone, x.k8s.io/y',
    );
    t.equal(
      await messageOf(patchNode({ spec: { taints: [] } })),
      'nodes "node-1" is forbidden: node "node-1" is not allowed to modify taints',
    );
    t.equal((await patchNode({ status: { phase: 'Running' } }, '/api/v1/nodes/node-1/status')).code, 200);
    const otherNodeResponse = await call('PATCH', '/api/v1/nodes/node-1/status', {
      ...asNode2,
      headers: mergePatchHeaders,
      body: {},
    });
    t.equal(
      otherNodeResponse.at('message'),
      'nodes "node-1" is forbidden: node "node-2" is not allowed to modify node "node-1"',
    );
    t.equal(
      await createNode('node-1', { 'node-role.kubernetes.io/master': '' }),
      'nodes "node-1" is forbidden: node "node-1" is not allowed to set the following labels: node-role.kubernetes.io/master',
    );
  });

  t.test('a kubelet may write only its own Lease', async (t) => {
    const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
    const createLease = (name: string) =>
      call('POST', leasesPath, { ...asNode1, body: { metadata: { name }, spec: {} } });
    t.equal((await createLease('node-1')).code, 201);
    t.match(
      await messageOf(createLease('node-2')),
      /: can only access node lease with the same name as the requesting node$/,
    );
  });

  t.test('a kubelet may write the status of its pods, and delete them', async (t) => {
    const body = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'nginx' }] } };
    await call('POST', podsPath, { body });
    await call('POST', `${podsPath}/p/binding`, { body: { target: { kind: 'Node', name: 'node-1' } } });
    const patchStatus = (caller: typeof asNode1, change: object) =>
      call('PATCH', `${podsPath}/p/status`, { ...caller, headers: mergePatchHeaders, body: change });
    t.equal((await patchStatus(asNode1, { status: { phase: 'Running' } })).code, 200);
    t.equal(
      await messageOf(patchStatus(asNode2, { status: { phase: 'Failed' } })),
      'pods "p" is forbidden: node "node-2" can only update pod status for pods with spec.nodeName set to itself',
    );
    t.equal(
      await messageOf(call('DELETE', `${podsPath}/p`, asNode2)),
      'pods "p" is forbidden: node "node-2" can only delete pods with spec.nodeName set to itself',
    );
    t.equal(
      (await call('POST', `${podsPath}/p/eviction`, { ...asNode2, body: { metadata: { name: 'p' } } })).code,
      403,
    );
    t.equal(
      (await call('DELETE', `${podsPath}/p`, { ...asNode1, query: { gracePeriodSeconds: '0' } })).code,
      200,
    );
  });

  t.test(
    'a kubelet may create only mirror pods that its Node owns and that use no Secrets or PVCs',
    async (t) => {
      const owner = { apiVersion: 'v1', kind: 'Node', name: 'node-1', uid: nodeUid, controller: true };
      const createMirrorPod = (overrides: { owners?: object[]; mirror?: boolean; spec?: object }) =>
        call('POST', podsPath, {
          ...asNode1,
          body: {
            metadata: {
              name: 'static',
              ownerReferences: overrides.owners ?? [owner],
              ...(overrides.mirror === false ? {} : { annotations: { 'kubernetes.io/config.mirror': 'x' } }),
            },
            spec: { nodeName: 'node-1', containers: [{ name: 'c', image: 'nginx' }], ...overrides.spec },
          },
        });
      const errorPrefix = 'node "node-1" can only create pods with';
      const secretVolume = { name: 'v', secret: { secretName: 's' } };
      const claimVolume = { name: 'v', persistentVolumeClaim: { claimName: 'c' } };
      const cases: readonly (readonly [Parameters<typeof createMirrorPod>[0], string])[] = [
        [
          { mirror: false },
          'pod does not have "kubernetes.io/config.mirror" annotation, node "node-1" can only create mirror pods',
        ],
        [{ spec: { nodeName: 'node-2' } }, `${errorPrefix} spec.nodeName set to itself`],
        [{ owners: [] }, `${errorPrefix} an owner reference set to itself`],
        [
          { owners: [owner, { ...owner, uid: 'x', controller: false }] },
          `${errorPrefix} a single owner reference set to itself`,
        ],
        [{ owners: [{ ...owner, name: 'node-2' }] }, `${errorPrefix} an owner reference set to itself`],
        [
          { owners: [{ ...owner, controller: false }] },
          `${errorPrefix} a controller owner reference set to itself`,
        ],
        [
          { owners: [{ ...owner, blockOwnerDeletion: true }] },
          'node "node-1" must not set blockOwnerDeletion on an owner reference',
        ],
        [{ owners: [{ ...owner, uid: 'x' }] }, `node node-1 UID mismatch: expected x got ${nodeUid}`],
        [{ spec: { volumes: [secretVolume] } }, 'a mirror pod may not reference secrets'],
        [
          { spec: { volumes: [claimVolume] } },
          'node "node-1" can not create pods that reference persistentvolumeclaims',
        ],
      ];
      for (const [overrides, reason] of cases)
        t.equal(await messageOf(createMirrorPod(overrides)), `pods "static" is forbidden: ${reason}`);
    },
  );

  t.test('a kubelet may request tokens only for its own pods', async (t) => {
    const accountsPath = '/api/v1/namespaces/default/serviceaccounts';
    await call('POST', accountsPath, { body: { metadata: { name: 'runner' } } });
    const sources = [
      { serviceAccountToken: { path: 'token' } },
      { serviceAccountToken: { path: 'vault', audience: 'vault' } },
    ];
    const spec = {
      serviceAccountName: 'runner',
      containers: [{ name: 'c', image: 'nginx' }],
      volumes: [{ name: 't', projected: { sources } }],
    };
    for (const [name, nodeName] of [
      ['here', 'node-1'],
      ['there', 'node-2'],
    ]) {
      await call('POST', podsPath, { body: { metadata: { name }, spec } });
      await call('POST', `${podsPath}/${name}/binding`, {
        body: { target: { kind: 'Node', name: nodeName } },
      });
    }
    const uidOf = async (name: string) => (await call('GET', `${podsPath}/${name}`)).at('metadata.uid');
    const [node1PodUid, node2PodUid] = [await uidOf('here'), await uidOf('there')];
    const requestToken = (ref?: object, audiences: readonly string[] = []) => {
      const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', ...ref };
      const body = { spec: ref === undefined ? {} : { audiences, boundObjectRef } };
      return call('POST', `${accountsPath}/runner/token`, { ...asNode1, body });
    };
    await eventually(
      'the apiserver has seen the bound pods',
      async () => (await requestToken({ name: 'here', uid: node1PodUid })).code === 201,
    );
    const cases: readonly (readonly [object | undefined, string])[] = [
      [undefined, 'node requested token not bound to a pod'],
      [{ kind: 'Secret', name: 's', uid: 'x' }, 'node requested token not bound to a pod'],
      [{ name: 'here' }, 'node requested token with a pod binding without a uid'],
      [
        { name: 'here', uid: 'x' },
        'the UID in the bound object reference (x) does not match the UID in record. ' +
          'The object might have been deleted and then recreated',
      ],
      [
        { name: 'there', uid: node2PodUid },
        'node requested token bound to a pod scheduled on a different node',
      ],
    ];
    for (const [ref, reason] of cases)
      t.equal(await messageOf(requestToken(ref)), `serviceaccounts "runner" is forbidden: ${reason}`);
    const node1PodRef = { name: 'here', uid: node1PodUid };
    t.equal((await requestToken(node1PodRef, ['vault'])).code, 201);
    t.equal(
      await messageOf(requestToken(node1PodRef, ['elsewhere'])),
      'serviceaccounts "runner" is forbidden: audience "elsewhere" not found in pod spec volume, ' +
        'system:node:node-1 is not authorized to request tokens for this audience',
    );
    t.equal((await requestToken(node1PodRef, ['vault', 'elsewhere'])).code, 403);
    t.match(
      await messageOf(call('POST', `${accountsPath}/other/token`, { ...asNode1, body: { spec: {} } })),
      /no relationship found between node 'node-1' and this object$/,
    );
  });
});
