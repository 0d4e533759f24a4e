// Tests the podCertificate and clusterTrustBundle sources of projected volumes.

import { createPublicKey } from 'node:crypto';
import { type Pod, type PodCertificateRequest, timestamp } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { csrProblem, csrPublicKey } from '@kubelab/pki';
import t from 'tap';
import { ConfigError } from '../../src/pod/sources/env.js';
import { PodCertificates } from '../../src/pod/sources/pod-certificates.js';
import { generatePodKey } from '../../src/pod/sources/pod-key.adapter.js';
import { buildCredentialFiles, readTrustAnchors } from '../../src/pod/volumes/certificate-files.js';
import { PodApi } from '../pod-api.js';

const toPem = (content: string) => `-----BEGIN CERTIFICATE-----\n${content}\n-----END CERTIFICATE-----\n`;
const createObject = (kind: string, name: string, overrides = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, uid: `uid-${name}`, ...overrides },
});
const pod: Pod = {
  ...createObject('Pod', 'web', { namespace: 'default' }),
  spec: { nodeName: 'a', containers: [] },
};
const fail = (message: string) => new ConfigError(message);

t.test('a certificate signing request proves possession of the private key, for each key type', async (t) => {
  for (const keyType of ['ED25519', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'RSA3072']) {
    const { key, stubRequest } = await generatePodKey(keyType);
    t.equal(await csrProblem(stubRequest), undefined, keyType);
    t.ok(createPublicKey(key).equals(createPublicKey(await csrPublicKey(stubRequest))));
  }
});

t.test('trust bundles are selected by labels, and concatenated without duplicates', async (t) => {
  const multilinePem = toPem(`${'A'.repeat(64)}\nAAAA`);
  const trustBundles = async () => [
    {
      ...createObject('ClusterTrustBundle', 'a', { labels: { live: 'yes' } }),
      spec: { trustBundle: `note\n${multilinePem}` },
    },
    { ...createObject('ClusterTrustBundle', 'b'), spec: { trustBundle: toPem('BBBB') + multilinePem } },
  ];
  const readAnchors = (overrides: object) =>
    readTrustAnchors(
      { path: 'ca', signerName: 'a/b', ...overrides },
      { pod, fail, sources: { trustBundles } },
    );
  t.equal(await readAnchors({ labelSelector: {} }), multilinePem + toPem('BBBB'));
  t.equal(await readAnchors({ labelSelector: { matchLabels: { live: 'yes' } } }), multilinePem);
  t.equal(await readAnchors({ optional: true }), '');
  await t.rejects(readAnchors({}), /matched zero/);
});

t.test('a certificate is awaited, renewed with a new key, and kept if its renewal is denied', async (t) => {
  const [api, resource] = [new PodApi(), 'podcertificaterequests'];
  api.put('nodes', createObject('Node', 'a'));
  api.put('serviceaccounts', createObject('ServiceAccount', 'default', { namespace: 'default' }));
  let nowMs = 0;
  const eventReasons: string[] = [];
  const certificates = new PodCertificates({
    world: { clock: { nowMs: () => nowMs, monotonicMs: () => nowMs } },
    client: new Client(api),
    events: { record: (_pod, { reason }) => void eventReasons.push(reason) },
  });
  const source = { signerName: 'a/b', keyType: 'ED25519', credentialBundlePath: 'both', keyPath: 'key' };
  const context = { pod, fail, sources: { certificates, trustBundles: async () => [] } };
  const readCredentials = async () => Object.fromEntries(await buildCredentialFiles('v/0', source, context));
  const pendingRequest = () => api.list(resource)[0] as PodCertificateRequest;
  const deleteRequest = () => api.remove(resource, `default/${pendingRequest().metadata.name}`);
  const completeRequest = async (type: string) => {
    const validityTimes = { beginRefreshAt: timestamp(nowMs + 60_000), notAfter: timestamp(nowMs + 90_000) };
    api.put(resource, {
      ...pendingRequest(),
      status: { conditions: [{ type }], certificateChain: toPem('AAAA'), ...validityTimes },
    });
    return readCredentials().finally(deleteRequest);
  };
  await t.rejects(readCredentials(), /not issued yet/);
  deleteRequest();
  await t.rejects(readCredentials(), /not issued yet/);
  // The deleted request has been replaced by a new one.
  t.has(pendingRequest().spec, { podUID: 'uid-web', nodeUID: 'uid-a', serviceAccountUID: 'uid-default' });
  const initialFiles = await completeRequest('Issued');
  t.equal(initialFiles.both, initialFiles.key + toPem('AAAA'));
  t.strictSame([await readCredentials(), api.list(resource)], [initialFiles, []]);
  nowMs += 60_000;
  t.strictSame(await readCredentials(), initialFiles);
  const renewedFiles = await completeRequest('Issued');
  t.not(renewedFiles.key, initialFiles.key);
  nowMs += 60_000;
  await readCredentials();
  t.strictSame(await completeRequest('Denied'), renewedFiles);
  nowMs += 60_000;
  t.strictSame([await readCredentials(), api.list(resource)], [renewedFiles, []]);
  t.strictSame(eventReasons, ['CertificateOverdueForRefresh', 'CertificateExpired']);
});
