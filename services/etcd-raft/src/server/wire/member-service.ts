import { StoreError, storeError, toWireError } from '@kubelab/store';
import { type Message, noBytes, type RequestContext, type WireService } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Caller } from '../../etcd-server.js';
import type { RunningEtcdServer } from '../requests/create-etcd-server.js';
import { checkMethodAccess } from './access.js';
import { runMaintenanceAction } from './maintain.js';

/**
 * Serves etcd's membership and maintenance operations over kubelab's RPC protocol (packages/wire). etcdctl
 * uses the gRPC gateway instead.
 */
export function memberService(etcd: RunningEtcdServer): WireService {
  const { server } = etcd;
  // An RPC message carries structured data in `head`, and raw bytes in `payload`, which these methods do not
  // use.
  const wrapHandler =
    (respond: (head: unknown, caller: Caller) => Promise<object>) =>
    async ({ head }: Message, { peer, trace, signal }: RequestContext): Promise<Message> => {
      try {
        return {
          head: await respond(head, { identity: peer, token: undefined, trace, signal }),
          payload: noBytes,
        };
      } catch (error) {
        throw error instanceof StoreError ? toWireError(error) : error;
      }
    };
  return {
    authorize: (peer, method) => {
      const accessError = checkMethodAccess(peer, method);
      if (accessError !== undefined) throw toWireError(accessError);
    },
    unary: {
      'store.maintain': wrapHandler((head, caller) => runMaintenanceAction(etcd, head, caller)),
      'store.memberList': wrapHandler((_head, caller) => server.memberList({ linearizable: true }, caller)),
      'store.memberAddLearner': wrapHandler((head, caller) =>
        server.memberAdd({ peerUrls: [requireString(head, 'url')], isLearner: true }, caller),
      ),
      'store.memberPromote': wrapHandler((head, caller) =>
        server.memberPromote(requireString(head, 'id'), caller),
      ),
      'store.memberRemove': wrapHandler((head, caller) =>
        server.memberRemove(requireString(head, 'id'), caller),
      ),
      'store.moveLeader': wrapHandler((head, caller) => server.moveLeader(requireString(head, 'id'), caller)),
    },
  };
}

function requireString(head: unknown, name: string): string {
  const value = propertiesOf(head)[name];
  if (typeof value !== 'string') throw storeError('invalidArgument', { detail: `${name} must be a string` });
  return value;
}
