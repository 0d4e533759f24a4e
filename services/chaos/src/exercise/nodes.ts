import { deepEqual, type Node, nodeKind, type Taint } from '@kubelab/api';
import { type Client, isConflict, isNotFound } from '@kubelab/client';

const attemptsMax = 10;

/**
 * The Node fields that an exercise or the learner may change. They are saved before the exercise and restored
 * afterwards.
 */
export interface NodeSettings {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly unschedulable: boolean;
}

export function settingsOf({ metadata, spec }: Node): NodeSettings {
  return {
    name: metadata.name,
    labels: metadata.labels ?? {},
    taints: (spec?.taints ?? []).filter((taint) => !isFromController(taint)),
    unschedulable: spec?.unschedulable ?? false,
  };
}

/** Whether a controller sets the taint from the node's state. */
function isFromController({ key }: Taint): boolean {
  return /^node\.(cloudprovider\.)?kubernetes\.io\/(?!out-of-service$)/.test(key);
}

/** Restores the saved settings of a node, unless the node was deleted. Rejects with ApiError. */
export async function restoreNode(client: Client, savedSettings: NodeSettings): Promise<void> {
  const nodeClient = client.for<Node>(nodeKind);
  for (let attempt = 1; ; attempt += 1) {
    try {
      const node = await nodeClient.get(undefined, savedSettings.name);
      if (!deepEqual(settingsOf(node), savedSettings))
        await nodeClient.patch({ name: savedSettings.name }, 'merge', buildRestorePatch(savedSettings, node));
      return;
    } catch (error) {
      if (isNotFound(error)) return;
      if (!isConflict(error) || attempt === attemptsMax) throw error;
    }
  }
}

function buildRestorePatch({ labels, taints, unschedulable }: NodeSettings, { metadata, spec }: Node) {
  const labelRemovals = Object.fromEntries(Object.keys(metadata.labels ?? {}).map((key) => [key, null]));
  return {
    metadata: { resourceVersion: metadata.resourceVersion, labels: { ...labelRemovals, ...labels } },
    spec: {
      unschedulable: unschedulable || null,
      taints: [...(spec?.taints ?? []).filter(isFromController), ...taints],
    },
  };
}
