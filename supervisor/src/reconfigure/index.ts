export { labelsAndTaintsPatch } from './managed-labels.js';
export { connectMembers, type MembershipClient } from './members.js';
export { type Reconfigurer, startReconfigurer } from './reconfigurer.js';
export {
  beginChange,
  completePhase,
  instanceNames,
  instanceNumbers,
  resizedInstanceNumbers,
  type TopologyOptions,
  withInstanceNumbers,
  withKind,
  withoutEtcdBootstrap,
  withoutKinds,
  withPhase,
  withSettings,
} from './topology.js';
