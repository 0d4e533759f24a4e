/**
 * A temporary cluster has an extra, tainted node for the client pod that generates traffic. These helpers
 * keep that node from affecting where the application is scheduled.
 */
import { type KubeObject, type Node, nodeKind, tolerates } from '@kubelab/api';
import { clientLabelKey } from '../contract.js';
import { retryWhileUnavailable, type Session } from '../session.js';
import { hostnameLabel, normalizedCopy, podTemplateOf } from './placement.js';

const clientTaint = { key: clientLabelKey, value: 'true', effect: 'NoSchedule' } as const;

export const clientNode = {
  labels: { [clientLabelKey]: 'true' },
  taints: [`${clientLabelKey}=true:NoSchedule`],
};

/**
 * Removes the client node's hostname label. Topology spread counts a tainted node as an empty domain, but
 * ignores a node without the topology key.
 */
export async function hideFromTopology(session: Session): Promise<void> {
  const nodes = session.api.for<Node>(nodeKind);
  await retryWhileUnavailable(session, async () => {
    for (const { metadata } of (await nodes.list({ labelSelector: clientLabelKey })).items)
      await nodes.patch({ name: metadata.name }, 'merge', {
        metadata: { labels: { [hostnameLabel]: null } },
      });
  });
}

/**
 * Adds a node affinity that excludes the client node, if the workload tolerates every taint, as many
 * DaemonSets do.
 */
export function excludeClientNode(object: KubeObject): KubeObject {
  const copy = normalizedCopy(object);
  const spec = podTemplateOf(copy)?.spec;
  if (!spec?.tolerations?.some((toleration) => !toleration.key && tolerates(toleration, clientTaint)))
    return object;
  spec.affinity ??= {};
  spec.affinity.nodeAffinity ??= {};
  const { nodeAffinity } = spec.affinity;
  nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution ??= { nodeSelectorTerms: [{}] };
  for (const term of nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms ?? [])
    term.matchExpressions = [
      ...(term.matchExpressions ?? []),
      { key: clientLabelKey, operator: 'DoesNotExist' },
    ];
  return copy;
}
