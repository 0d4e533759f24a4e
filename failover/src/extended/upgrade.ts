/** The rows `upgrade` and `rollback`. */
import { UsageError } from '@kubelab/terminal';
import type { ObjectChange, VersionFault } from '../contract.js';
import { WrongClusterError } from '../install/helm-target.js';
import { isWorkload, titleOf } from '../install/objects.js';
import { updatesAllPods } from '../readiness.js';
import { TestFailure } from '../rules/test-failure.js';
import { listApplicationPods, refetchPod } from '../run/application.js';
import { podKey } from '../run/findings.js';
import { failure, undecided } from '../verdict.js';
import { type ExtendedRound, recordPeriod } from './round.js';

export function runUpgrade(round: ExtendedRound): Promise<void> {
  return runOperation(round, 'upgrade', 'upgrade to the current version');
}

/** The client also runs during the upgrade, so that the previous version meets the current one's data. */
export async function runRollback(round: ExtendedRound): Promise<void> {
  round.session.progress('upgrading first');
  try {
    await changeVersion(round, 'upgrade', []);
    await round.awaitRecovery();
  } catch (error) {
    throw error instanceof TestFailure
      ? new TestFailure(undecided(`the rollback needs a working upgrade first: ${error.message}`))
      : error;
  }
  await runOperation(round, 'rollback', 'roll back to the previous version');
}

async function runOperation(round: ExtendedRound, operation: VersionFault, text: string): Promise<void> {
  const { session, findings } = round;
  const pods = await listApplicationPods(session);
  const changes: ObjectChange[] = [];
  const replacedPods: string[] = [];
  await recordPeriod(round, { text, kind: 'planned', changes, pods: replacedPods }, async () => {
    try {
      await changeVersion(round, operation, changes);
    } finally {
      for (const pod of pods) {
        const current = await refetchPod(session, pod);
        if (current === undefined || current.metadata.deletionTimestamp)
          replacedPods.push(podKey(pod.metadata));
      }
    }
  });
  if (changes.length === 0) findings.notApplicable = 'both versions have the same objects';
  else if (replacedPods.length === 0)
    findings.notes.push(
      `The ${operation} replaced no pod. A changed ConfigMap or Secret alone starts no rollout.`,
    );
  for (const workload of session.test.objects.filter(
    (object) => isWorkload(object) && !updatesAllPods(object),
  )) {
    if (changes.some(({ kind, name }) => `${kind} ${name}` === titleOf(workload)))
      findings.notes.push(
        `The update strategy of ${titleOf(workload)} leaves pods of the other version running.`,
      );
  }
}

async function changeVersion(
  { release }: ExtendedRound,
  operation: VersionFault,
  changes: ObjectChange[],
): Promise<void> {
  if (release === undefined) throw new Error('expected the previous version to be installed');
  try {
    await release.change(operation, changes);
  } catch (error) {
    throw error instanceof UsageError && !(error instanceof WrongClusterError)
      ? new TestFailure(failure(`the ${operation} did not complete: ${error.message}`, 'completes'))
      : error;
  }
}
