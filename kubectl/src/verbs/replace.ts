import { ApiError } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { deleteAll } from '../deletion.js';
import { rethrowWithFile } from '../errors.js';
import { withUpdatedLastApplied } from '../last-applied.js';
import { fileFlag, forEachManifest } from '../manifests.js';
import { type ObjectWithKind, outputFlag, type Session, type Verb } from '../session.js';
import { readObjects, requireName, resolveTargets } from '../targets.js';

export const replace: Verb = {
  name: 'replace',
  usage: '-f (FILE | DIRECTORY | -) [--force]',
  flags: [fileFlag, '--force', '--grace-period=SECONDS', '--timeout=DURATION', outputFlag],
  async run(session) {
    const { args } = session;
    if (args.positionals.length > 0)
      throw new UnsupportedUsageError(`arguments in addition to -f: ${args.positionals.join(' ')}`);
    if (args.isEnabled('force')) return recreate(session);
    if ((args.integer('grace-period') ?? -1) >= 0)
      throw new KubectlError('--grace-period must have --force specified');
    if (args.durationMs('timeout')) throw new KubectlError('--timeout must have --force specified');
    const manifestCount = await forEachManifest(session, (manifest, file) =>
      replaceObject(session, withUpdatedLastApplied(manifest)).catch(rethrowWithFile('replacing', file)),
    );
    if (manifestCount === 0) throw new KubectlError('no objects passed to replace');
  },
};

async function replaceObject(session: Session, { kind, object }: ObjectWithKind): Promise<void> {
  const { namespace, name, resourceVersion } = object.metadata;
  requireName(name);
  const liveObject = resourceVersion
    ? object
    : await session.client
        .for(kind)
        .get(namespace, name)
        .catch((error: unknown) => {
          // Ignore API errors here. The PUT below reports a missing permission or a missing object.
          if (!(error instanceof ApiError)) throw error;
          return undefined;
        });
  const metadata = { ...object.metadata, resourceVersion: liveObject?.metadata.resourceVersion ?? '' };
  session.report(await session.write('PUT', { kind, object: { ...object, metadata } }), 'replaced');
}

/** Deletes and recreates the objects, which can change immutable fields. */
async function recreate(session: Session): Promise<void> {
  // This call throws if `-f` is missing.
  session.args.required('filename');
  const targets = await resolveTargets(session, { usesFileContents: true });
  if (session.errors.length > 0) return;
  if (targets.length === 0) throw new KubectlError('no objects passed to replace');
  const flagSeconds = session.args.integer('grace-period') ?? -1;
  const gracePeriodSeconds = flagSeconds < 0 ? undefined : Math.max(1, flagSeconds);
  await deleteAll(session, targets, {
    gracePeriodSeconds,
    propagationPolicy: 'Background',
    ignoresMissing: true,
    shouldWait: true,
  });
  if (session.errors.length > 0) return;
  await session.tryEach(await readObjects(session, targets), async (manifest) =>
    session.report(await session.write('POST', withUpdatedLastApplied(manifest)), 'replaced'),
  );
}
