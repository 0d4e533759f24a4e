/** Prepares the application for the next row, so that a row's verdict does not depend on earlier rows. */
import { type Node, nodeKind, type Pod, podKind } from '@kubelab/api';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { isReady } from '../readiness.js';
import { isSetupError, pollUntilClear, type Session } from '../session.js';
import { listApplicationPods, replacePods, restartCountOf } from './application.js';
import { type Findings, podKey } from './findings.js';
import type { Installation } from './installation.js';

export type Installer = Pick<Installation, 'install' | 'remove' | 'isPerRow'>;

interface FinishedRow extends Pick<Findings, 'rollBack' | 'faults'> {
  readonly hasRecovered: boolean;
  readonly initialPods: readonly Pod[];
}

/** Returns whether another row can run. */
export async function restoreApplication(
  session: Session,
  installation: Installer,
  row: FinishedRow,
): Promise<boolean> {
  try {
    if (installation.isPerRow || !row.hasRecovered) await reinstall(session, installation, row);
    if (!installation.isPerRow && session.test.isStrict) {
      const hasRestarted = (pod: Pod): boolean => {
        const initialPod = row.initialPods.find(({ metadata }) => metadata.uid === pod.metadata.uid);
        return restartCountOf(pod) > (initialPod === undefined ? 0 : restartCountOf(initialPod));
      };
      await replacePods(session, (await listApplicationPods(session)).filter(hasRestarted));
    }
    return true;
  } catch (error) {
    if (!isSetupError(error)) throw error;
    session.warn(
      `The application could not be restored, so its cluster ran no further rows: ${error.message}`,
    );
    return false;
  }
}

/**
 * Installs the objects that the test created again. In workloads that existed before the test, a strict test
 * deletes the pods that are not ready or that the last fault hit.
 */
async function reinstall(
  session: Session,
  installation: Installer,
  { rollBack, faults }: FinishedRow,
): Promise<void> {
  session.progress('restoring the application');
  await rollBack?.();
  const failure = await installation.remove();
  if (failure !== undefined) throw new UsageError(failure);
  const affectedPods = rollBack === undefined ? (faults.at(-1)?.pods ?? []) : [];
  for (const pod of session.test.isStrict ? await listApplicationPods(session) : []) {
    if (!isReady(pod) || affectedPods.includes(podKey(pod.metadata)))
      await session.api.for(podKind).delete(pod.metadata).catch(ignoreNotFound);
  }
  await awaitNodes(
    session,
    faults.flatMap(({ node }) => node ?? []),
  );
  await installation.install();
}

/** A node keeps the taints of a fault for a few seconds, during which new pods would avoid it. */
async function awaitNodes(session: Session, names: readonly string[]): Promise<void> {
  const obstacle = await pollUntilClear(session, async () => {
    for (const name of names) {
      const node = await session.api.for<Node>(nodeKind).get(undefined, name);
      const isTainted = node.spec?.taints?.some(({ key }) =>
        /^node\.kubernetes\.io\/(unreachable|not-ready)$/.test(key),
      );
      if (!isReady(node) || isTainted) return `${name} has not recovered`;
    }
    return undefined;
  });
  if (obstacle !== undefined) throw new UsageError(obstacle);
}
