// Steps that the workload comparison scenarios share. A `target` names an object, as in `deployments/web`.
// `session.settle()` waits until the scenario's objects stop changing.

import { setTimeout as sleep } from 'node:timers/promises';
import { isObject, type Job, type OwnerReference, type Pod } from '@kubelab/api';
import type { PodState, Session } from '../../contract.js';

/**
 * Waits until the controller has seen the spec, and the status has these values. An absent field counts as 0.
 */
export async function untilStatus(
  session: Session,
  target: string,
  expectedStatus: Readonly<Record<string, number | string>>,
): Promise<void> {
  await session.until(`${target} has ${JSON.stringify(expectedStatus)}`, async () => {
    const object = await session.get(target);
    if (object === undefined) return false;
    const { metadata, status } = object;
    if (!isObject(status) || (status.observedGeneration ?? metadata.generation) !== metadata.generation)
      return false;
    return Object.entries(expectedStatus).every(([field, value]) => (status[field] ?? 0) === value);
  });
  await session.settle();
}

/** Waits for a condition with this type or reason. */
export function untilCondition(session: Session, target: string, typeOrReason: string): Promise<void> {
  return session.until(`${target} is ${typeOrReason}`, async () =>
    (await session.get<Job>(target))?.status?.conditions?.some(
      ({ type, reason }) => type === typeOrReason || reason === typeOrReason,
    ),
  );
}

export function untilCount(session: Session, resource: string, expectedCount: number): Promise<void> {
  return session.until(
    `${expectedCount} ${resource}`,
    async () => (await session.list(resource)).length === expectedCount,
  );
}

export async function setSpec(session: Session, target: string, spec: object): Promise<void> {
  await session.patch(target, { spec });
  await session.settle();
}

export async function setImage(session: Session, target: string, image: string): Promise<void> {
  // Waits a second, because controllers order revisions by creation times in whole seconds.
  await sleep(1_000);
  await session.patch(
    target,
    { spec: { template: { spec: { containers: [{ name: 'main', image }] } } } },
    'strategic',
  );
  await session.settle();
}

async function listRunningPods(session: Session, selector?: string): Promise<Pod[]> {
  const pods = await session.list<Pod>('pods', selector);
  return pods.filter(
    ({ metadata, status }) => metadata.deletionTimestamp === undefined && status?.phase === 'Running',
  );
}

/** Waits for a running pod, and returns the name of the oldest. */
export async function waitForRunningPod(session: Session, selector?: string): Promise<string> {
  await session.until('a pod runs', async () => (await listRunningPods(session, selector)).length > 0);
  return (await listRunningPods(session, selector))[0]?.metadata.name ?? 'none';
}

/** Makes the oldest running pod exit. For an Indexed Job, `index` selects the pod by its completion index. */
export async function exitPodWithCode(session: Session, exitCode: number, index?: number): Promise<void> {
  const selector = index === undefined ? undefined : `batch.kubernetes.io/job-completion-index=${index}`;
  const state: PodState = exitCode === 0 ? 'succeeded' : 'failed';
  await session.kubelet.setPod(await waitForRunningPod(session, selector), state, { exitCode });
}

/** Makes unready pods ready, one at a time, so that a rollout has the same steps in every run. */
export async function markPodsReady(session: Session, podCount = 1): Promise<void> {
  const findUnreadyPod = async () =>
    (await listRunningPods(session)).find(({ status }) => status?.containerStatuses?.[0]?.ready !== true);
  for (let readyCount = 0; readyCount < podCount; readyCount += 1) {
    await session.until('a pod is unready', findUnreadyPod);
    await session.settle();
    await session.kubelet.setPod((await findUnreadyPod())?.metadata.name ?? 'none', 'ready');
  }
  await session.settle();
}

export async function ownerReferenceTo(
  session: Session,
  target: string,
  overrides: object = {},
): Promise<OwnerReference> {
  const { apiVersion = '', kind = '', metadata } = (await session.get(target)) ?? {};
  return { apiVersion, kind, name: metadata?.name ?? '', uid: metadata?.uid ?? '', ...overrides };
}
