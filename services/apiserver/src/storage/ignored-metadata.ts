// Kubernetes stores no selfLink, and no namespace in a cluster-scoped object. Up to kubelab 0.19, updates
// stored both, so reads remove them too. The value in etcd changes with the object's next update.

import type { KindInfo, KubeObject } from '@kubelab/api';

export function dropIgnoredMetadata(kind: KindInfo, metadata: KubeObject['metadata']): void {
  if (!kind.namespaced) delete metadata.namespace;
  Reflect.deleteProperty(metadata, 'selfLink');
}

/** Searches a stored value without decoding it, so it also finds these names outside the metadata. */
export function mayHaveIgnoredMetadata(kind: KindInfo, value: Buffer): boolean {
  return value.includes('"selfLink"') || (!kind.namespaced && value.includes('"namespace"'));
}
