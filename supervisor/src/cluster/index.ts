export {
  fixedIp,
  machineIp,
  machineName,
  type OciRuntimeName,
  ociRuntimeNames,
  type RuntimeName,
  runtimeChoices,
} from '@kubelab/topology';
export { addressText, local, networkOf, ports, subnetOf } from './addresses.js';
export { type Renewal, startCertificateRenewal } from './certificate-renewal.js';
export {
  clusterPaths,
  DamagedClusterFile,
  keepDamagedClusterFile,
  readCluster,
  readClusterIfIntact,
  writeCluster,
} from './cluster-file.js';
export {
  type ClusterOptions,
  defaultMembers,
  defaultNodes,
  defaultPort,
  endpointDelayMsMax,
  hollowNodesMax,
  imageStorePath,
  membersMax,
  nodesMax,
  type ProxyMode,
  portSpan,
  proxyModes,
  registryConfigPath,
  topologyOf,
} from './cluster-options.js';
export {
  certificateRequestsOf,
  DamagedCertificateFile,
  type KnownCluster,
  loadKnownCluster,
  loadOperatorTls,
  preparePki,
  readOperatorTls,
  renewKubeconfig,
  writeKubeconfig,
} from './cluster-pki.js';
export {
  composeLayoutOf,
  containerAddress,
  containerLayoutOf,
  containerRanges,
  networkPrefixExpression,
  supervisorContainerAddress,
} from './container-layout.js';
export { type IpFamilies, ipFamilyChoices } from './ip-families.js';
export { writePeerFiles } from './peer-files.js';
export { type Placement, placementOf, placements } from './placement.js';
export { processLayoutOf } from './process-layout.js';
export {
  addressExpression,
  addressFromHost,
  portExpression,
  publishedPort,
  publishedPorts,
} from './published-ports.js';
export {
  addressesOf,
  apiUrl,
  type ComponentKind,
  type ComponentSpec,
  components,
  kubectlAddress,
  nodePortAddress,
  reachableAddress,
  runsInContainerNetwork,
  supervisorAddress,
} from './topology.js';
