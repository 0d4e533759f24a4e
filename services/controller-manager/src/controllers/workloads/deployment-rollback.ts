import type { Deployment } from '@kubelab/api';
import type { EventInput } from '@kubelab/client';
import { byRevision, revisionOf, rollBackTo, rollbackAnnotation } from './deployment-revisions.js';
import type { DeploymentReplicaSets } from './deployment-status.js';

/**
 * Plans the rollback that the legacy annotation `deprecated.deployment.rollback.to` requests. Revision 0
 * means the previous revision. `kubectl rollout undo` does not use the annotation: it changes the template
 * itself.
 */
export function planRollback(
  deployment: Deployment,
  { currentSet, oldSets }: DeploymentReplicaSets,
): { readonly updatedDeployment: Deployment; readonly event: EventInput } | undefined {
  const { metadata } = deployment;
  const { [rollbackAnnotation]: revisionText = '', ...annotations } = metadata.annotations ?? {};
  if (!/^-?\d{1,18}$/.test(revisionText)) return undefined;
  const updatedDeployment = { ...deployment, metadata: { ...metadata, annotations } };
  const rejectRollback = (reason: string, message: string) => ({
    updatedDeployment,
    event: { type: 'Warning', reason, message } as const,
  });
  const targetRevision = BigInt(revisionText);
  const targetSet =
    targetRevision === 0n
      ? oldSets.toSorted(byRevision).at(-1)
      : [...oldSets, currentSet].find((candidate) => candidate && revisionOf(candidate) === targetRevision);
  if (targetSet === undefined)
    return rejectRollback(
      'DeploymentRollbackRevisionNotFound',
      `Unable to find ${targetRevision === 0n ? 'last revision' : 'the revision to rollback to'}.`,
    );
  if (targetSet === currentSet)
    return rejectRollback(
      'DeploymentRollbackTemplateUnchanged',
      `The rollback revision contains the same template as current deployment "${metadata.name}"`,
    );
  const message = `Rolled back deployment "${metadata.name}" to revision ${revisionOf(targetSet)}`;
  return {
    updatedDeployment: rollBackTo(updatedDeployment, targetSet),
    event: { type: 'Normal', reason: 'DeploymentRollback', message },
  };
}
