// An entry point of the PKI package for programs that use existing certificates. It omits the code that
// issues certificates.
export { adminName, type ClusterIdentities, componentCertificates } from './identities.js';
export { kubeconfig } from './kubeconfig.js';
export { expiryOf, loadTls } from './load.js';
export type { CertificateSpec } from './store.js';
