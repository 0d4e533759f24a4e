import { isKubeObject, jsonText, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { ifMissing, worded } from '../errors.js';
import { eachManifest, fileFlag } from '../manifests.js';
import { typeName } from '../printers.js';
import type { Found, Session, Verb } from '../session.js';
import { deadlineOf, untilDeleted } from '../until.js';

const encoder = new TextEncoder();

export const replace: Verb = {
  name: 'replace',
  usage: '-f (FILE | DIRECTORY | -) [--force]',
  flags: [fileFlag, '--force', '--timeout=DURATION', '-o, --output=FORMAT'],
  async run(session) {
    const count = await eachManifest(session, (found, file) =>
      replaceObject(session, found).catch((error: unknown) => {
        throw worded(error, `error when replacing "${file}": `);
      }),
    );
    if (count === 0) throw new KubectlError('no objects passed to replace');
  },
};

/** With `--force`, it deletes the object and creates it anew, which can change immutable fields. */
async function replaceObject(session: Session, { kind, object }: Found): Promise<void> {
  const { namespace, name } = object.metadata;
  if (!name) throw new KubectlError('resource name may not be empty');
  const isForced = session.args.has('force');
  const client = session.client.for(kind);
  const current = await client.get(namespace, name).catch(isForced ? ifMissing : undefined);
  if (isForced && current !== undefined) {
    await client.delete(current.metadata, { propagationPolicy: 'Background' });
    session.print(`${typeName(kind)} "${name}" deleted`);
    await untilDeleted(session, { kind, object: current }, deadlineOf(session));
  }
  const resourceVersion = isForced
    ? undefined
    : (object.metadata.resourceVersion ?? current?.metadata.resourceVersion);
  const written = await session.send({
    method: isForced ? 'POST' : 'PUT',
    path: objectPath(kind, namespace, isForced ? undefined : name),
    query: { fieldValidation: 'Strict' },
    body: encoder.encode(jsonText({ ...object, metadata: { ...object.metadata, resourceVersion } })),
  });
  session.report({ kind, object: isKubeObject(written) ? written : object }, 'replaced');
}
