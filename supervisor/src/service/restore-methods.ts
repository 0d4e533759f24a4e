import { parseVersion } from '@kubelab/api/version';
import type { Tracer } from '@kubelab/telemetry';
import { groups } from '@kubelab/topology';
import { noBytes, type UnaryHandler, WireError } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import type { SupervisedCluster } from '../control/contract.js';
import { instanceNames, type TopologyOptions, withPhase } from '../reconfigure/topology.js';

/**
 * The RPC method that stops and starts components while a backup is restored. Request: { id, text, action,
 * names, wholeNode, settles }. All requests with the same `id` form one incident, titled with the first
 * `text`. If `settles` is true, pending joins and replacements of etcd members are cleared first.
 */
export const restoreMethod = 'supervisor.restore';

/**
 * The RPC method that switches a cluster in containers to a backup's Kubernetes version during a restore.
 * Request: { version }.
 */
export const restoreVersionMethod = 'supervisor.restoreVersion';

/** `admit` starts an etcd member that is kept stopped because it is being added or replaced. */
const restoreActions = ['stop', 'start', 'restart', 'resume', 'admit'] as const;
export type RestoreAction = (typeof restoreActions)[number];

/**
 * Clears the phases `joining` and `replacing` in the etcd members' settings (`own`). A restore gives these
 * members their data, so none has to join afterwards.
 */
export function withoutPendingJoins<T extends TopologyOptions>(cluster: T): T {
  return instanceNames(cluster, 'etcd-raft')
    .filter((name) => ![undefined, 'leaving'].includes(cluster.own?.[name]?.phase))
    .reduce((next, name) => withPhase(next, name, undefined), cluster);
}

function requireAdministrator({ organizations, commonName }: Parameters<UnaryHandler>[1]['peer']): void {
  if (!organizations.includes(groups.masters))
    throw new WireError(
      'permissionDenied',
      `only administrators can restore; the request came from ${commonName}`,
    );
}

export function createRestoreHandlers(
  tracer: Tracer,
  cluster: SupervisedCluster,
): Record<string, UnaryHandler> {
  return {
    [restoreVersionMethod]: async ({ head }, { peer }) => {
      requireAdministrator(peer);
      const version = parseVersion(String(propertiesOf(head).version));
      if (version === undefined) throw new WireError('invalidArgument', 'expected { version }');
      if (cluster.setVersion === undefined)
        throw new WireError('failedPrecondition', 'this cluster can change its version only at startup');
      await cluster.setVersion(version);
      return { head: {}, payload: noBytes };
    },
    [restoreMethod]: async ({ head }, { peer }) => {
      requireAdministrator(peer);
      const { id, text, action: requestedAction, names, wholeNode, settles } = propertiesOf(head);
      const action = restoreActions.find((candidate) => candidate === requestedAction);
      if (action === undefined || typeof id !== 'string' || typeof text !== 'string' || !Array.isArray(names))
        throw new WireError(
          'invalidArgument',
          `expected { id, text, action: ${restoreActions.join(' | ')}, names }`,
        );
      const targets = cluster.specs.map(({ name }) => name).filter((name) => names.includes(name));
      const isStarting = action !== 'stop' && action !== 'restart';
      const subject = 'command/restore';
      // In incident reports, 'command.given' marks a disruption, and 'command.mended' marks the command that
      // ends it.
      tracer.recordStep({
        kind: isStarting ? 'command.mended' : 'command.given',
        subject,
        text: text.slice(0, 200),
        targets,
        group: `restore/${id}`,
        causes: isStarting ? [{ kind: 'command.given', subject, withinMs: 600_000 }] : [],
      });
      if (settles === true) await cluster.reconfigurer?.editTopology(withoutPendingJoins);
      const applyAction = (name: string) =>
        action === 'admit'
          ? cluster.reconfigurer?.startInstance(name)
          : cluster.control([name], action, wholeNode === true);
      await Promise.all(targets.map(applyAction));
      return { head: {}, payload: noBytes };
    },
  };
}
