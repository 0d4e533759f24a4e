import { type Lease, leaseKind, microTimestamp, type Node } from '@kubelab/api';
import { type Client, isNotFound } from './client.js';

const namespace = 'kube-node-lease';
/** Kubernetes' nodeLeaseDurationSeconds. */
const leaseDurationSeconds = 40;

/**
 * Reports that a node is alive (KEP-589) by renewing or creating its Lease. The Node owns the Lease, so
 * deleting the Node also deletes the Lease. Rejects with ApiError.
 */
export async function renewNodeLease(client: Client, { metadata }: Node, nowMs: number): Promise<void> {
  const { name, uid = '' } = metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }];
  const spec = { holderIdentity: name, leaseDurationSeconds, renewTime: microTimestamp(nowMs) };
  const leases = client.for<Lease>(leaseKind);
  try {
    await leases.patch({ namespace, name }, 'merge', { metadata: { ownerReferences }, spec });
  } catch (error) {
    if (!isNotFound(error)) throw error;
    await leases.create({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name, namespace, ownerReferences },
      spec,
    });
  }
}
