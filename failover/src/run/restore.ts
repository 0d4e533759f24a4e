import { podKind } from '@kubelab/api';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { isReady } from '../readiness.js';
import { isSetupError, type Session } from '../session.js';
import { listApplicationPods } from './application.js';
import { type Findings, podKey } from './findings.js';
import type { Installation } from './installation.js';

/**
 * Repairs an application that did not recover from a fault, so that the next failover test case can run, and
 * returns whether that worked. Objects that the test created are installed again. For workloads that existed
 * before the test, a strict test deletes the pods that are not ready or that the last fault hit.
 */
export async function restoreApplication(
  session: Session,
  installation: Pick<Installation, 'install' | 'remove'>,
  { rollBack, faults }: Findings,
): Promise<boolean> {
  session.progress('restoring the application');
  let failure: string | undefined;
  try {
    await rollBack?.();
    failure = await installation.remove();
    const affectedPods = rollBack === undefined ? (faults.at(-1)?.pods ?? []) : [];
    for (const pod of session.test.isStrict ? await listApplicationPods(session) : []) {
      if (!isReady(pod) || affectedPods.includes(podKey(pod.metadata)))
        await session.api.for(podKind).delete(pod.metadata).catch(ignoreNotFound);
    }
    if (failure === undefined) await installation.install();
  } catch (error) {
    if (!isSetupError(error)) throw error;
    failure = error.message;
  }
  if (failure !== undefined)
    session.warn(
      `The remaining rows were skipped, because the application could not be restored: ${failure}`,
    );
  return failure === undefined;
}
