import { descriptionOf } from '../describe/index.js';
import type { Session, Verb } from '../session.js';
import { listFlags, readObjects, reportNothing, type Target, targetFlags, targetsOf } from '../targets.js';

export const describe: Verb = {
  name: 'describe',
  usage: '(TYPE [NAME_PREFIX] | TYPE/NAME... | -f FILE)',
  flags: [...targetFlags, ...listFlags],
  async run(session) {
    const targets = await targetsOf(session);
    const found = await readObjects(
      session,
      (await Promise.all(targets.map((target) => expandPrefix(session, target)))).flat(),
    );
    if (found.length === 0) reportNothing(session, targets);
    for (const [at, described] of found.entries()) {
      if (at > 0) session.print('\n');
      for (const line of await descriptionOf(session, described)) session.print(line);
    }
  },
};

/** If no object has exactly this name, the name is treated as a prefix. */
async function expandPrefix(session: Session, target: Target): Promise<Target[]> {
  const { name } = target;
  if (name === undefined || (await readObjects(session, [target], 'ignore')).length > 0) return [target];
  const names = (await readObjects(session, [{ ...target, name: undefined }])).map(
    ({ object }) => object.metadata.name,
  );
  const longer = names.filter((other) => other.startsWith(name));
  return longer.length === 0 ? [target] : longer.map((other) => ({ ...target, name: other }));
}
