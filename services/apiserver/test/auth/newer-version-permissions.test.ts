import { X509Certificate } from 'node:crypto';
import { timestamp } from '@kubelab/api';
import { createAuthority, signCsr } from '@kubelab/pki';
import t from 'tap';
import { parseRule } from '../../src/auth/roles/rules.js';
import { startServerWithVersion } from '../harness.js';
import { commonNameAttribute, createCsr } from './certificate-requests.js';

const namespacePath = '/api/v1/namespaces/default';
const certificatesPath = '/apis/certificates.k8s.io/v1';
const signerName = 'example.com/pods';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };

t.test('authorization rules of the features added in Kubernetes 1.36 and 1.37', async (t) => {
  const server = await startServerWithVersion();
  t.teardown(() => server.stop());
  const { call } = server;
  const nowMs = server.world.clock.nowMs();
  const serialNumber = Uint8Array.of(1);
  const authority = await createAuthority('pods', { nowMs, days: 2, serialNumber });
  /**
   * Creates an object and returns its uid. The list request that follows blocks until the watch cache has the
   * object.
   */
  const create = async (path: string, name: string, fields: object = {}) => {
    const created = await call('POST', path, { body: { metadata: { name }, ...fields } });
    await call('GET', path);
    return created.at('metadata.uid');
  };
  /**
   * Each rule has the form "verbs | API groups | resources | resource names", where "-" is the core group.
   */
  const createUserWithRules = async (name: string, ...rules: string[]) => {
    const rbacPath = '/apis/rbac.authorization.k8s.io/v1';
    await create(`${rbacPath}/clusterroles`, name, { rules: rules.map(parseRule) });
    await create(`${rbacPath}/clusterrolebindings`, name, {
      roleRef: { kind: 'ClusterRole', name },
      subjects: [{ kind: 'User', name }],
    });
    return { name, groups: [] };
  };
  const writeRule = 'write | certificates.k8s.io | clustertrustbundles podcertificaterequests/status';
  const writer = await createUserWithRules('writer', writeRule);
  const signer = await createUserWithRules(
    'signer',
    writeRule,
    'attest sign | certificates.k8s.io | signers | example.com/*',
  );

  t.test('constrained impersonation allows only the named identity and requests', async (t) => {
    await createUserWithRules('jane', 'read | - | pods secrets');
    const user = await createUserWithRules(
      'deputy',
      'impersonate:user-info | authentication.k8s.io | users groups | jane system:masters',
      'impersonate-on:user-info:list | - | pods',
    );
    const listAs = async (resource: string, name: string, group = '') =>
      (
        await call('GET', `${namespacePath}/${resource}`, {
          user,
          headers: { 'impersonate-user': name, 'impersonate-group': group },
        })
      ).text;
    t.match(await listAs('pods', 'jane'), 'PodList');
    t.match(await listAs('secrets', 'jane'), 'cannot impersonate');
    t.match(await listAs('pods', 'system:kube-scheduler'), 'cannot impersonate');
    t.match(await listAs('pods', 'jane', 'system:masters'), 'cannot impersonate');
  });

  t.test('a pod may impersonate its own node', async (t) => {
    const account = await createUserWithRules(
      'system:serviceaccount:default:agent',
      'impersonate:associated-node | authentication.k8s.io | nodes',
      'impersonate-on:associated-node:list | - | services',
    );
    const user = { ...account, extra: { 'authentication.kubernetes.io/node-name': ['a'] } };
    for (const [node, code] of Object.entries({ a: 200, b: 403 }))
      t.has(
        await call('GET', `${namespacePath}/services`, {
          user,
          headers: { 'impersonate-user': `system:node:${node}` },
        }),
        { code },
      );
  });

  t.test("a signer's trust bundle needs the verb attest", async (t) => {
    const body = {
      metadata: { name: 'example.com:pods:a' },
      spec: { signerName, trustBundle: authority.certPem },
    };
    t.match(
      (await call('POST', `${certificatesPath}/clustertrustbundles`, { body, user: writer })).text,
      'not permitted to attest',
    );
    t.equal(
      (await call('POST', `${certificatesPath}/clustertrustbundles`, { body, user: signer })).code,
      201,
    );
  });

  t.test('a kubelet requests a certificate for its own pod, and the signer issues it once', async (t) => {
    const requestsPath = `${certificatesPath}/namespaces/default/podcertificaterequests`;
    const sources = [{ podCertificate: { signerName, keyType: 'ECDSAP256', keyPath: 'key' } }];
    const nodeAndAccount = { nodeName: 'a', serviceAccountName: 'web' };
    const { pem } = createCsr([[commonNameAttribute('web')]]);
    const spec = {
      ...nodeAndAccount,
      signerName,
      podName: 'web',
      nodeUID: await create('/api/v1/nodes', 'a'),
      serviceAccountUID: await create(`${namespacePath}/serviceaccounts`, 'web'),
      podUID: await create(`${namespacePath}/pods`, 'web', {
        spec: {
          ...nodeAndAccount,
          containers: [{ name: 'c', image: 'i' }],
          volumes: [{ name: 'v', projected: { sources } }],
        },
      }),
      stubPKCS10Request: pem.split('\n')[1],
    };
    const user = { name: 'system:node:a', groups: ['system:nodes'] };
    const requestCertificate = async (overrides: object) =>
      (
        await call('POST', requestsPath, {
          user,
          body: { metadata: { name: 'web' }, spec: { ...spec, ...overrides } },
        })
      ).code;
    for (const field of [
      'nodeName',
      'nodeUID',
      'podName',
      'podUID',
      'serviceAccountName',
      'serviceAccountUID',
    ])
      t.equal(await requestCertificate({ [field]: 'default' }), 403, field);
    t.equal(await requestCertificate({ signerName: 'example.com/other' }), 403);
    t.equal(await requestCertificate({ stubPKCS10Request: 'AAAA' }), 422);
    t.equal(await requestCertificate({}), 201);
    t.equal((await call('GET', requestsPath, { user })).code, 403);
    t.equal(
      (await call('GET', requestsPath, { user, query: { fieldSelector: 'spec.nodeName=a' } })).code,
      200,
    );

    // Signs the CSR and writes the certificate into the request's status. Returns the error message, or
    // undefined on success.
    const issueCertificate = async (csrPem: string, user = signer, durationMs = 7_200_000) => {
      const certificateChain = await signCsr(authority, csrPem, {
        usages: [],
        nowMs: nowMs + 240_000,
        durationMs,
        serialNumber,
      });
      const { validFrom, validTo } = new X509Certificate(certificateChain);
      const status = {
        certificateChain,
        conditions: [
          { type: 'Issued', status: 'True', reason: 'Signed', lastTransitionTime: timestamp(nowMs) },
        ],
        notBefore: timestamp(Date.parse(validFrom)),
        beginRefreshAt: timestamp(nowMs + durationMs / 2),
        notAfter: timestamp(Date.parse(validTo)),
      };
      return (
        await call('PATCH', `${requestsPath}/web/status`, {
          user,
          headers: mergePatchHeaders,
          body: { status },
        })
      ).at('message');
    };
    t.match(await issueCertificate(pem, writer), 'not permitted to sign');
    t.match(
      await issueCertificate(createCsr([[commonNameAttribute('web')]]).pem),
      'not issued to the requested public key',
    );
    t.match(await issueCertificate(pem, signer, 60_000), 'must be >= 1 hour');
    t.equal(await issueCertificate(pem), undefined);
    t.match(await issueCertificate(pem), 'immutable after');
  });
});
