import { timestamp } from '@kubelab/api';
import type { Operation } from '../contract.js';
import { all, count, exists, has, isGone, isSet } from './goals.js';
import { clusterObject, configMap, object } from './manifests.js';

const hourMs = 3_600_000;
const rbacVersion = 'rbac.authorization.k8s.io/v1';
const certificatesVersion = 'certificates.k8s.io/v1';
/** A PKCS #10 request for `O=system:nodes, CN=system:node:node-9`, in base64. Its key was discarded. */
const nodeRequest = [
  'MIHvMIGWAgEAMDQxFTATBgNVBAoMDHN5c3RlbTpub2RlczEbMBkGA1UEAwwSc3lz',
  'dGVtOm5vZGU6bm9kZS05MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEwKa+u7/S',
  'gYSa/aE1r5KjTcM72FzBmIUuxvPVjFG7QKgbHv9YNBNyt5iUYA9EKCG6wzz0ecD0',
  'BgiJL+lopKi0YqAAMAoGCCqGSM49BAMCA0gAMEUCIFzOpbLNEIF99QD1KDfLm2Ee',
  'l8zm9m/U0ZJSR4KSJVpwAiEA676T81JgBfHZPWS4h0oN0zL/xa2gq45fiu6v0gIp',
  'W6g=',
];
const nodeRequestPem = [
  '-----BEGIN CERTIFICATE REQUEST-----',
  ...nodeRequest,
  '-----END CERTIFICATE REQUEST-----\n',
].join('\n');
const signingRequest = (name: string, signerName: string) =>
  clusterObject(certificatesVersion, 'CertificateSigningRequest', name, {
    spec: {
      signerName,
      request: Buffer.from(nodeRequestPem).toString('base64'),
      usages: ['digital signature', 'client auth'],
    },
  });
const kubeletRequest = signingRequest('node-9', 'kubernetes.io/kube-apiserver-client-kubelet');
const forgottenRequest = signingRequest('forgotten', 'example.com/nobody');
const podRequest = object(certificatesVersion, 'PodCertificateRequest', 'forgotten', {
  spec: {
    signerName: 'example.com/nobody',
    podName: 'web',
    podUID: '1',
    serviceAccountName: 'default',
    serviceAccountUID: '2',
    nodeName: 'node-1',
    nodeUID: '3',
    stubPKCS10Request: nodeRequest.join(''),
  },
});
const account = object('v1', 'ServiceAccount', 'robot');
const token = object('v1', 'Secret', 'robot', {
  type: 'kubernetes.io/service-account-token',
  metadata: { annotations: { 'kubernetes.io/service-account.name': 'robot' } },
});
const clusterInfo = configMap('cluster-info', {
  metadata: { namespace: 'kube-public' },
  data: { kubeconfig: 'clusters: []' },
});
const bootstrapToken = (expiration: string) =>
  object('v1', 'Secret', 'bootstrap-token-abcdef', {
    type: 'bootstrap.kubernetes.io/token',
    metadata: { namespace: 'kube-system' },
    stringData: {
      'token-id': 'abcdef',
      'token-secret': '0123456789abcdef',
      'usage-bootstrap-signing': 'true',
      expiration,
    },
  });
const aggregate = clusterObject(rbacVersion, 'ClusterRole', 'aggregate', {
  aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'true' } }] },
});
const part = clusterObject(rbacVersion, 'ClusterRole', 'part', {
  metadata: { labels: { part: 'true' } },
  rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }],
});

export const authOperations: readonly Operation[] = [
  {
    name: 'certificates',
    controllers: [
      'csrapproving',
      'csrsigning',
      'csrcleaner',
      'podcertificaterequest-cleaner',
      'kube-apiserver-serving-clustertrustbundle-publisher',
    ],
    minor: 37,
    loadsModules: true,
    setUp: {
      act: async (user) => {
        await user.createAged(forgottenRequest, 24 * hourMs - 8_000);
        await user.createAged(podRequest, hourMs / 4 - 8_000);
      },
      isDone: all(exists(forgottenRequest), exists(podRequest)),
    },
    stages: [
      {
        text: 'request a certificate, delete the trust bundle, and let old requests expire',
        act: async (user) => {
          await user.create(kubeletRequest);
          // Signing uses real threads, so no other write may race with it.
          await user.waitFor(has(kubeletRequest, 'status.certificate', isSet));
          await user.delete(await user.waitFor((objects) => objects.list('ClusterTrustBundle')[0]));
        },
        isDone: all(
          has(kubeletRequest, 'status.certificate', isSet),
          isGone(forgottenRequest, podRequest),
          count('ClusterTrustBundle', 1),
        ),
      },
    ],
  },
  {
    name: 'account-token',
    controllers: ['serviceaccount-token'],
    stages: [
      {
        text: 'create an account with a token',
        act: (user) => user.create(account, token),
        isDone: has(token, 'data.token', isSet),
      },
      { text: 'delete the account', act: (user) => user.delete(account), isDone: isGone(token) },
    ],
  },
  {
    name: 'bootstrap-token',
    controllers: ['bootstrap-signer', 'token-cleaner'],
    setUp: {
      act: (user) => user.create(clusterInfo, bootstrapToken(timestamp(user.nowMs + 20_000))),
      isDone: has(clusterInfo, 'data.jws-kubeconfig-abcdef', isSet),
    },
    stages: [
      {
        text: 'let a bootstrap token expire',
        act: (user) => user.sleep(20_000),
        isDone: all(isGone(bootstrapToken('')), has(clusterInfo, 'data.jws-kubeconfig-abcdef', undefined)),
      },
    ],
  },
  {
    name: 'role-aggregation',
    controllers: ['clusterrole-aggregation'],
    stages: [
      {
        text: 'aggregate a ClusterRole',
        act: (user) => user.create(aggregate, part),
        isDone: has(aggregate, 'rules.0', isSet),
      },
    ],
  },
];
