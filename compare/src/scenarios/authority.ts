// Creates CAs and serving certificates for the test servers, such as webhooks, of comparison scenarios.

import { type AuthorityPem, createAuthority, issueCertificate } from '@kubelab/pki';

const validity = (nowMs: number) => ({ nowMs, days: 1, serialNumber: Uint8Array.of(1) });

export const createCa = (name: string) => createAuthority(name, validity(Date.now()));

export function certificateFor(
  authority: AuthorityPem,
  hosts: string[],
  nowMs = Date.now(),
): Promise<AuthorityPem> {
  return issueCertificate(authority, { commonName: 'hook', organizations: [], hosts }, validity(nowMs));
}
