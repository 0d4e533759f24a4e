export { labelsAndTaintsPatch } from './managed-labels.js';
export { connectMembers, type MembershipClient } from './members.js';
export { type Reconfigurer, startReconfigurer } from './reconfigurer.js';
export {
  beginChange,
  completePhase,
  instanceNumbers,
  instanceNames,
  resizedNumbers,
  type TopologyOptions,
  withKind,
  withNumbers,
  withoutKinds,
  withPhase,
  withoutEtcdBootstrap,
  withSettings,
} from './topology.js';
