import { type Deployment, qualifiedResource, timestamp } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { requireRollouts } from '../revisions.js';
import type { Verb } from '../session.js';
import { readObjects, targetFlags, targetsOf } from '../targets.js';

export const rolloutRestart: Verb = {
  name: 'rollout restart',
  usage: 'TYPE/NAME',
  flags: targetFlags,
  run: async (session) =>
    session.each(await readObjects(session, await targetsOf(session)), async (found) => {
      requireRollouts(found, 'restarting');
      const { metadata, spec }: Deployment = found.object;
      if (spec?.paused)
        throw new KubectlError(
          `${qualifiedResource(found.kind)} "${metadata.name}" can't restart paused deployment (run rollout resume first)`,
        );
      const annotations = { 'kubectl.kubernetes.io/restartedAt': timestamp(session.context.clock.nowMs()) };
      session.report(
        await session.patch(found, 'merge', { spec: { template: { metadata: { annotations } } } }),
        'restarted',
      );
    }),
};
