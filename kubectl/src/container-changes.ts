import { type Container, deepClone } from '@kubelab/api';
import { rethrowAsFailure } from './errors.js';
import { podSpecOf } from './pods.js';
import type { ObjectWithKind, Session } from './session.js';
import { readSelectedObjects, refuseAllWithSelector } from './targets.js';
import { threeWayPatch } from './three-way-patch.js';

export const containersFlag = '-c, --containers=PATTERN';

interface ContainerChange {
  /** The arguments that name the objects. */
  readonly objectArgs: readonly string[];
  /** Changes the containers that `-c` selects, or their object, in place. */
  change(containers: Container[], target: ObjectWithKind): void;
  /** Completes the error message "failed to ..." if the server rejects the patch. */
  readonly action: string;
  /** Printed after the object's name on success. */
  readonly outcome: string;
}

/**
 * Patches the containers of the objects that the command line selects, for `kubectl set` subcommands. Changes
 * nothing if any object cannot be read.
 */
export async function changeContainers(
  session: Session,
  { objectArgs, change, action, outcome }: ContainerChange,
): Promise<void> {
  refuseAllWithSelector(session);
  const globParts = (session.args.allValues('containers').at(-1) ?? '*').split('*');
  const namePattern = new RegExp(`^${globParts.map((part) => part.replace(/\W/g, '\\$&')).join('.*')}$`);
  const selectedObjects = await readSelectedObjects(session, { objectArgs });
  if (session.errors.length > 0) return;
  await session.tryEach(selectedObjects, async (target) => {
    const { kind, object } = target;
    const desired = deepClone(session.withChangeCause(object));
    const { containers, initContainers } = podSpecOf({ kind, object: desired });
    change(
      [...containers, ...initContainers].filter(({ name }) => namePattern.test(name)),
      { kind, object: desired },
    );
    const { type, patch } = threeWayPatch(kind, { original: object, desired, live: object }) ?? {};
    if (type === undefined) return;
    session.report(
      session.dryRun === 'client'
        ? { kind, object: desired }
        : await session.patch(target, type, patch).catch(rethrowAsFailure(action)),
      outcome,
    );
  });
}
