import type { EtcdServer } from '../etcd-server.js';
import { authHandlers } from './auth.js';
import { clusterHandlers } from './cluster.js';
import { electionHandlers, lockHandlers } from './concurrency.js';
import type { GrpcHandler } from './grpc-handlers.js';
import { healthHandlers } from './health.js';
import { kvHandlers } from './kv.js';
import { leaseHandlers } from './lease.js';
import { maintenanceHandlers } from './maintenance.js';
import { watchHandlers } from './watch.js';

/** All gRPC methods of etcd v3 that a member serves. */
export function gatewayHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    ...kvHandlers(server),
    ...watchHandlers(server),
    ...leaseHandlers(server),
    ...clusterHandlers(server),
    ...maintenanceHandlers(server),
    ...authHandlers(server),
    ...lockHandlers(server),
    ...electionHandlers(server),
    ...healthHandlers(server),
  ];
}
