// CertificateSigningRequests and TLS Secrets. Each scenario runs on Kubernetes and on kubelab, and the
// results are compared. ../api/script.ts describes the step notation. $NS is the namespace of the scenario.
// `quiet` omits the body of a successful response.

import { X509Certificate } from 'node:crypto';
import type { CertificateSigningRequest } from '@kubelab/api';
import type { Scenario } from '../../contract.js';
import { runScript } from '../api/script.js';
import { createCa } from '../authority.js';
import { csrsPath, encodedCsr, grantAllVerbs } from './script-fragments.js';

const approvedCondition = "{type: Approved, status: 'True'}";
const makePemBlock = (type: string, content = 'YQ==') =>
  `-----BEGIN ${type}-----\n${content}\n-----END ${type}-----\n`;

export const certificateScenarios: readonly Scenario[] = [
  {
    name: 'certificate-lifetimes',
    async run(session) {
      // 28,800 s is 8 hours, below which Kubernetes' signer treats a certificate as short-lived.
      for (const seconds of [600, 28_799, 28_800, 36_000]) {
        await runScript(
          session,
          `
          POST ${csrsPath} quiet {metadata: {name: $NS-${seconds}}, spec: {expirationSeconds: ${seconds}, usages: [client auth],
            signerName: kubernetes.io/kube-apiserver-client, request: ${encodedCsr}}}
          MERGE ${csrsPath}/$NS-${seconds}/approval quiet {status: {conditions: [${approvedCondition}]}}`,
        );
        const target = `certificatesigningrequests/${session.namespace}-${seconds}`;
        const readCertificate = async () =>
          (await session.get<CertificateSigningRequest>(target))?.status?.certificate ?? '';
        await session.until('it is signed', readCertificate);
        const { validFrom, validTo, keyUsage, ca } = new X509Certificate(atob(await readCertificate()));
        const backdatedMinutes = Math.round((Date.now() - Date.parse(validFrom)) / 60_000);
        session.record('certificate', {
          backdatedMinutes,
          lifeMs: Date.parse(validTo) - Date.parse(validFrom),
          keyUsage,
          ca,
        });
      }
    },
  },
  {
    name: 'certificate-status',
    async run(session) {
      const { certPem } = await createCa('a');
      await runScript(
        session,
        `
    ${grantAllVerbs('$NS', 'certificatesigningrequests/status, certificatesigningrequests/approval')}
    POST ${csrsPath} quiet {metadata: {name: $NS}, spec: {signerName: a.io/b, usages: [client auth], request: ${encodedCsr}}}
    MERGE ${csrsPath}/$NS/status?dryRun=All {status: {conditions: [${approvedCondition}]}}
    MERGE ${csrsPath}/$NS/approval impersonate-user:$NS {status: {conditions: [${approvedCondition}]}}
    MERGE ${csrsPath}/$NS/status impersonate-user:$NS {status: {conditions: [{type: A, status: 'True'}]}}
    MERGE ${csrsPath}/$NS/approval {status: {conditions: [${approvedCondition}], certificate: YQ==}}
    MERGE ${csrsPath}/$NS/status?dryRun=All {status: {conditions: [{type: Approved, status: 'True', reason: Other}]}}
    MERGE ${csrsPath}/$NS/status?dryRun=All {status: {conditions: []}}`,
      );
      const target = `certificatesigningrequests/${session.namespace}`;
      for (const pem of [
        makePemBlock('A'),
        makePemBlock('CERTIFICATE'),
        makePemBlock('CERTIFICATE', 'a: b\n\nYQ=='),
        certPem + makePemBlock('A'),
        `a\n${certPem}`,
      ])
        await session.patch(`${target}/status`, { status: { certificate: btoa(pem) } });
      await session.delete(target);
    },
  },
  {
    name: 'certificate-secrets',
    async run(session) {
      const [{ certPem, keyPem }, otherCa] = [await createCa('a'), await createCa('b')];
      const certKeyPairs = {
        good: [certPem, keyPem],
        combined: [keyPem + certPem, certPem + keyPem],
        swapped: [keyPem, certPem],
        certificates: [certPem, certPem],
        'other-key': [certPem, otherCa.keyPem],
        'no-certificate': [makePemBlock('A'), keyPem],
        'no-key': [certPem, makePemBlock('A')],
        'bad-certificate': [makePemBlock('CERTIFICATE'), keyPem],
        'bad-key': [certPem, makePemBlock('PRIVATE KEY')],
        dots: [makePemBlock('CERTIFICATE', '...'), keyPem],
      };
      for (const [name, [certificate, key]] of Object.entries(certKeyPairs)) {
        const stringData = { 'tls.crt': certificate, 'tls.key': key };
        await session.create({
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name },
          type: 'kubernetes.io/tls',
          stringData,
        });
        await session.delete(`secrets/${name}`);
      }
    },
  },
];
