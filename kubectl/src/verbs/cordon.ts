import { type Node, nodeKind } from '@kubelab/api';
import { dryRunFlag, type ObjectWithKind, type Session, type Verb } from '../session.js';
import { readSelectedObjects } from '../targets.js';

export const nodeFlags = ['-l, --selector=SELECTOR', dryRunFlag];

export const cordon: Verb = {
  name: 'cordon',
  usage: 'NODE',
  flags: nodeFlags,
  fieldManager: 'kubectl',
  run: async (session) => void (await setSchedulable(session, false)),
};

export const uncordon: Verb = {
  name: 'uncordon',
  usage: 'NODE',
  flags: nodeFlags,
  fieldManager: 'kubectl',
  run: async (session) => void (await setSchedulable(session, true)),
};

/** Cordons or uncordons the nodes that the command line selects, and returns them. */
export async function setSchedulable(session: Session, isSchedulable: boolean): Promise<ObjectWithKind[]> {
  const nodeNames = session.args.positionals.map((word) => word.replace(/^(no|nodes?)\//, ''));
  if (nodeNames.length > 0 && session.args.text('selector'))
    throw session.usageError('cannot specify both a node name and a --selector option');
  const nodes = await readSelectedObjects(session, { objectArgs: [nodeKind.resource, ...nodeNames] });
  if (session.errors.length > 0) return [];
  const outcome = isSchedulable ? 'uncordoned' : 'cordoned';
  for (const node of nodes) {
    const { spec }: Node = node.object;
    if (!spec?.unschedulable === isSchedulable) session.report(node, `already ${outcome}`);
    else
      session.report(
        await session.patch(node, 'merge', { spec: { unschedulable: !isSchedulable || null } }),
        outcome,
      );
  }
  return nodes;
}
