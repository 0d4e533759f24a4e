export {
  type CertificateKeyPair,
  type CertificateSubject,
  createAuthority,
  issueCertificate,
} from './authority.js';
export { adminName, type ClusterIdentities, componentCertificates, groups } from './identities.js';
export { type KubeconfigOptions, kubeconfig } from './kubeconfig.js';
export { loadTls } from './load.js';
export {
  csrProblem,
  csrPublicKey,
  parseCsr,
  type RequestedCertificate,
  signCsr,
} from './sign-request.js';
export { type CertificateSpec, ensurePki, reissueCertificate } from './store.js';
