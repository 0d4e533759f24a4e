// Creates CAs and serving certificates for the test servers, such as webhooks, of comparison scenarios.

import { type CertificateKeyPair, createAuthority, issueCertificate } from '@kubelab/pki';

const oneDayValidity = (nowMs: number) => ({ nowMs, days: 1, serialNumber: Uint8Array.of(1) });

export const createCa = (name: string) => createAuthority(name, oneDayValidity(Date.now()));

export function issueServingCert(
  authority: CertificateKeyPair,
  hosts: string[],
  nowMs = Date.now(),
): Promise<CertificateKeyPair> {
  return issueCertificate(authority, { commonName: 'hook', organizations: [], hosts }, oneDayValidity(nowMs));
}
