// Steps that many comparison scenarios share.

import type { Event, Pod } from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Session } from '../../contract.js';

/** Creates the pods one by one, and waits until each pod has started or is reported as unschedulable. */
export async function schedulePods(
  session: Session,
  ...pods: { metadata: { name: string } }[]
): Promise<void> {
  for (const pod of pods) {
    const { name } = pod.metadata;
    await session.create(pod);
    await session.until(`a decision about ${name}`, async () => {
      const { spec, status } = (await session.get<Pod>(`pods/${name}`)) ?? {};
      return spec?.nodeName ? status?.startTime : status?.conditions?.length;
    });
  }
}

/** Creates objects, and waits until the controllers have stopped reacting. */
export async function createAndSettle(session: Session, ...objects: object[]): Promise<void> {
  await session.create(...objects);
  await session.settle();
}

export function untilPhase(session: Session, target: string, phase: string): Promise<void> {
  return session.until(
    `${target} is ${phase}`,
    async () => propertiesOf((await session.get(target))?.status).phase === phase,
  );
}

export const untilRunning = (session: Session, pod: string) => untilPhase(session, `pods/${pod}`, 'Running');

export function untilGone(session: Session, target: string, timeoutMs?: number): Promise<void> {
  return session.until(`${target} is gone`, async () => (await session.get(target)) === undefined, timeoutMs);
}

export function untilEvent(session: Session, reason: string): Promise<void> {
  return session.until(`an Event ${reason}`, async () =>
    (await session.list<Event>('events')).some((event) => event.reason === reason),
  );
}

export async function deleteAndWait(session: Session, target: string): Promise<void> {
  await session.delete(target);
  await untilGone(session, target);
}

/** Creates PVCs, and waits until they are bound. */
export async function createBoundPvcs(
  session: Session,
  ...claims: { metadata: { name: string } }[]
): Promise<void> {
  await session.create(...claims);
  for (const { metadata } of claims)
    await untilPhase(session, `persistentvolumeclaims/${metadata.name}`, 'Bound');
  await session.settle();
}
