import { etcdServices } from '@kubelab/store/etcd';
import type { EtcdServer } from '../etcd-server.js';
import { type GrpcHandler, unary } from './grpc-handlers.js';

const { clusterMethods: methods } = etcdServices;

/** The handlers of etcd's gRPC Cluster service, which lists and changes the members. */
export function clusterHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(methods.memberList, (request, caller) => server.memberList(request, caller)),
    unary(methods.memberAdd, (request, caller) => server.memberAdd(request, caller)),
    unary(methods.memberRemove, ({ id }, caller) => server.memberRemove(id, caller)),
    unary(methods.memberUpdate, (request, caller) => server.memberUpdate(request, caller)),
    unary(methods.memberPromote, ({ id }, caller) => server.memberPromote(id, caller)),
  ];
}
