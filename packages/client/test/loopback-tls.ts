import { createAuthority, issueCertificate } from '@kubelab/pki';
import type { TlsMaterial } from '@kubelab/world';

const validity = { nowMs: Date.now(), days: 1, serialNumber: Uint8Array.of(1) };
const identity = { commonName: 'gateway', organizations: [], hosts: ['127.0.0.1'] };
const authority = await createAuthority('test', validity);

/** A certificate for servers on 127.0.0.1. */
export const tls: TlsMaterial = {
  identity,
  caPem: authority.certPem,
  ...(await issueCertificate(authority, identity, validity)),
};
