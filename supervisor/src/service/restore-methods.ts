import { parseVersion } from '@kubelab/api/version';
import { restoreActions, restoreControlMethods } from '@kubelab/component/supervisor-methods';
import type { Tracer } from '@kubelab/telemetry';
import type { WireService } from '@kubelab/wire';
import { headOnly, implement, WireError } from '@kubelab/wire';
import type { SupervisedCluster } from '../control/contract.js';
import { instanceNames, type TopologyOptions, withPhase } from '../reconfigure/topology.js';

/**
 * Clears the phases `joining` and `replacing` in the etcd members' settings (`own`). A restore gives these
 * members their data, so none has to join afterwards.
 */
export function withoutPendingJoins<T extends TopologyOptions>(cluster: T): T {
  return instanceNames(cluster, 'etcd-raft')
    .filter((name) => ![undefined, 'leaving'].includes(cluster.own?.[name]?.phase))
    .reduce((next, name) => withPhase(next, name, undefined), cluster);
}

export function createRestoreService(tracer: Tracer, cluster: SupervisedCluster): WireService {
  return implement(restoreControlMethods, {
    restoreVersion: async ({ head }) => {
      const version = parseVersion(String(head.version));
      if (version === undefined) throw new WireError('invalidArgument', 'expected { version }');
      if (cluster.setVersion === undefined)
        throw new WireError('failedPrecondition', 'this cluster can change its version only at startup');
      await cluster.setVersion(version);
      return headOnly(null);
    },
    restore: async ({ head }) => {
      const { id, text, action: requestedAction, names, wholeNode, settles } = head;
      const action = restoreActions.find((candidate) => candidate === requestedAction);
      if (action === undefined || typeof id !== 'string' || typeof text !== 'string' || !Array.isArray(names))
        throw new WireError(
          'invalidArgument',
          `expected { id, text, action: ${restoreActions.join(' | ')}, names }`,
        );
      const targets = cluster.specs.map(({ name }) => name).filter((name) => names.includes(name));
      const isStarting = !['stop', 'restart', 'reset'].includes(action);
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
      if (action === 'reset') return headOnly(null);
      const applyAction = (name: string) =>
        action === 'admit'
          ? cluster.reconfigurer?.startInstance(name)
          : cluster.control([name], action, wholeNode === true);
      await Promise.all(targets.map(applyAction));
      return headOnly(null);
    },
  });
}
