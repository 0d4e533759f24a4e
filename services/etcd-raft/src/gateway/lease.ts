import { etcdServices } from '@kubelab/store/etcd';
import type { EtcdServer } from '../etcd-server.js';
import { type GrpcHandler, stream, unary } from './grpc-handlers.js';

const { leaseMethods: methods, leaseKeepAliveMethod } = etcdServices;

/** The handlers of etcd's gRPC Lease service. */
export function leaseHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(methods.grant, (request, caller) => server.leaseGrant(request, caller)),
    unary(methods.revoke, async ({ id }, caller) => ({ header: await server.leaseRevoke(id, caller) })),
    unary(methods.timeToLive, (request, caller) => server.leaseTimeToLive(request, caller)),
    unary(methods.leases, async (_request, caller) => {
      const { header, ids } = await server.leaseLeases(caller);
      return { header, leases: ids.map((id) => ({ id })) };
    }),
    // Renewals are handled one at a time and in order. A client that sends faster has to wait.
    stream(leaseKeepAliveMethod, async (input, output, caller) => {
      for await (const { id } of input) {
        output.send(await server.leaseKeepAlive(id, caller));
        await output.drained();
      }
    }),
  ];
}
