import { groups } from '@kubelab/topology';
import { noBytes, type StreamHandler, WireError } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';

/**
 * The streaming RPC method for the lock that lets only one command at a time change a cluster in containers.
 * Request: { holder }. The server sends one message when it grants the lock, and releases the lock when the
 * stream closes, for example because the caller exited. If the lock is taken, the call fails with
 * `alreadyExists`, and the error message names the holder.
 */
export const lockMethod = 'supervisor.lock';

const holderCharactersMax = 200;

export function createLockHandler(): StreamHandler {
  let currentHolder: string | undefined;
  return async (stream, { head }, { peer }) => {
    if (!peer.organizations.includes(groups.masters))
      throw new WireError('permissionDenied', `only ${groups.masters} may lock the cluster`);
    if (!isRecord(head) || typeof head.holder !== 'string')
      throw new WireError('invalidArgument', 'expected { holder }');
    if (currentHolder !== undefined) throw new WireError('alreadyExists', currentHolder);
    if (!stream.send({ head: {}, payload: noBytes })) return;
    currentHolder = head.holder.slice(0, holderCharactersMax);
    await new Promise((resolve) => stream.signal.addEventListener('abort', resolve));
    currentHolder = undefined;
  };
}
