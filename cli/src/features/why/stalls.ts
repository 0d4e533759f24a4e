import { isFailure } from '@kubelab/component/host-conditions';
import { debugMethods } from '@kubelab/component/methods';
import { supervisorMethods } from '@kubelab/component/supervisor-methods';
import type { Stall } from '@kubelab/diagnosis';
import type { ComponentSpec } from '@kubelab/supervisor/cluster';
import type { ComponentQueries } from '../../cluster/component-queries.js';

/** Shorter than usual, because later queries may wait for the same paused component again. */
const connectTimeoutMs = 350;

const kindsWithInformers = [
  'controller-manager',
  'cloud-controller-manager',
  'scheduler',
  'kubelet',
  'kube-proxy',
  'dns',
  'load-balancer',
];

/** Asks the components whether they can list and watch the kinds that they need. */
export async function readStalls(
  queries: ComponentQueries,
  specs: readonly ComponentSpec[],
  missingDataNotes: string[],
): Promise<Stall[]> {
  const unansweredNames: string[] = [];
  // The supervisor is already connected to all of them. Only those that it has no response from are dialed.
  const relayed = await queries.query(
    queries.supervisor,
    (client, callOptions) => client.call(supervisorMethods.status, null, callOptions),
    { timeoutMs: connectTimeoutMs, connectedTimeoutMs: connectTimeoutMs },
  );
  const statuses = 'value' in relayed ? relayed.value.components : [];
  const read = async (spec: ComponentSpec) => {
    const value = statuses.find(({ name, startTime }) => name === spec.name && startTime !== undefined);
    const result = value
      ? { value }
      : await queries.query(
          spec,
          (client, callOptions) => client.call(debugMethods.status, null, callOptions),
          { timeoutMs: connectTimeoutMs },
        );
    if (!('value' in result)) {
      if (result.reason !== 'down') unansweredNames.push(spec.name);
      return [];
    }
    const { conditions = [], role } = result.value;
    return conditions.flatMap((condition) => {
      const { stall, problem, remedy } = condition;
      return stall
        ? { ...stall, problem, remedy, blocksWork: isFailure(condition) && role !== 'standby' }
        : [];
    });
  };
  const stalls = await Promise.all(specs.filter(({ kind }) => kindsWithInformers.includes(kind)).map(read));
  if (unansweredNames.length > 0)
    missingDataNotes.push(
      `Stalls are unknown for ${unansweredNames.sort().join(', ')}, which did not respond`,
    );
  return stalls.flat();
}
