import type { ComponentConfig } from '@kubelab/component';
import { serveWire, type WireContext, WireError, type WireServer, type WireService } from '@kubelab/wire';
import { backupMethods } from './contract.js';

const storeMethods = [
  'range',
  'txn',
  'compact',
  'status',
  'leaseGrant',
  'leaseRevoke',
  'leaseKeepAlive',
  'leaseTimeToLive',
  'leaseLeases',
  'memberList',
  'memberAddLearner',
  'memberPromote',
  'memberRemove',
  'moveLeader',
].map((name) => `store.${name}`);

/**
 * Starts the RPC server of an etcd member whose store is not running, for example during a restore. Store
 * requests get a retryable error, so clients fail over to another member.
 */
export function serveWithoutStore(
  context: WireContext,
  { name, listen, tls, debug }: ComponentConfig,
  services: readonly WireService[],
): Promise<WireServer> {
  const throwUnavailable = () => {
    throw new WireError('unavailable', `${name} is not an active etcd member`, { retryable: true });
  };
  const unavailableStore: WireService = {
    unary: Object.fromEntries(storeMethods.map((method) => [method, throwUnavailable])),
    stream: { 'store.watch': throwUnavailable, [backupMethods.snapshot]: throwUnavailable },
    datagram: { 'raft.message': () => undefined },
  };
  return serveWire(context, { address: listen, tls, services: [...services, unavailableStore, debug] });
}
