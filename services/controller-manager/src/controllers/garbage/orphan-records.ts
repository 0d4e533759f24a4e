// Remembers the owners that were deleted with the Orphan policy while some kind could not be listed. Their
// remaining dependents must lose the owner reference instead of being collected, also after a restart.
//
// The records are annotations of a Lease, which exists only while there are any. Each collection reads them,
// and Leases are the one kind that a leading controller-manager can certainly access.

import { type KubeObject, type Lease, leaseKind } from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { deleteIfUnchanged, unlessMissing } from './objects.js';

const target = { namespace: 'kube-system', name: 'kubelab-orphaned-owners' };
const annotationPrefix = 'orphaned.kubelab.dev/';

/** Maps each owner's uid to its namespace, or to '' for a cluster-scoped owner. */
export type OrphanRecords = ReadonlyMap<string, string>;

export function orphanRecordsIn(lease: KubeObject | undefined): OrphanRecords {
  const { namespace, name, annotations = {} } = lease?.metadata ?? {};
  if (namespace !== target.namespace || name !== target.name) return new Map();
  return new Map(
    Object.entries(annotations)
      .filter(([key]) => key.startsWith(annotationPrefix))
      .map(([key, ownerNamespace]) => [key.slice(annotationPrefix.length), ownerNamespace]),
  );
}

export async function readOrphanRecords(
  { client }: ControllerContext,
  callContext: CallContext,
): Promise<OrphanRecords> {
  const request = client.for(leaseKind).get(target.namespace, target.name, callContext);
  return orphanRecordsIn(await unlessMissing(target.name, request));
}

/** If the annotations are full (about 3,000 owners), this fails, and the owner keeps its finalizer. */
export async function addOrphanRecord(
  { client }: ControllerContext,
  { metadata: { uid, namespace = '' } }: KubeObject,
  callContext: CallContext,
): Promise<void> {
  const leases = client.for<Lease>(leaseKind);
  const annotations = { [`${annotationPrefix}${uid}`]: namespace };
  if (await ignoringNotFound(leases.patch(target, 'merge', { metadata: { annotations } }, callContext)))
    return;
  const lease: Lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { ...target, annotations },
  };
  await leases.create(lease, callContext);
}

export async function removeOrphanRecords(
  context: ControllerContext,
  uids: readonly string[],
  callContext: CallContext,
): Promise<void> {
  const annotations = Object.fromEntries(uids.map((uid) => [`${annotationPrefix}${uid}`, null]));
  const object = await ignoringNotFound(
    context.client.for(leaseKind).patch(target, 'merge', { metadata: { annotations } }, callContext),
  );
  if (object !== undefined && orphanRecordsIn(object).size === 0)
    await deleteIfUnchanged(context, { kind: leaseKind, object }, 'Background', callContext);
}
