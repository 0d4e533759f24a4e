// Classifies components by their instance names, such as `apiserver-0`.

import { parseInstanceName } from '@kubelab/topology';

export { machineNameOf } from '@kubelab/topology';

/** Returns `default/web` for the subject `service/default/web`. */
export const nameOf = (subject: string): string => subject.slice(subject.indexOf('/') + 1);

export const componentKindOf = (name: string): string | undefined =>
  parseInstanceName(name)?.description.kind;

/** Whether the component only monitors the cluster, as the history service does. */
export const isObserver = (name: string): boolean =>
  parseInstanceName(name)?.description.isExemptFromFaults === true;

export function isComponentKind(name: string, ...kinds: readonly string[]): boolean {
  const kind = componentKindOf(name);
  return kind !== undefined && kinds.includes(kind);
}

export const servesApi = (name: string): boolean =>
  isComponentKind(name, 'etcd-raft', 'apiserver', 'endpoint');

export const carriesTraffic = (name: string): boolean =>
  isComponentKind(name, 'kubelet', 'kube-proxy', 'load-balancer');
