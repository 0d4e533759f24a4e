import { deepEqual, isKubeObject, jsonText, type KubeObject, objectPath } from '@kubelab/api';
import { applyManifest } from '@kubelab/client';
import { KubectlError } from '../contract.js';
import { ifMissing, worded } from '../errors.js';
import { eachManifest, fileFlag } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';

const encoder = new TextEncoder();

/** Applies on the server and takes over fields of other managers, as kubectl's client-side apply does. */
export const apply: Verb = {
  name: 'apply',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [fileFlag, ...writeFlags],
  run: async (session) => {
    const count = await eachManifest(session, async ({ kind, object }, file) => {
      const { namespace, name } = object.metadata;
      if (!name) throw new KubectlError(`error when applying "${file}": resource name may not be empty`);
      const path = objectPath(kind, namespace, name);
      const before = await session.send({ method: 'GET', path }).catch(ifMissing);
      const send = (manifest: KubeObject) =>
        session.send({
          method: 'PATCH',
          path,
          query: { fieldManager: 'kubelab-kubectl', force: 'true', fieldValidation: 'Strict' },
          headers: { 'content-type': 'application/apply-patch+yaml' },
          body: encoder.encode(jsonText(manifest)),
        });
      const after = await applyManifest(object, send).catch((error: unknown) => {
        throw worded(error, `error when ${before === undefined ? 'creating' : 'patching'} "${file}": `);
      });
      if (!isKubeObject(after))
        throw new KubectlError('the server answered with something other than an object');
      if (!isKubeObject(before))
        session.report({ kind, object: session.dryRun === 'client' ? object : after }, 'created');
      else
        session.report(
          { kind, object: after },
          deepEqual(intent(before), intent(after)) ? 'unchanged' : 'configured',
        );
    });
    if (count === 0) throw new KubectlError('no objects passed to apply');
  },
};

/** Leaves out the parts that controllers change between two requests. */
function intent({
  metadata: { labels, annotations, finalizers, ownerReferences },
  status: _status,
  ...rest
}: KubeObject) {
  return { ...rest, labels, annotations, finalizers, ownerReferences };
}
