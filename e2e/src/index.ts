export { fetchFromCondaForge } from './foreign-clients.js';
export { kubernetesProgram, kubernetesVersion, startRealControlPlane } from './kubernetes.js';
export { run, until } from './run.js';
