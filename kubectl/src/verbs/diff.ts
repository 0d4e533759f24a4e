import { isObject, type KubeObject, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { ignoreNotFound, rethrowWithFile, toKubectlError } from '../errors.js';
import { applyManager, lastAppliedAnnotation, lastAppliedOf } from '../last-applied.js';
import { directoryFlags, fileFlag, forEachManifest, requireOnlyFiles } from '../manifests.js';
import { manifestText } from '../printers.js';
import type { ObjectWithKind, Session, Verb } from '../session.js';
import { requireName } from '../targets.js';
import { threeWayPatch } from '../three-way-patch.js';
import { unifiedHunks } from '../unified-diff.js';

/** The exit code for errors. Exit code 1 means that objects differ. */
const failureCode = 2;

export const diff: Verb = {
  name: 'diff',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [fileFlag, ...directoryFlags],
  fieldManager: applyManager,
  isDryRun: true,
  async run(session) {
    const diffsByObject = new Map<string, string[]>();
    const collectDiffs = async () => {
      requireOnlyFiles(session);
      await forEachManifest(session, async (manifest, file) => {
        const { apiVersion, kind, metadata } = manifest.object;
        const lines = await diffObject(session, manifest, file);
        if (lines.length > 0)
          diffsByObject.set(
            [apiVersion.replace('/', '.'), kind, metadata.namespace, metadata.name].join('.'),
            lines,
          );
      });
    };
    await collectDiffs().catch((error: unknown) => session.errors.push(toKubectlError(error)));
    const [failure] = session.errors.splice(0);
    if (failure !== undefined) throw new KubectlError(failure.text, { prefix: '', exitCode: failureCode });
    for (const [name, lines] of [...diffsByObject].sort())
      session.print(
        [`diff -u -N LIVE/${name} MERGED/${name}`, `--- LIVE/${name}`, `+++ MERGED/${name}`, ...lines].join(
          '\n',
        ),
      );
    // An empty error sets exit code 1 without printing a message.
    if (diffsByObject.size > 0) throw new KubectlError('', { prefix: '' });
  },
};

async function diffObject(
  session: Session,
  { kind, object }: ObjectWithKind,
  file: string,
): Promise<string[]> {
  const { namespace, name } = object.metadata;
  requireName(name);
  const live = await session
    .requestObject({ method: 'GET', path: objectPath(kind, namespace, name) })
    .catch(ignoreNotFound);
  if (live === undefined)
    return unifiedHunks({
      before: '',
      after: maskedYaml((await session.write('POST', { kind, object })).object),
    });
  const { [lastAppliedAnnotation]: _lastApplied, ...annotations } = object.metadata.annotations ?? {};
  const desired = { ...object, metadata: { ...object.metadata, annotations } };
  const liveTarget = { kind, object: live };
  const { type, patch } =
    threeWayPatch(kind, { original: lastAppliedOf(liveTarget) ?? {}, desired, live }) ?? {};
  if (type === undefined) return [];
  const mergedObject = (await session.patch(liveTarget, type, patch).catch(rethrowWithFile('patching', file)))
    .object;
  return unifiedHunks({
    before: maskedYaml(live, mergedObject, 'before'),
    after: maskedYaml(mergedObject, live, 'after'),
  });
}

/** Hides the values of a Secret, and marks those that differ in the other version. */
function maskedYaml(object: KubeObject, otherVersion = object, versionLabel = ''): string {
  if (object.kind !== 'Secret' || !isObject(object.data)) return `${manifestText(object)}\n`;
  const otherValues = new Map(Object.entries(otherVersion.data ?? {}));
  const maskedEntries = Object.entries(object.data).map(([key, value]) => [
    key,
    (otherValues.get(key) ?? value) === value ? '***' : `*** (${versionLabel})`,
  ]);
  return `${manifestText({ ...object, data: Object.fromEntries(maskedEntries) })}\n`;
}
