import { typeName } from '../printers.js';
import { requireRollouts, revisionsOf } from '../revisions.js';
import type { Verb } from '../session.js';
import { chosenObjects, selectorFlags } from '../targets.js';

export const rolloutHistory: Verb = {
  name: 'rollout history',
  usage: 'TYPE/NAME',
  flags: selectorFlags,
  run: async (session) =>
    session.each(await chosenObjects(session, { listsType: true }), async (found) => {
      requireRollouts(found, 'history viewer');
      const revisions = await revisionsOf(session, found);
      session.print(`${typeName(found.kind)}/${found.object.metadata.name} `);
      if (revisions.length === 0) return session.print('No rollout history found.');
      session.print('REVISION  CHANGE-CAUSE');
      for (const { number, object } of revisions)
        session.print(
          `${String(number).padEnd(10)}${object.metadata.annotations?.['kubernetes.io/change-cause'] ?? '<none>'}`,
        );
      session.print('');
    }),
};
