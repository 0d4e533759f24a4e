import { ApiError, deepEqual, parseYaml } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { fileFlag } from '../manifests.js';
import { type Verb, writeFlags } from '../session.js';
import { readSelectedObjects } from '../targets.js';
import { readText } from '../user-files.js';

export const patch: Verb = {
  name: 'patch',
  usage: 'TYPE NAME -p PATCH [--type=strategic|merge|json]',
  flags: [
    '-p, --patch=PATCH',
    '--patch-file=FILE',
    '--type=TYPE',
    '--subresource=status|scale|resize',
    fileFlag,
    ...writeFlags,
  ],
  async run(session) {
    const type = session.args.text('type')?.toLowerCase() ?? 'strategic';
    if (type !== 'strategic' && type !== 'merge' && type !== 'json')
      throw new KubectlError(`--type must be one of [json merge strategic], not "${type}"`);
    const patchFile = session.args.text('patch-file');
    if (patchFile && session.args.text('patch'))
      throw new KubectlError('cannot specify --patch and --patch-file together');
    const patchBody = parsePatch(
      patchFile ? await readText(session.context, patchFile) : session.args.required('patch'),
    );
    await session.tryEach(await readSelectedObjects(session, { usesFileContents: true }), async (target) => {
      const patchResult = await session.patch(target, type, patchBody).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 415) throw error;
        const { apiVersion, kind } = target.object;
        throw new KubectlError(
          `application/strategic-merge-patch+json is not supported by ${apiVersion}, Kind=${kind}: ${error.message}`,
        );
      });
      const isUnchanged = deepEqual(patchResult.object, target.object);
      const kind =
        patchResult.object.kind === 'Scale'
          ? { ...target.kind, kind: 'Scale', group: 'autoscaling' }
          : target.kind;
      session.reportWithoutDryRunNote(
        { ...patchResult, kind },
        isUnchanged ? 'patched (no change)' : 'patched',
      );
    });
  },
};

function parsePatch(text: string): unknown {
  try {
    return parseYaml(text);
  } catch (error) {
    throw error instanceof ApiError
      ? new KubectlError(`unable to parse ${JSON.stringify(text)}: ${error.message}`)
      : error;
  }
}
