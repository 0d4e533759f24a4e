import { isKubeObject, jsonText, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { worded } from '../errors.js';
import { eachManifest, fileFlag } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';

const encoder = new TextEncoder();

export const create: Verb = {
  name: 'create',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [fileFlag, ...writeFlags],
  run: async (session) => {
    const count = await eachManifest(session, async ({ kind, object }, file) => {
      if (session.dryRun === 'client') return session.report({ kind, object }, 'created');
      const path = objectPath(kind, object.metadata.namespace);
      const created = await session
        .send({
          method: 'POST',
          path,
          query: { fieldValidation: 'Strict' },
          body: encoder.encode(jsonText(object)),
        })
        .catch((error: unknown) => {
          throw worded(error, `error when creating "${file}": `);
        });
      session.report({ kind, object: isKubeObject(created) ? created : object }, 'created');
    });
    if (count === 0) throw new KubectlError('no objects passed to create');
  },
};
