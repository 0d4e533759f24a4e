export { type TestCluster, testCluster } from './cluster.js';
export { fetchFromCondaForge } from './foreign-clients.js';
export { findKubernetesBinary, kubernetesVersion, startRealControlPlane } from './kubernetes.js';
export { missingClusterPrerequisites, startRealCluster } from './real-cluster.js';
export { run, until } from './run.js';
