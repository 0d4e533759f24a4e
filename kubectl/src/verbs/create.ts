import { KubectlError } from '../contract.js';
import { when } from '../errors.js';
import { withLastApplied, withUpdatedLastApplied } from '../last-applied.js';
import { fileFlag, forEachManifest, requireOnlyFiles, treeFlags } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';

export const create: Verb = {
  name: 'create',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [
    fileFlag,
    ...treeFlags,
    '--save-config',
    '--record',
    '--validate[=strict|warn|ignore]',
    ...writeFlags,
  ],
  run: async (session) => {
    requireOnlyFiles(session);
    const manifestCount = await forEachManifest(session, async (manifest, file) => {
      const saved = session.args.isEnabled('save-config')
        ? withLastApplied(manifest.object)
        : withUpdatedLastApplied(manifest).object;
      const newObject = { ...manifest, object: session.withChangeCause(saved) };
      session.report(await session.write('POST', newObject).catch(when('creating', file)), 'created');
    });
    if (manifestCount === 0) throw new KubectlError('no objects passed to create');
  },
};
