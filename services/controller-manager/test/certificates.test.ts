import 'reflect-metadata';
import { X509Certificate as PlainCertificate } from 'node:crypto';
import type { CertificateSigningRequest } from '@kubelab/api';
import { createAuthority } from '@kubelab/pki';
import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import t from 'tap';
import { csrExpiresAtMs, findRejectionReason } from '../src/controllers/auth/certificates.js';
import { certificateRequestKind } from '../src/kinds.js';
import { TestCluster } from './harness.js';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
async function createRequestPem(commonName: string, organization: string): Promise<string> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: [{ CN: [commonName] }, { O: [organization] }],
    keys,
    signingAlgorithm: algorithm,
  });
  return request.toString('pem');
}
const makeCsr = (name: string, pem: string, signer: string): CertificateSigningRequest => ({
  apiVersion: 'certificates.k8s.io/v1',
  kind: 'CertificateSigningRequest',
  metadata: { name },
  spec: {
    request: Buffer.from(`${pem}\n`).toString('base64'),
    signerName: `kubernetes.io/${signer}`,
    usages: ['digital signature', 'client auth'],
    expirationSeconds: 3_600,
  },
});
const findRequest = (cluster: TestCluster, name: string) =>
  cluster.find<CertificateSigningRequest>(certificateRequestKind, name);

t.test(
  'client certificates of kubelets are approved and signed automatically; old requests are deleted',
  async (t) => {
    const authority = await createAuthority('test-ca', {
      nowMs: Date.UTC(2026, 0, 1),
      days: 100,
      serialNumber: new Uint8Array(16),
    });
    const cluster = await TestCluster.start(t, {
      controllers: ['csrapproving', 'csrsigning', 'csrcleaner'],
      options: { signer: authority },
    });
    await cluster.create(
      certificateRequestKind,
      makeCsr(
        'node',
        await createRequestPem('system:node:n1', 'system:nodes'),
        'kube-apiserver-client-kubelet',
      ),
    );
    await cluster.waitUntil(
      'the certificate is issued',
      async () => (await findRequest(cluster, 'node'))?.status?.certificate !== undefined,
    );
    const { status, metadata } = await cluster.get<CertificateSigningRequest>(certificateRequestKind, 'node');
    t.match(status?.conditions, [
      {
        type: 'Approved',
        reason: 'AutoApproved',
        message: /^Auto approving kubelet client certificate after SubjectAccessReview/,
      },
    ]);
    const certificate = new PlainCertificate(Buffer.from(status?.certificate ?? '', 'base64'));
    t.ok(certificate.checkIssued(new PlainCertificate(authority.certPem)));
    t.match(certificate.subject, /CN=system:node:n1/);
    const signedAtMs = Date.parse(certificate.validTo) - 3_600_000;
    const createdAtMs = Date.parse(metadata.creationTimestamp ?? '');
    t.ok(
      createdAtMs <= signedAtMs && signedAtMs <= cluster.world.clock.nowMs(),
      'the certificate is valid for the requested hour',
    );
    t.equal(signedAtMs - Date.parse(certificate.validFrom), 300_000, 'backdated by five minutes');
    await cluster.create(
      certificateRequestKind,
      makeCsr('person', await createRequestPem('ann', 'dev'), 'kube-apiserver-client'),
    );
    await cluster.advance(5_000);
    t.equal(
      (await findRequest(cluster, 'person'))?.status?.conditions,
      undefined,
      "a user's request needs manual approval",
    );
    // An approved request is deleted after one hour.
    await cluster.advance(3_660_000);
    t.equal(await findRequest(cluster, 'node'), undefined);
    const userRequest = await findRequest(cluster, 'person');
    const requestedAtMs = Date.parse(userRequest?.metadata.creationTimestamp ?? '');
    t.equal(
      userRequest === undefined ? 0 : csrExpiresAtMs(userRequest),
      requestedAtMs + 24 * 3_600_000,
      'a pending request expires after a day',
    );
    const conditions = [{ type: 'Checked', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }];
    const csrWithOtherCondition = {
      ...makeCsr('person', '', 'kube-apiserver-client'),
      ...userRequest,
      status: { conditions },
    };
    t.equal(
      csrExpiresAtMs(csrWithOtherCondition),
      requestedAtMs + 24 * 3_600_000,
      'an unrelated condition does not change the expiry',
    );
    t.strictSame(cluster.errors, []);
  },
);

t.test('each signer rejects invalid subjects, SANs and usages', async (t) => {
  const nodeSubject = {
    commonName: 'system:node:n',
    organizations: ['system:nodes'],
    dnsNames: [],
    ipAddresses: [],
    otherNames: [],
  };
  const clientUsages = ['digital signature', 'client auth'];
  const cases: readonly (readonly [
    signer: string,
    asked: object,
    usages: readonly string[],
    why: string | undefined,
  ])[] = [
    ['kube-apiserver-client', { organizations: ['dev'], commonName: 'ann' }, clientUsages, undefined],
    ['kube-apiserver-client', {}, ['server auth'], 'invalid usage for client certificate: server auth'],
    ['kube-apiserver-client-kubelet', {}, clientUsages, undefined],
    [
      'kube-apiserver-client-kubelet',
      { organizations: ['dev'] },
      clientUsages,
      'subject organization is not system:nodes',
    ],
    [
      'kube-apiserver-client-kubelet',
      { commonName: 'ann' },
      clientUsages,
      'subject common name does not begin with system:node:',
    ],
    [
      'kube-apiserver-client-kubelet',
      { dnsNames: ['n'] },
      clientUsages,
      'DNS subjectAltNames are not allowed',
    ],
    ['kubelet-serving', { ipAddresses: ['192.0.2.1'] }, ['digital signature', 'server auth'], undefined],
    ['kubelet-serving', {}, ['digital signature', 'server auth'], 'DNS or IP subjectAltName is required'],
  ];
  for (const [signer, overrides, usages, expectedReason] of cases)
    t.equal(
      findRejectionReason(`kubernetes.io/${signer}`, { ...nodeSubject, ...overrides }, usages),
      expectedReason,
      `${signer} ${JSON.stringify(overrides)}`,
    );
});

t.test('a request is approved once its review succeeds', async (t) => {
  let reviewCount = 0;
  const refusal = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: { name: '' },
  };
  const cluster = await TestCluster.start(t, {
    controllers: ['csrapproving'],
    mockResponse: ({ path }) =>
      path.endsWith('subjectaccessreviews') && reviewCount++ === 0 ? refusal : undefined,
  });
  const pem = await createRequestPem('system:node:n1', 'system:nodes');
  await cluster.create(certificateRequestKind, makeCsr('node', pem, 'kube-apiserver-client-kubelet'));
  const isApproved = async () => (await findRequest(cluster, 'node'))?.status?.conditions !== undefined;
  await cluster.waitUntil('the request is approved', isApproved);
  t.equal(reviewCount, 2);
});
