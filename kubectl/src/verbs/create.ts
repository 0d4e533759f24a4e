import { KubectlError } from '../contract.js';
import { rethrowWithFile } from '../errors.js';
import { withLastApplied, withUpdatedLastApplied } from '../last-applied.js';
import { directoryFlags, fileFlag, forEachManifest, requireOnlyFiles } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';

export const create: Verb = {
  name: 'create',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [
    fileFlag,
    ...directoryFlags,
    '--save-config',
    '--record',
    '--validate[=strict|warn|ignore]',
    ...writeFlags,
  ],
  run: async (session) => {
    requireOnlyFiles(session);
    const manifestCount = await forEachManifest(session, async (manifest, file) => {
      const annotatedObject = session.args.isEnabled('save-config')
        ? withLastApplied(manifest.object)
        : withUpdatedLastApplied(manifest).object;
      const newObject = { ...manifest, object: session.withChangeCause(annotatedObject) };
      session.report(
        await session.write('POST', newObject).catch(rethrowWithFile('creating', file)),
        'created',
      );
    });
    if (manifestCount === 0) throw new KubectlError('no objects passed to create');
  },
};
