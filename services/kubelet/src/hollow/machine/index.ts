// The kubelet on a simulated machine, and the parts from which the in-browser cluster and the simulation
// build such a machine.
export type { ProbeClient } from '../../probes/client.js';
export {
  type CommandStreams,
  type ContainerConfig,
  type ContainerStatus,
  type DnsConfig,
  type ExecResult,
  type LinuxContainerResources,
  type Mount,
  type PodSandbox,
  type PodSandboxConfig,
  RuntimeError,
  terminationPathAnnotation,
} from '../../runtime/cri.js';
export type { SimulatedLog, SimulatedLogLine, SimulatedRuntime } from '../../runtime/hollow/contract.js';
export { HollowRuntime } from '../../runtime/hollow/runtime.js';
export { TimingWheel } from '../../runtime/hollow/timing-wheel.js';
export { commandOf, type Image, imageName } from '../../runtime/process/images.js';
export { addressAt, nextFreeAddressIndex } from '../../runtime/process/network.js';
export { startSimulatedKubelet } from './start.js';
export { podFolder } from './volumes.js';
