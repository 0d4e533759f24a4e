import { groups } from '@kubelab/topology';
import { noBytes, WireError, type WireService } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import { parseInstanceSettings } from '../cluster/stored-topology.js';
import { type Reconfiguration, supervisorMethods } from '../control/contract.js';
import type { Change } from '../control/reconfigure-contract.js';
import { findScalableKind, optionalKinds } from '../reconfigure/kinds.js';

/**
 * Returns the supervisor's RPC handlers that add, remove and replace components (see supervisorMethods). The
 * method `reshape` requests a change. A message's `head` is its JSON part.
 */
export function createReconfigureHandlers(reconfigurer: Reconfiguration): NonNullable<WireService['unary']> {
  return {
    [supervisorMethods.reshape]: async ({ head }, { peer }) => {
      // A change deletes data and can start any program, so only administrators may request one.
      if (!peer.organizations.includes(groups.masters))
        throw new WireError('permissionDenied', `only ${groups.masters} may add and remove components`);
      return { head: { names: await reconfigurer.accept(parseChange(head)) }, payload: noBytes };
    },
    [supervisorMethods.changeProgress]: async ({ head }) => ({
      head: reconfigurer.progress(isRecord(head) ? String(head.name) : ''),
      payload: noBytes,
    }),
  };
}

function parseChange(head: unknown): Change {
  // `own` has the settings of the instance to add.
  const { action, kind, name, own, force } = isRecord(head) ? head : {};
  const validKind =
    findScalableKind(String(kind))?.kind ?? optionalKinds.find((optional) => optional === kind);
  if (action === 'add' && validKind !== undefined)
    return { action, kind: validKind, own: parseInstanceSettings(own) };
  if (action === 'remove' && typeof name === 'string') return { action, name, force: force === true };
  if (action === 'replace' && typeof name === 'string') return { action, name };
  throw new WireError(
    'invalidArgument',
    'a change must be add with a component kind, or remove or replace with a component name',
  );
}
