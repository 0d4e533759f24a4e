export { stopAllPods } from './cleanup.js';
export { Freezer } from './faults/freezer.js';
export { createImageService } from './image-service.js';
export { readMachine } from './machine/machine.adapter.js';
export { nodeLabels } from './node/labels.js';
export { parseTaint } from './node/taints.js';
export { prepareImagesProgramPath } from './prepare-images.js';
export type { ContainerRuntime } from './runtime/cri.js';
export { findOciRuntimes, ociRuntimeAdvice } from './runtime/namespace/host/oci-runtimes.js';
export {
  findNamespaceRuntimeProblems,
  findProgram,
  missingPrograms,
  neededPackages,
  neededPrograms,
  unmetRequirements,
} from './runtime/namespace/host/preflight.js';
export { nodeResourceNames } from './runtime/namespace/records.js';
export { ProcessRuntime, type ProcessRuntimeOptions } from './runtime/process/runtime.js';
export { type NodeCapabilities, selfTestContainers } from './self-test.js';
export { type KubeletConfig, startKubelet } from './start.js';
