import { ApiError, isKubeObject, jsonText, objectPath } from '@kubelab/api';
import { ignoreNotFound, rethrowWithFile } from './errors.js';
import { typeName } from './printers.js';
import type { ObjectWithKind, Session } from './session.js';
import type { Target } from './targets.js';
import { deadlineOf, waitForDeletion } from './watch-until.js';

interface DeletionOptions {
  readonly propagationPolicy: string;
  readonly gracePeriodSeconds?: number | undefined;
  readonly ignoresMissing: boolean;
  readonly shouldWait: boolean;
}

const encoder = new TextEncoder();

/**
 * Deletes the targets and prints a line for each. The objects are not read first, so the user needs only the
 * delete permission.
 */
export async function deleteAll(
  session: Session,
  targets: readonly Target[],
  { ignoresMissing, shouldWait, ...options }: DeletionOptions,
): Promise<void> {
  const body = encoder.encode(
    jsonText({ ...options, dryRun: session.dryRun === 'none' ? undefined : ['All'] }),
  );
  const terminatingObjects: ObjectWithKind[] = [];
  await session.tryEach(targets, async ({ kind, namespace, name, manifest }) => {
    if (session.dryRun !== 'client') {
      const response = await session
        .send({ method: 'DELETE', path: objectPath(kind, namespace, name), body })
        .catch(ignoresMissing ? ignoreNotFound : undefined)
        .catch(rethrowWithFile('deleting', manifest?.file));
      if (response === undefined) return;
      // The response is either the object, which may still be terminating, or a Status (without a uid) if the
      // deletion is complete.
      if (isKubeObject(response) && response.metadata.uid)
        terminatingObjects.push({ kind, object: response });
    }
    const outcome = `${options.gracePeriodSeconds === 0 ? 'force ' : ''}deleted${kind.namespaced ? ` from ${namespace} namespace` : ''}`;
    session.print(
      session.args.text('output') === 'name'
        ? `${typeName(kind)}/${name}`
        : `${typeName(kind)} "${name}" ${outcome}${session.dryRunNote}`,
    );
  });
  if (!shouldWait || session.dryRun !== 'none' || session.errors.length > 0) return;
  const deadlineMs = deadlineOf(session);
  for (const target of terminatingObjects)
    await waitForDeletion(session, target, deadlineMs).catch((error: unknown) => {
      // Stop waiting on 403 (the user may delete but not watch) and on 404 (the resource type was deleted
      // too).
      if (!(error instanceof ApiError) || ![403, 404].includes(error.code)) throw error;
    });
}
