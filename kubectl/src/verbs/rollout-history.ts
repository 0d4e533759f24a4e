import { typeName } from '../printers.js';
import { requireRollouts, revisionsOf } from '../revisions.js';
import type { Verb } from '../session.js';
import { readObjects, targetFlags, targetsOf } from '../targets.js';

export const rolloutHistory: Verb = {
  name: 'rollout history',
  usage: 'TYPE/NAME',
  flags: targetFlags,
  run: async (session) =>
    session.each(await readObjects(session, await targetsOf(session)), async (found) => {
      requireRollouts(found, 'rollout history');
      session.print(`${typeName(found.kind)}/${found.object.metadata.name} \nREVISION  CHANGE-CAUSE`);
      for (const { number, object } of await revisionsOf(session, found))
        session.print(
          `${String(number).padEnd(10)}${object.metadata.annotations?.['kubernetes.io/change-cause'] ?? '<none>'}`,
        );
      session.print('');
    }),
};
