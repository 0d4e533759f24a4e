import { groups, instancesOf, type Topology } from '@kubelab/topology';
import type { CertificateSpec } from './store.js';

export { groups };

/** File name of the certificate for the human administrator. */
export const adminName = 'admin';

/** The number of instances of each component in a cluster, and their addresses. */
export interface ClusterIdentities extends Topology {
  /** Addresses of an instance besides its own name and localhost. Example: `node-1` has [`127.32.0.1`]. */
  readonly addressesOf: (name: string) => readonly string[];
  /** The first address of the service range. It belongs to the service `kubernetes.default`. */
  readonly kubernetesServiceAddress: string;
}

const loopbackHosts = ['localhost', '127.0.0.1'];
const apiserverHostnames = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
  'endpoint-0',
];

/** The certificates of a cluster, one for each instance, with its identity and host names. */
export function componentCertificates(cluster: ClusterIdentities): CertificateSpec[] {
  const makeRequest = (
    name: string,
    commonName: string,
    organizations: readonly string[] = [],
    hosts: readonly string[] = [],
  ) => ({
    name,
    commonName,
    organizations,
    hosts: [name, ...loopbackHosts, ...cluster.addressesOf(name), ...hosts],
  });
  return [
    ...instancesOf(cluster).map(({ name, description: { identity } }) => {
      const hosts = identity.servesApi ? [...apiserverHostnames, cluster.kubernetesServiceAddress] : [];
      return makeRequest(name, identity.user?.(name) ?? name, identity.groups, hosts);
    }),
    makeRequest('prometheus', 'prometheus', [groups.monitoring]),
    makeRequest(adminName, 'kubernetes-admin', [groups.masters, groups.operators]),
  ];
}
