export type { Peer, Ports, Rule } from './compile.js';
export type * from './contract.js';
export { allowed } from './evaluate.js';
export { faultNames, filterTableName, packetFilterCondition, serviceTableName } from './packet-filter.js';
export { type ObjectCache, PolicyFeed, type PolicyFeedOptions } from './policy-feed.js';
export {
  addressesOf,
  hasOwnNetwork,
  includesPort,
  isFinished,
  type PodFacts,
  PolicyIndex,
  peerSelectsPod,
} from './policy-index.js';
export { ingressControllerPod, type ServerPod } from './server-pods.js';
export { verdictText } from './verdict-text.js';
