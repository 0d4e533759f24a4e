import { ApiError, type KubeObject, parseManifests, qualifiedResource } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { toKubectlError } from '../errors.js';
import { fileFlag } from '../manifests.js';
import { manifestText } from '../printers.js';
import type { ObjectWithKind, Session, Verb } from '../session.js';
import { readSelectedObjects } from '../targets.js';
import { threeWayPatch } from '../three-way-patch.js';
import { parseFile } from '../user-files.js';

const instruction = 'Change the object and save it. An empty file cancels the edit.';

export const edit: Verb = {
  name: 'edit',
  usage: '(TYPE NAME | TYPE/NAME | -f FILE)',
  flags: [fileFlag, '--record'],
  run: async (session) =>
    session.tryEach(await readSelectedObjects(session, { allowsBareType: true }), (target) =>
      editObject(session, target),
    ),
};

/**
 * Opens the object in the user's editor and saves the result. If the result is invalid, the editor reopens
 * with the error as a comment at the top.
 */
async function editObject(session: Session, target: ObjectWithKind): Promise<void> {
  const fileName = `${target.kind.singular}-${target.object.metadata.name.slice(0, 63).replace(/[^\w.-]/g, '_')}.yaml`;
  let text = `${manifestText(target.object)}\n`;
  const [originalObject = target.object] = parseManifests(text);
  let lastError: KubectlError | undefined;
  for (;;) {
    const header = [instruction, ...(lastError === undefined ? [] : [lastError.text])]
      .join('\n')
      .replace(/^/gm, '# ');
    const savedBytes = await session.context.edit(fileName, `${header}\n${text}`);
    const editedText =
      savedBytes === undefined ? text : parseFile({ path: fileName, bytes: savedBytes }, withoutHeader);
    if (savedBytes === undefined || editedText === text || editedText.trim() === '') {
      if (lastError === undefined)
        return session.warn(
          editedText === text ? 'Edit cancelled, no changes made.' : 'Edit cancelled, saved file was empty.',
        );
      session.warn(lastError.text);
      throw new KubectlError('Edit cancelled, no valid changes were saved.');
    }
    text = editedText;
    try {
      const objects = parseFile({ path: fileName, bytes: savedBytes }, parseManifests);
      return await saveEdit(session, { ...target, object: originalObject }, objects);
    } catch (error) {
      lastError = toFixableError(error, target);
    }
  }
}

/** Returns the error to show in the reopened editor. Throws if editing again cannot fix the error. */
function toFixableError(error: unknown, { kind, object }: ObjectWithKind): KubectlError {
  if (!(error instanceof ApiError)) return toKubectlError(error);
  if (error.code === 404) throw error;
  if (error.code === 403 && error.message.includes('cannot patch'))
    throw new KubectlError(
      `${qualifiedResource(kind)} "${object.metadata.name}" could not be patched: ${error.message}`,
    );
  // For an unknown field or a wrong type, the server quotes the whole object before the reason.
  const reason = /Invalid value: "(?:\{|map\[)(?:\\.|[^"\\])*": (.*)/s.exec(error.message)?.[1];
  return reason === undefined
    ? toKubectlError(error)
    : new KubectlError(reason, { prefix: `The ${kind.kind} "${object.metadata.name}" is invalid: ` });
}

const withoutHeader = (text: string) => text.replaceAll('\r\n', '\n').replace(/^(#.*\n)*/, '');

async function saveEdit(
  session: Session,
  { kind, object }: ObjectWithKind,
  [editedObject, ...extraObjects]: readonly KubeObject[],
): Promise<void> {
  const identityOf = (candidate: KubeObject) =>
    [candidate.apiVersion, candidate.kind, candidate.metadata.namespace, candidate.metadata.name].join();
  if (
    editedObject === undefined ||
    extraObjects.length > 0 ||
    identityOf(editedObject) !== identityOf(object)
  )
    throw new KubectlError(
      'the edited file must contain one object, with its original apiVersion, kind, namespace and name',
    );
  const { type, patch } =
    threeWayPatch(kind, { original: object, desired: session.withChangeCause(editedObject), live: object }) ??
    {};
  if (type === undefined) session.report({ kind, object }, 'skipped');
  else session.report(await session.patch({ kind, object }, type, patch, 'Strict'), 'edited');
}
