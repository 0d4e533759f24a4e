// The controllers for tokens, role aggregation and certificates. Each scenario runs on Kubernetes and on
// kubelab, and the results are compared. `covers` lists the controllers under test. `snapshot` records the
// objects and Events under a label. An `exclusive` scenario runs alone in the cluster.

import type { CertificateSigningRequest, Secret } from '@kubelab/api';
import type { Scenario } from '../../contract.js';
import { makeManifest, selectorIn } from './objects.js';

/** O=system:nodes, CN=system:node:new */
const nodeCsr = `-----BEGIN CERTIFICATE REQUEST-----
MIHsMIGTAgEAMDExFTATBgNVBAoMDHN5c3RlbTpub2RlczEYMBYGA1UEAwwPc3lz
dGVtOm5vZGU6bmV3MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE3EO/h3xsRiJw
rA8+PvPfop+e2LNRtYx7Ui7Ydo3twdSZP5u2lPZOaibV11X6054MF/16rJ6cMeTU
U0v0JddD86AAMAoGCCqGSM49BAMCA0gAMEUCIQCNVh0jC7QUoYSZBlZ7yQt5D3rs
9h09G8PKjYIt4VZwDAIgK53hYfOsl9rlVQEGHUJDkqTxZRvFybv8B+NcCw9Ot3U=
-----END CERTIFICATE REQUEST-----
`;
/** CN=alice */
const userCsr = `-----BEGIN CERTIFICATE REQUEST-----
MIHKMHICAQAwEDEOMAwGA1UEAwwFYWxpY2UwWTATBgcqhkjOPQIBBggqhkjOPQMB
BwNCAATX7yqDhkk9vCXrkJ4jnWGWPR+VWA+FHnJ7S6evSaBX2YaTbAmk0WmzekY4
vuWzLMDVIAgfAZZVgKvXZ8azaG1XoAAwCgYIKoZIzj0EAwIDSAAwRQIgX+rmrRB1
CEeR7zcXIDP4HvKup4xWYd68lFZq9HWU15wCIQCZkoGFFjpTpQZJkwNUI87AX+Ug
iq62OxbTGz1HMilghw==
-----END CERTIFICATE REQUEST-----
`;

const makeClusterRole = (metadata: { name: string; labels?: object }, fields: object) =>
  makeManifest('rbac.authorization.k8s.io/v1', 'ClusterRole', metadata, fields);
const readOnlyRules = (...resources: string[]) => ({
  rules: resources.map((resource) => ({ apiGroups: [''], resources: [resource], verbs: ['get'] })),
});

export const identityScenarios: readonly Scenario[] = [
  {
    name: 'token-secrets',
    covers: ['serviceaccount-token'],
    async run(session) {
      const makeTokenSecret = (name: string) =>
        makeManifest(
          'v1',
          'Secret',
          { name, annotations: { 'kubernetes.io/service-account.name': name } },
          { type: 'kubernetes.io/service-account-token' },
        );
      await session.create(
        ...['robot', 'listed'].map((name) =>
          makeManifest('v1', 'ServiceAccount', name, { secrets: [{ name }] }),
        ),
        ...['robot', 'listed', 'nobody'].map(makeTokenSecret),
      );
      await session.snapshot('filled', { nondeterministic: ['Secret.data'] });
      session.record('keys', Object.keys((await session.get<Secret>('secrets/robot'))?.data ?? {}).sort());
      await session.delete('serviceaccounts/robot');
      await session.delete('secrets/listed');
      await session.snapshot('removed');
    },
  },
  {
    name: 'role-aggregation',
    covers: ['clusterrole-aggregation'],
    async run(session) {
      const name = session.namespace;
      const makeSourceRole = (suffix: string, label: string, ...resources: string[]) =>
        makeClusterRole(
          { name: `${name}-${suffix}`, labels: { [name]: label } },
          readOnlyRules(...resources),
        );
      await session.create(
        makeSourceRole('a', 'second', 'secrets', 'pods'),
        makeSourceRole('b', 'first', 'pods', 'services'),
        makeClusterRole(
          { name },
          {
            ...readOnlyRules('nodes'),
            aggregationRule: {
              clusterRoleSelectors: [selectorIn(name, 'first'), selectorIn(name, 'second')],
            },
          },
        ),
      );
      await session.snapshot('joined');
      await session.delete(`clusterroles/${name}-b`);
      await session.snapshot('one part');
      await session.delete(`clusterroles/${name}-a`);
      await session.snapshot('no part');
    },
  },
  {
    name: 'certificate-requests',
    covers: ['csrapproving', 'csrsigning', 'csrcleaner'],
    async run(session) {
      const clientUsages = ['digital signature', 'client auth'];
      const serverUsages = ['digital signature', 'server auth'];
      const csrCases = [
        ['user', userCsr, 'kube-apiserver-client', ['client auth'], 'approve'],
        ['denied', userCsr, 'kube-apiserver-client', clientUsages, 'deny'],
        ['server', userCsr, 'kube-apiserver-client', serverUsages, 'approve'],
        ['no-auth', userCsr, 'kube-apiserver-client', ['digital signature'], 'approve'],
        ['node', nodeCsr, 'kube-apiserver-client-kubelet', clientUsages, undefined],
        ['no-node', userCsr, 'kube-apiserver-client-kubelet', serverUsages, 'approve'],
        ['usages', nodeCsr, 'kube-apiserver-client-kubelet', ['client auth'], 'approve'],
        ['nameless', nodeCsr, 'kubelet-serving', serverUsages, 'approve'],
      ] as const;
      for (const [suffix, pem, signer, usages, decision] of csrCases) {
        const name = `${session.namespace}-${suffix}`;
        const spec = { request: btoa(pem), signerName: `kubernetes.io/${signer}`, usages };
        await session.create(
          makeManifest('certificates.k8s.io/v1', 'CertificateSigningRequest', name, { spec }),
        );
        if (decision !== undefined) await session.kubectl(['certificate', decision, name]);
      }
      for (const suffix of ['user', 'node'])
        await session.until(
          'a certificate',
          async () =>
            (
              await session.get<CertificateSigningRequest>(
                `certificatesigningrequests/${session.namespace}-${suffix}`,
              )
            )?.status?.certificate,
        );
      await session.snapshot('decided');
    },
  },
  {
    name: 'bootstrap-tokens',
    covers: ['bootstrap-signer', 'token-cleaner'],
    exclusive: true,
    async run(session) {
      const configMapsPath = '/api/v1/namespaces/kube-public/configmaps';
      const secretsPath = '/api/v1/namespaces/kube-system/secrets';
      await session.request({
        method: 'POST',
        path: configMapsPath,
        body: makeManifest('v1', 'ConfigMap', 'cluster-info', { data: { kubeconfig: 'kind: Config' } }),
      });
      const expirations = { future: '2999-01-01T00:00:00Z', passed: '2001-01-01T00:00:00Z', broken: 'soon' };
      for (const [tokenId, expiration] of Object.entries(expirations)) {
        const stringData = {
          'token-id': tokenId,
          'token-secret': '0123456789abcdef',
          'usage-bootstrap-signing': 'true',
          expiration,
        };
        await session.request({
          method: 'POST',
          path: secretsPath,
          body: makeManifest('v1', 'Secret', `bootstrap-token-${tokenId}`, {
            type: 'bootstrap.kubernetes.io/token',
            stringData,
          }),
        });
      }
      await session.settle();
      await session.kubectl('get secrets -n kube-system --field-selector type=bootstrap.kubernetes.io/token');
      await session.request({ path: `${configMapsPath}/cluster-info` });
      for (const path of [`${secretsPath}/bootstrap-token-future`, `${configMapsPath}/cluster-info`])
        await session.request({ method: 'DELETE', path });
    },
  },
];
