import { describeObject } from '../describe/index.js';
import { ignoreNotFound } from '../errors.js';
import { directoryFlags } from '../manifests.js';
import type { ObjectWithKind, Session, Verb } from '../session.js';
import {
  readObjects,
  readTarget,
  reportNoResources,
  resolveTargets,
  selectorFlags,
  type Target,
} from '../targets.js';

export const describe: Verb = {
  name: 'describe',
  usage: '(TYPE [NAME_PREFIX] | TYPE/NAME... | -f FILE)',
  flags: [...selectorFlags, ...directoryFlags, '-A, --all-namespaces', '--show-events'],
  async run(session) {
    const resolvedTargets = await resolveTargets(session, { allowsBareType: true, usesFileContents: true });
    const targets = resolvedTargets.map(({ manifest: _unused, ...target }) => target);
    const prefixMatches = await findByNamePrefix(session, targets);
    const objects = prefixMatches.length > 0 ? prefixMatches : await readObjects(session, targets);
    if (objects.length === 0) reportNoResources(session);
    for (const [index, item] of objects.entries()) {
      if (index > 0 && prefixMatches.length === 0) session.print('\n');
      for (const line of await describeObject(session, item)) session.print(line);
      if (prefixMatches.length > 0) session.print('');
    }
  },
};

/** In `TYPE NAME`, the name is a prefix if no object has exactly this name. */
async function findByNamePrefix(
  session: Session,
  [target, secondTarget]: readonly Target[],
): Promise<ObjectWithKind[]> {
  const [, prefix] = session.args.positionals;
  if (target === undefined || secondTarget !== undefined || prefix === undefined) return [];
  if ((await readTarget(session, target).catch(ignoreNotFound)) !== undefined) return [];
  const allOfKind = await readObjects(session, [{ ...target, name: undefined }]);
  return allOfKind.filter(({ object }) => object.metadata.name.startsWith(prefix));
}
