import { type KindInfo, type KubeObject, trackUpdate } from '@kubelab/api';
import type { RequestScope } from '../request/scope.js';

/**
 * Sets the managed fields of a new object. The client owns the fields that it sent and their defaults, but
 * not those that admission and the server add (like in Kubernetes).
 */
export function trackCreate(scope: RequestScope, kind: KindInfo, object: KubeObject): void {
  const nowMs = scope.world.clock.nowMs();
  // This copy shares the object's metadata.
  const { status: _status, ...sent } = object;
  // Updates cannot change this spec, and Kubernetes gives it no owner.
  if (kind.custom === undefined && kind.kind === 'CertificateSigningRequest') delete sent.spec;
  trackUpdate(
    { kind, manager: scope.fieldManager, subresource: '', nowMs },
    undefined,
    kind.hasStatus ? sent : object,
  );
}
