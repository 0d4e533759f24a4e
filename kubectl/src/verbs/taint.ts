import { type Node, nodeKind, type Taint } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects } from '../targets.js';

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export const taint: Verb = {
  name: 'taint',
  usage: 'nodes NAME (KEY[=VALUE]:EFFECT | KEY[:EFFECT]-)...',
  flags: ['-l, --selector=SELECTOR', '--all', '--overwrite', ...writeFlags],
  async run(session) {
    const { args } = session;
    const changes = args.words.filter((word) => /[=:]|-$/.test(word));
    if (changes.length === 0) throw new KubectlError('at least one taint update is required');
    const added = changes.filter((word) => !word.endsWith('-')).map(parseTaint);
    const removed = changes.filter((word) => word.endsWith('-')).map(parseTaint);
    const names = args.words.filter((word) => !changes.includes(word));
    await session.each(await chosenObjects(session, names), async (found) => {
      if (found.kind !== nodeKind)
        throw new KubectlError(`invalid resource type ${found.kind.kind}, only node types are supported`);
      const { name } = found.object.metadata;
      const old = (await session.client.for<Node>(nodeKind).get(undefined, name)).spec?.taints ?? [];
      const exists = (change: Taint) => old.some((present) => concerns(change, present));
      const clashes = added.filter(exists).map(({ key }) => key);
      if (clashes.length > 0 && !args.has('overwrite'))
        throw new KubectlError(
          `node ${name} already has ${clashes} taint(s) with same effect(s) and --overwrite is false`,
        );
      const missing = removed.find((change) => !exists(change));
      if (missing !== undefined)
        throw new KubectlError(`taint "${missing.key}${missing.effect && `:${missing.effect}`}" not found`);
      const kept = old.filter(
        (present) => ![...added, ...removed].some((change) => concerns(change, present)),
      );
      const patched = await session.patch(found, 'merge', { spec: { taints: [...added, ...kept] } });
      if (args.has('overwrite') || (added.length > 0 && removed.length > 0))
        session.report(patched, 'modified');
      else session.report(patched, added.length > 0 ? 'tainted' : 'untainted');
    });
  },
};

const concerns = (change: Taint, { key, effect }: Taint) =>
  change.key === key && [effect, ''].includes(change.effect);

function parseTaint(word: string): Taint {
  const [, key, value, effect = ''] =
    /^([^=:]+)(?:=([^=:]*))?(?::([^:]+))?$/.exec(word.replace(/-$/, '')) ?? [];
  if (key === undefined || (effect === '' && !word.endsWith('-')))
    throw new KubectlError(`invalid taint spec: ${word}`);
  if (effect !== '' && !effects.includes(effect))
    throw new KubectlError(`invalid taint effect: ${effect}, unsupported taint effect`);
  return { key, value, effect };
}
