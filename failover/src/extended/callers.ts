/** The workloads in an outage row, and how long they have to go without their dependency. */
import { labelSelectorText, type Pod } from '@kubelab/api';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { clientLabelKey, type FaultPeriod } from '../contract.js';
import type { ObjectId } from '../evidence/contract.js';
import { judgeCallers } from '../rules/survival.js';
import { listOwnedPods, readWorkload, requiredWorkloads } from '../run/application.js';
import { readInventory, tierName, toObjectId, workloadsBehind } from '../scope/inventory.js';
import { pollUntilClear, type Session } from '../session.js';
import type { ExtendedRound } from './round.js';

export interface RunningWorkload {
  readonly id: ObjectId;
  /** As in the call graph. */
  readonly name: string;
  readonly pods: readonly Pod[];
  /** Selects the pods in a fault, as `NAMESPACE/SELECTOR`. */
  readonly podSet: string;
  readonly hasService: boolean;
}

export async function listRunningWorkloads(session: Session): Promise<RunningWorkload[]> {
  const inventory = await readInventory(session);
  const served = inventory.services.flatMap((service) => workloadsBehind(inventory, service));
  const workloads: RunningWorkload[] = [];
  for (const workload of requiredWorkloads(session).filter(({ kind }) => kind.kind !== 'Job')) {
    const object = await readWorkload(session, workload).catch(ignoreNotFound);
    const pods = object === undefined ? [] : await listOwnedPods(session, object);
    const id = toObjectId(workload);
    const name = tierName(session.test, id);
    const podSet = `${id.namespace}/${labelSelectorText(object?.spec?.selector ?? {})},!${clientLabelKey}`;
    if (pods.length > 0) workloads.push({ id, name, pods, podSet, hasService: served.includes(name) });
  }
  return workloads;
}

export function podsIn(workloads: readonly RunningWorkload[]): Pod[] {
  return workloads.flatMap(({ pods }) => pods);
}

/** Waits for `durationMs`, or until a caller has been killed, which decides the row. */
export async function holdOutage(
  { session, changes }: ExtendedRound,
  period: FaultPeriod,
  durationMs: number,
): Promise<void> {
  await pollUntilClear(
    session,
    async () =>
      judgeCallers(period, changes).length > 0 ? undefined : 'the callers must survive the outage',
    durationMs,
  );
}
