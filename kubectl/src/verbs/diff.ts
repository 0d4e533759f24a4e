import { isObject, type KubeObject, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { ifMissing, when, worded } from '../errors.js';
import { applyManager, lastApplied, lastAppliedOf } from '../last-applied.js';
import { eachManifest, fileFlag, requireOnlyFiles, treeFlags } from '../manifests.js';
import { manifestText } from '../printers.js';
import type { Found, Session, Verb } from '../session.js';
import { requireName } from '../targets.js';
import { threeWayPatch } from '../three-way.js';
import { unifiedHunks } from '../unified-diff.js';

/** The exit code for errors. Exit code 1 means that objects differ. */
const failureCode = 2;

export const diff: Verb = {
  name: 'diff',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [fileFlag, ...treeFlags],
  fieldManager: applyManager,
  isDryRun: true,
  async run(session) {
    const changes = new Map<string, string[]>();
    const collect = async () => {
      requireOnlyFiles(session);
      await eachManifest(session, async (found, file) => {
        const { apiVersion, kind, metadata } = found.object;
        const lines = await changeOf(session, found, file);
        if (lines.length > 0)
          changes.set(
            [apiVersion.replace('/', '.'), kind, metadata.namespace, metadata.name].join('.'),
            lines,
          );
      });
    };
    await collect().catch((error: unknown) => session.errors.push(worded(error)));
    const [failure] = session.errors.splice(0);
    if (failure !== undefined) throw new KubectlError(failure.text, { prefix: '', exitCode: failureCode });
    for (const [name, lines] of [...changes].sort())
      session.print(
        [`diff -u -N LIVE/${name} MERGED/${name}`, `--- LIVE/${name}`, `+++ MERGED/${name}`, ...lines].join(
          '\n',
        ),
      );
    if (changes.size > 0) throw new KubectlError('', { prefix: '' });
  },
};

async function changeOf(session: Session, { kind, object }: Found, file: string): Promise<string[]> {
  const { namespace, name } = object.metadata;
  requireName(name);
  const live = await session
    .object({ method: 'GET', path: objectPath(kind, namespace, name) })
    .catch(ifMissing);
  if (live === undefined)
    return unifiedHunks({
      before: '',
      after: textOf((await session.write('POST', { kind, object })).object),
    });
  const { [lastApplied]: _record, ...annotations } = object.metadata.annotations ?? {};
  const wanted = { ...object, metadata: { ...object.metadata, annotations } };
  const found = { kind, object: live };
  const { type, patch } = threeWayPatch(kind, { earlier: lastAppliedOf(found) ?? {}, wanted, live }) ?? {};
  if (type === undefined) return [];
  const merged = (await session.patch(found, type, patch).catch(when('patching', file))).object;
  return unifiedHunks({ before: textOf(live, merged, 'before'), after: textOf(merged, live, 'after') });
}

/** Hides the values of a Secret, and marks those that differ in the other version. */
function textOf(object: KubeObject, other = object, side = ''): string {
  if (object.kind !== 'Secret' || !isObject(object.data)) return `${manifestText(object)}\n`;
  const others = new Map(Object.entries(other.data ?? {}));
  const masked = Object.entries(object.data).map(([key, value]) => [
    key,
    (others.get(key) ?? value) === value ? '***' : `*** (${side})`,
  ]);
  return `${manifestText({ ...object, data: Object.fromEntries(masked) })}\n`;
}
