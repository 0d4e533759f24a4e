/** For tests of other packages that need an apiserver. Not part of the service. */
export { SimulatedCluster, type SimulatedParts, simulateApiserver } from './simulated-cluster.js';
