export { isNodeScript } from './child.adapter.js';
export { hostProgram, isKubernetesProgram, type ProgramConfig, programKubeconfigPath } from './host.js';
