import { groupVersionOf, type KindInfo, type KubeObject } from '@kubelab/api';
import type { World } from '@kubelab/world';
import { serverScope } from '../request/scope.js';
import type { ApiObjects } from './api-objects.js';
import { ignoreNotFound } from './cache-controller.js';
import { statusMergeRule } from './merge-rules.js';

/**
 * Updates status fields of a cluster-scoped object with server-side apply, unless the object has been
 * deleted. Used by the controllers inside the apiserver, which pass the same `fieldManager` as their
 * Kubernetes counterparts.
 */
export function applyStatus(
  { world, apiObjects }: { readonly world: World; readonly apiObjects: ApiObjects },
  fieldManager: string,
  { kind, name }: { readonly kind: KindInfo; readonly name: string },
  status: object,
): Promise<void> {
  const scope = { ...serverScope(world), fieldManager, skipsWebhooks: true } as const;
  const intent: KubeObject = {
    apiVersion: groupVersionOf(kind),
    kind: kind.kind,
    metadata: { name },
    status,
  };
  const mergeRule = { ...statusMergeRule, isServerWrite: true };
  return ignoreNotFound(
    apiObjects.patch(scope, { kind, namespace: '', name }, { type: 'apply', intent, force: true }, mergeRule),
  );
}
