// The parents of an object are its namespace and its CRD. Deleting a parent deletes its content, so the
// transaction that creates an object requires that its parents are unchanged. Kubernetes instead waits 5 s
// before it empties a namespace, for the caches of all apiservers (kubernetes/kubernetes#37431).

import type { KindInfo, KubeObject } from '@kubelab/api';
import type { RequestScope } from '../request/scope.js';
import type { CachedObjectReader } from '../storage/cached-object-reader.js';
import { objectKeyText } from '../storage/keys.js';
import { revisionOf, type TxnAdditions } from '../storage/storage.js';

/** The cache may admit an object, because the transaction checks again. Only the store may reject it. */
export async function findParent(
  lookup: CachedObjectReader,
  kind: KindInfo,
  name: string,
  scope: RequestScope,
): Promise<KubeObject | undefined> {
  const cached = scope.bypassesCaches || scope.dryRun ? undefined : lookup.cached(kind, '', name);
  if (cached !== undefined && cached.metadata.deletionTimestamp === undefined) return cached;
  return lookup.stored(kind, '', name);
}

export function whileUnchanged(kind: KindInfo, parent: KubeObject): TxnAdditions {
  const key = Buffer.from(objectKeyText(kind, '', parent.metadata.name));
  return {
    compare: [{ key, target: 'modRevision', result: 'equal', number: revisionOf(parent) }],
    operations: [],
  };
}
