import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { type ClusterStatus, type ComponentStatus, mergeDockerAdvice } from '@kubelab/supervisor/control';
import { requireCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { fetchClusterStatus } from '../compose/cluster-status.js';
import type { Finding } from '../machine/findings.js';

/** Returns the lines of `kubelab doctor` for a Docker Compose cluster. */
export async function examineContainers(host: CommandHost, dataDirectory: string): Promise<Finding[]> {
  const knownCluster = await requireCluster(host.world, dataDirectory);
  return containerFindings(knownCluster.cluster, await fetchClusterStatus(host, knownCluster));
}

/** The first finding says whether pods run as containers. */
export function containerFindings(
  { runtime }: Pick<ClusterOptions, 'runtime'>,
  { components }: ClusterStatus,
): Finding[] {
  const unreadyComponents = mergeDockerAdvice(components).filter(({ ready }) => !ready);
  const text =
    unreadyComponents.length === 0
      ? 'are all ready'
      : `not ready: ${unreadyComponents.map(({ name }) => name).join(', ')}`;
  // `needsDocker` is a text that tells the user how to repair the component with Docker.
  const advice = unreadyComponents.map(
    ({ name, needsDocker }) => needsDocker ?? `docker compose logs ${name}`,
  );
  return [
    containerRuntimeFinding(runtime, components),
    { subject: 'components', ok: unreadyComponents.length === 0, text, advice: [...new Set(advice)] },
  ];
}

function containerRuntimeFinding(
  runtime: ClusterOptions['runtime'],
  components: readonly ComponentStatus[],
): Finding {
  const subject = 'containers';
  if (runtime !== 'namespace') {
    const advice = ["add KUBELAB_RUNTIME=namespace to .env, and run 'docker compose up -d' again"];
    const effect =
      runtime === 'process'
        ? 'pods run as processes on their nodes'
        : "only the built-in images' own programs run";
    return { subject, ok: false, text: `are disabled, so ${effect}`, advice };
  }
  // A ready kubelet proves that containers work, because it would not start without the privileges for them.
  if (components.some(({ kind, ready }) => kind === 'kubelet' && ready))
    return { subject, ok: true, text: "run in the nodes' containers", advice: [] };
  const advice = ["check 'docker compose logs node-1' for missing privileges"];
  return { subject, ok: false, text: 'do not start, because no node is ready', advice };
}
