import type { Pod } from '@kubelab/api';
import type { ContainerOrigin } from '@kubelab/history/container-logs';

/**
 * The pod's metadata is stored with every batch of log lines, so labels beyond this many characters are left
 * out.
 */
const labelsLengthMax = 4_096;

/**
 * Returns the pod's labels and owners, which history-0 stores with the pod's logs so that queries can filter
 * on them.
 */
export function labelsAndOwnersOf({ metadata }: Pod): Pick<ContainerOrigin, 'labels' | 'owners'> {
  let totalLength = 0;
  const labels = Object.entries(metadata.labels ?? {}).filter(([key, value]) => {
    totalLength += key.length + value.length;
    return totalLength <= labelsLengthMax;
  });
  return { labels: Object.fromEntries(labels), owners: ownersOf(metadata) };
}

/**
 * Derives the Deployment from its ReplicaSet's name, `DEPLOYMENT-TEMPLATEHASH`, because a kubelet may not
 * read ReplicaSets.
 */
function ownersOf({ ownerReferences = [], labels = {} }: Pod['metadata']): string[] {
  const controller = ownerReferences.find((owner) => owner.controller === true);
  if (controller === undefined) return [];
  const { kind, name } = controller;
  const hashSuffix = `-${labels['pod-template-hash']}`;
  const belongsToDeployment = kind === 'ReplicaSet' && name.endsWith(hashSuffix);
  const deployment = belongsToDeployment ? [`deployment/${name.slice(0, -hashSuffix.length)}`] : [];
  return [`${kind.toLowerCase()}/${name}`, ...deployment];
}
