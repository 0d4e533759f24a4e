import { type Node, nodeKind } from '@kubelab/api';
import { type Client, isConflict } from '@kubelab/client';

const outOfServiceTaint = {
  key: 'node.kubernetes.io/out-of-service',
  value: 'nodeshutdown',
  effect: 'NoExecute',
};
const attemptsMax = 10;

/** Sets or removes the taint by which an administrator confirms that a node is off. Rejects with ApiError. */
export async function setOutOfService(
  client: Client,
  nodeName: string,
  isOutOfService: boolean,
): Promise<void> {
  const nodeClient = client.for<Node>(nodeKind);
  for (let attempt = 1; ; attempt += 1) {
    const { metadata, spec } = await nodeClient.get(undefined, nodeName);
    const taints = [
      ...(spec?.taints ?? []).filter(({ key }) => key !== outOfServiceTaint.key),
      ...(isOutOfService ? [outOfServiceTaint] : []),
    ];
    try {
      await nodeClient.patch({ name: nodeName }, 'merge', {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { taints },
      });
      return;
    } catch (error) {
      if (!isConflict(error) || attempt === attemptsMax) throw error;
    }
  }
}
