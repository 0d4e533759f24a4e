import { ApiError, type Pod, podKind } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { UsageError } from '@kubelab/terminal';
import { firstNodeName } from '../../features/by-hand/layout.js';
import { requireRunningKind, withApi } from '../../features/by-hand/observe.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab by-hand binding`: prints the Binding that a scheduler would create for the first
 * unscheduled pod, so that the user can schedule the pod manually.
 */
export async function printBinding(host: CommandHost, directory: string): Promise<void> {
  const cluster = await requireRunningKind(host, directory, 'apiserver');
  const { items } = await withApi(host, cluster, (client) =>
    client.for<Pod>(podKind).list({ namespace: 'default' }),
  ).catch((error: unknown) => {
    throw error instanceof ApiError ? new UsageError(`cannot list the pods: ${error.message}`) : error;
  });
  const pod = items.find(({ spec }) => !spec?.nodeName);
  if (pod === undefined)
    throw new UsageError(
      items.length === 0
        ? "there are no pods; create a Deployment and start the controller-manager. Run 'kubelab by-hand check' for the next step"
        : 'every pod already has a node',
    );
  const bindingYaml = readableYaml({
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name: pod.metadata.name },
    target: { kind: 'Node', name: firstNodeName },
  });
  for (const line of bindingYaml.trimEnd().split('\n')) host.terminal.print(line);
}
