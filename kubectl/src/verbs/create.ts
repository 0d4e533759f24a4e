import { KubectlError } from '../contract.js';
import { when } from '../errors.js';
import { withRenewedRecord } from '../last-applied.js';
import { eachManifest, fileFlag, requireOnlyFiles } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';

export const create: Verb = {
  name: 'create',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [fileFlag, ...writeFlags],
  run: async (session) => {
    requireOnlyFiles(session);
    const count = await eachManifest(session, async (found, file) =>
      session.report(
        await session.write('POST', withRenewedRecord(found)).catch(when('creating', file)),
        'created',
      ),
    );
    if (count === 0) throw new KubectlError('no objects passed to create');
  },
};
