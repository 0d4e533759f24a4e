import { type Deployment, deepClone } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { type Revision, requireRollouts, revisionsOf } from '../revisions.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects, targetFlags } from '../targets.js';

const changeCause = 'kubernetes.io/change-cause';

export const rolloutUndo: Verb = {
  name: 'rollout undo',
  usage: 'TYPE/NAME [--to-revision=NUMBER]',
  flags: ['--to-revision=NUMBER', ...targetFlags, ...writeFlags],
  run: async (session) =>
    session.each(await chosenObjects(session), async (found) => {
      requireRollouts(found, 'rollback');
      const { metadata, spec }: Deployment = found.object;
      if (spec?.paused)
        throw new KubectlError(
          "you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again",
        );
      const revisions = await revisionsOf(session, found);
      const wanted = session.args.integer('to-revision');
      const revision = wanted ? revisions.find(({ number }) => number === wanted) : revisions.at(-2);
      if (revision === undefined)
        throw new KubectlError(
          wanted
            ? `unable to find specified revision ${wanted} in history`
            : `no rollout history found for ${found.kind.singular} "${metadata.name}"`,
        );
      if (revision === revisions.at(-1))
        return session.report(
          found,
          `skipped rollback (current template already matches revision ${wanted})`,
        );
      // The data of a ControllerRevision is a patch that restores that revision.
      const patch = found.kind.kind === 'Deployment' ? restoring(revision) : revision.object.data;
      session.report(await session.patch(found, 'strategic', patch), 'rolled back');
    }),
};

function restoring({ object: { metadata, spec } }: Revision): object {
  const template = deepClone(spec?.template);
  delete template?.metadata?.labels?.['pod-template-hash'];
  return {
    metadata: { annotations: { [changeCause]: metadata.annotations?.[changeCause] ?? null } },
    spec: { template: { ...template, $patch: 'replace' } },
  };
}
