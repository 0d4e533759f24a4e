import { findResourceByName, type Node, nodeKind, type Taint } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { type Session, type Verb, writeFlags } from '../session.js';
import { readSelectedObjects, splitObjectsAndChanges } from '../targets.js';

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export const taint: Verb = {
  name: 'taint',
  usage: 'nodes NAME (KEY[=VALUE]:EFFECT | KEY[:EFFECT]-)...',
  flags: ['-l, --selector=SELECTOR', '--all', '--overwrite', ...writeFlags],
  async run(session) {
    const { args } = session;
    const [objectArgs, changes] = splitObjectsAndChanges(args.positionals, 'taint', /[=:]|-$/);
    if (changes.length === 0) throw new KubectlError('at least one taint update is required');
    const addedTaints = changes
      .filter((taintArg) => !taintArg.endsWith('-'))
      .map((taintArg) => parseTaint(session, taintArg));
    const removedTaints = changes
      .filter((taintArg) => taintArg.endsWith('-'))
      .map((taintArg) => parseTaint(session, taintArg));
    const [type = '', ...nodeNames] = objectArgs;
    if (findResourceByName(type) !== nodeKind)
      throw new KubectlError(`invalid resource type ${type}, only node types are supported`);
    const contradictoryTaints = removedTaints
      .filter((change) => addedTaints.some((other) => matchesTaint(change, other)))
      .map(({ key, effect }) => `${key}=${effect}`);
    if (contradictoryTaints.length > 0)
      throw new KubectlError(
        `can not both modify and remove the following taint(s) in the same command: ${contradictoryTaints.join(', ')}`,
      );
    if (args.isEnabled('all') && args.text('selector'))
      throw new KubectlError("setting 'all' parameter with a non empty selector is prohibited");
    if (nodeNames.length > 0 && args.text('selector'))
      throw new UnsupportedUsageError('--selector together with a name');
    await session.tryEach(await readSelectedObjects(session, { objectArgs }), async (node) => {
      const { name } = node.object.metadata;
      const currentTaints =
        (await session.client.for<Node>(nodeKind).get(undefined, name)).spec?.taints ?? [];
      const nodeHasTaint = (change: Taint) =>
        currentTaints.some((existingTaint) => matchesTaint(change, existingTaint));
      const conflictingKeys = addedTaints.filter(nodeHasTaint).map(({ key }) => key);
      if (conflictingKeys.length > 0 && !args.isEnabled('overwrite'))
        throw new KubectlError(
          `node ${name} already has ${conflictingKeys} taint(s) with same effect(s) and --overwrite is false`,
        );
      const missingTaint = removedTaints.find((change) => !nodeHasTaint(change));
      if (missingTaint !== undefined)
        throw new KubectlError(
          `taint "${missingTaint.key}${missingTaint.effect && `:${missingTaint.effect}`}" not found`,
        );
      const keptTaints = currentTaints.filter(
        (existingTaint) =>
          ![...addedTaints, ...removedTaints].some((change) => matchesTaint(change, existingTaint)),
      );
      const taints = [...addedTaints, ...keptTaints];
      const patchedNode = await session.patch(node, 'merge', {
        spec: { taints: taints.length > 0 ? taints : null },
      });
      if (args.isEnabled('overwrite') || (addedTaints.length > 0 && removedTaints.length > 0))
        session.reportWithoutDryRunNote(patchedNode, 'modified');
      else session.reportWithoutDryRunNote(patchedNode, addedTaints.length > 0 ? 'tainted' : 'untainted');
    });
  },
};

const matchesTaint = (change: Taint, { key, effect }: Taint) =>
  change.key === key && [effect, ''].includes(change.effect);

function parseTaint(session: Session, taintArg: string): Taint {
  const [, key, value, effect = ''] =
    /^([^=:]+)(?:=([^=:]*))?(?::([^:]+))?$/.exec(taintArg.replace(/-$/, '')) ?? [];
  if (key === undefined || (effect === '' && !taintArg.endsWith('-')))
    throw session.usageError(`invalid taint spec: ${taintArg}`);
  if (effect !== '' && !effects.includes(effect))
    throw session.usageError(`invalid taint effect: ${effect}, unsupported taint effect`);
  return { key, value, effect };
}
