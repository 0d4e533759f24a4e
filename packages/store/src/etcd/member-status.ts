import type { World } from '@kubelab/world';
import type { StatusResponse } from '../contract.js';
import { type CallOptions, type GrpcChannel, GrpcError } from './channel.adapter.js';
import { fetchFirstResponse } from './first-response.js';
import { clusterMethods, kvMethods, maintenanceMethods, watchMethod } from './services.js';
import { fromGrpcStatus } from './status.js';
import { headerOf } from './translate.js';

type TimerWorld = Pick<World, 'timers'>;

/** The leader ID that etcd reports when there is no leader. */
const noLeaderId = '0'.repeat(16);
/** The smallest possible key. */
const smallestKey = new Uint8Array(1);

/** Collects the status of one member of etcd. */
export async function fetchMemberStatus(
  world: TimerWorld,
  channel: GrpcChannel,
  callOptions: CallOptions,
): Promise<StatusResponse> {
  const [response, memberList, compactRevision] = await Promise.all([
    channel.unary(maintenanceMethods.status, {}, callOptions),
    channel.unary(clusterMethods.memberList, {}, callOptions),
    fetchCompactRevision(world, channel, callOptions),
  ]);
  const { dbSize: dbBytes, dbSizeInUse: dbBytesInUse, ...status } = response;
  const header = headerOf(response);
  return {
    ...status,
    header,
    name: memberList.members.find((member) => member.id === header.memberId)?.name ?? '',
    role: response.leader === header.memberId ? 'leader' : response.isLearner ? 'learner' : 'follower',
    leader: response.leader === noLeaderId ? '' : response.leader,
    dbBytes,
    dbBytesInUse,
    compactRevision,
  };
}

/**
 * Returns the compact revision, or 0 if revision 1 has not been compacted. etcd reports the compact revision
 * only to a watch that starts at a compacted revision. (HashKV also returns the compact revision, but reads
 * every key.)
 */
async function fetchCompactRevision(
  world: TimerWorld,
  channel: GrpcChannel,
  callOptions: CallOptions,
): Promise<number> {
  const readAtRevisionOne = { key: smallestKey, revision: 1, serializable: true, countOnly: true };
  try {
    await channel.unary(kvMethods.range, readAtRevisionOne, callOptions);
    return 0;
  } catch (error) {
    if (!(error instanceof GrpcError)) throw error;
    const { code } = fromGrpcStatus(error, { write: false });
    if (code === 'futureRevision') return 0; // Nothing was ever written.
    if (code !== 'compacted') throw error;
  }
  const watchResponse = await fetchFirstResponse(world, channel, {
    method: watchMethod,
    request: { create: { key: smallestKey, startRevision: 1 } },
    callOptions,
    matches: (response) => response.compactRevision > 0,
  });
  return watchResponse.compactRevision;
}
