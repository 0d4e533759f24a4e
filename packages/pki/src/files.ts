// An entry point of the PKI package for programs that use existing certificates. It omits the code that
// issues certificates.
export { adminName, type ClusterIdentities, componentCertificates } from './identities.js';
export { kubeconfig, replaceCredentials } from './kubeconfig.js';
export {
  expiryOf,
  findDamagedFile,
  isIntermediate,
  loadTls,
  needsRenewal,
  type Validity,
  validityOf,
} from './load.js';
export type { CertificateSpec, RepairListener } from './store.js';
