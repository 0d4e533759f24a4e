import { ApiError, type Deployment, deepClone, deepEqual, strategicMergePatch } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { flattenLines } from '../describe/layout.js';
import { templateLines } from '../describe/pod.js';
import { lastAppliedAnnotation } from '../last-applied.js';
import { listRevisions, type Revision, requireRollouts } from '../revisions.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import { readSelectedObjects, selectorFlags } from '../targets.js';

/**
 * The annotations of a Deployment that a rollback keeps. All other annotations are replaced by the target
 * revision's annotations.
 */
const isRetainedAnnotation = (key: string) =>
  key === lastAppliedAnnotation || key.startsWith('deployment.kubernetes.io/');

export const rolloutUndo: Verb = {
  name: 'rollout undo',
  usage: 'TYPE/NAME [--to-revision=NUMBER]',
  flags: ['--to-revision=NUMBER', ...selectorFlags, ...writeFlags],
  fieldManager: 'kubectl',
  async run(session) {
    const workloads = await readSelectedObjects(session, { allowsBareType: true });
    // To match kubectl, read errors are printed after rollback errors, and a single read error then loses its
    // "Error from server" prefix.
    session.shortenErrors();
    const readErrors = session.errors.splice(0);
    await session.tryEach(workloads, async (workload) =>
      session.report(workload, await undo(session, workload)),
    );
    session.errors.push(...readErrors);
  },
};

/** Rolls the workload back, and returns the message to print after the object's name. */
async function undo(session: Session, workload: ObjectWithKind): Promise<string> {
  requireRollouts(workload, 'rollbacker');
  const { kind, metadata, spec }: Deployment = workload.object;
  const isDeployment = kind === 'Deployment';
  const revisions = await listRevisions(session, workload);
  const toRevision = session.args.integer('to-revision') ?? 0;
  const revision = toRevision ? revisions.find(({ number }) => number === toRevision) : revisions.at(-2);
  if (revision === undefined && toRevision)
    throw new KubectlError(`unable to find specified revision ${toRevision} in history`);
  if (revision === undefined)
    throw new KubectlError(
      isDeployment
        ? `no rollout history found for deployment "${metadata.name}"`
        : 'no last revision to roll back to',
    );
  // The data of a ControllerRevision is a patch that restores that revision.
  const patch = isDeployment ? rollbackPatch(workload.object, revision) : revision.object.data;
  const restoredObject: Partial<Deployment> = strategicMergePatch(
    workload.kind.schema,
    workload.object,
    patch,
  );
  if (session.dryRun === 'client') {
    const lines = flattenLines(
      templateLines((isDeployment ? revision.object : restoredObject).spec?.template),
    );
    return `${isDeployment ? '' : 'will roll back to '}${lines.join('\n')}\n`;
  }
  if (spec?.paused)
    throw new KubectlError(
      "you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again",
    );
  if (deepEqual(restoredObject.spec?.template, spec?.template))
    return `skipped rollback (current template already matches revision ${toRevision})`;
  await session.patch(workload, 'strategic', patch).catch((error: unknown) => {
    throw error instanceof ApiError
      ? new KubectlError(`failed restoring revision ${toRevision}: ${error.message}`)
      : error;
  });
  return 'rolled back';
}

function rollbackPatch(deployment: Deployment, { object: { metadata, spec } }: Revision): object {
  const template = deepClone(spec?.template);
  delete template?.metadata?.labels?.['pod-template-hash'];
  const annotationKeys = Object.keys({ ...deployment.metadata.annotations, ...metadata.annotations });
  const annotations = annotationKeys
    .filter((key) => !isRetainedAnnotation(key))
    .map((key) => [key, metadata.annotations?.[key] ?? null]);
  return {
    metadata: { annotations: Object.fromEntries(annotations) },
    spec: { template: { ...template, $patch: 'replace' } },
  };
}
