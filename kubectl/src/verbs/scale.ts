import { jsonText, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects, targetFlags, targetUsage } from '../targets.js';

const encoder = new TextEncoder();

export const scale: Verb = {
  name: 'scale',
  usage: `${targetUsage} --replicas=COUNT`,
  flags: ['--replicas=COUNT', ...targetFlags, ...writeFlags],
  async run(session) {
    session.args.required('replicas');
    const replicas = session.args.integer('replicas') ?? -1;
    if (replicas < 0)
      throw new KubectlError(
        'The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0',
      );
    const chosen = await chosenObjects(session);
    if (chosen.length === 0 && session.errors.length === 0)
      throw new KubectlError('no objects passed to scale');
    await session.each(chosen, async ({ kind, object: { metadata } }) => {
      await session.send({
        method: 'PATCH',
        path: `${objectPath(kind, metadata.namespace, metadata.name)}/scale`,
        headers: { 'content-type': 'application/merge-patch+json' },
        body: encoder.encode(jsonText({ spec: { replicas } })),
      });
      session.report(
        { kind, object: await session.client.for(kind).get(metadata.namespace, metadata.name) },
        'scaled',
      );
    });
  },
};
