import { etcdServices } from '@kubelab/store/etcd';
import type { EtcdServer } from '../etcd-server.js';
import { type GrpcHandler, unary } from './grpc-handlers.js';

/**
 * Serves grpc.health.v1: the status is SERVING while the member knows a leader. The method Watch is not
 * served; the protocol makes it optional.
 */
export function healthHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(etcdServices.healthMethods.check, async (_request, caller) => {
      const { leader } = await server.status(caller);
      // A leader ID of all zeros means that no leader is known.
      const status: 'serving' | 'notServing' = /^0*$/.test(leader) ? 'notServing' : 'serving';
      return { status };
    }),
  ];
}
