import { jsonText, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { joined } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects, targetFlags, targetUsage } from '../targets.js';

const encoder = new TextEncoder();

export const scale: Verb = {
  name: 'scale',
  usage: `${targetUsage} --replicas=COUNT`,
  flags: ['--replicas=COUNT', ...targetFlags, ...writeFlags],
  fieldManager: 'kubectl',
  async run(session) {
    session.args.required('replicas');
    const replicas = session.args.integer('replicas') ?? -1;
    if (replicas < 0)
      throw new KubectlError(
        'The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0',
      );
    const chosen = await chosenObjects(session, { trustsFiles: true });
    if (chosen.length === 0) {
      const causes = session.errors.splice(0).map(({ message }) => message);
      throw new KubectlError(`no objects passed to scale${causes.length > 0 ? ` ${joined(causes)}` : ''}`);
    }
    for (const found of chosen) {
      const { namespace, name } = found.object.metadata;
      if (session.dryRun !== 'client')
        await session.send({
          method: 'PATCH',
          path: `${objectPath(found.kind, namespace, name)}/scale`,
          headers: { 'content-type': 'application/merge-patch+json' },
          body: encoder.encode(jsonText({ spec: { replicas } })),
        });
      // Like kubectl, prints the object as it was before.
      session.report(found, 'scaled');
    }
  },
};
