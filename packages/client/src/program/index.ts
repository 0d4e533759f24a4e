export { isNodeScript } from './child.adapter.js';
export { hostProgram, isKubernetesProgram, kubeconfigOf, type ProgramConfig } from './host.js';
