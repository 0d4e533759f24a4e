// The gRPC methods of etcd's v3 API, grouped by service.

import type { MessageType } from '@kubelab/wire/protobuf';
import * as m from './messages.js';

/** A gRPC method: its path, and its request and response messages. */
export interface Method<Request, RequestInput, Response, ResponseInput> {
  readonly path: string;
  readonly request: MessageType<Request, RequestInput>;
  readonly response: MessageType<Response, ResponseInput>;
}

function createMethodFactory(serviceName: string) {
  return <Request, RequestInput, Response, ResponseInput>(
    method: string,
    request: MessageType<Request, RequestInput>,
    response: MessageType<Response, ResponseInput>,
  ): Method<Request, RequestInput, Response, ResponseInput> => ({
    path: `/${serviceName}/${method}`,
    request,
    response,
  });
}

const kvMethod = createMethodFactory('etcdserverpb.KV');
export const kvMethods = {
  range: kvMethod('Range', m.rangeRequest, m.rangeResponse),
  put: kvMethod('Put', m.putRequest, m.putResponse),
  deleteRange: kvMethod('DeleteRange', m.deleteRangeRequest, m.deleteRangeResponse),
  txn: kvMethod('Txn', m.txnRequest, m.txnResponse),
  compact: kvMethod('Compact', m.compactionRequest, m.headerOnly),
};

/** A bidirectional stream. */
export const watchMethod = createMethodFactory('etcdserverpb.Watch')(
  'Watch',
  m.watchRequest,
  m.watchResponse,
);

const leaseMethod = createMethodFactory('etcdserverpb.Lease');
export const leaseMethods = {
  grant: leaseMethod('LeaseGrant', m.leaseGrantRequest, m.leaseGrantResponse),
  revoke: leaseMethod('LeaseRevoke', m.leaseId, m.headerOnly),
  timeToLive: leaseMethod('LeaseTimeToLive', m.leaseTimeToLiveRequest, m.leaseTimeToLiveResponse),
  leases: leaseMethod('LeaseLeases', m.empty, m.leaseLeasesResponse),
};
/** A bidirectional stream. */
export const leaseKeepAliveMethod = leaseMethod('LeaseKeepAlive', m.leaseId, m.leaseKeepAliveResponse);

const clusterMethod = createMethodFactory('etcdserverpb.Cluster');
export const clusterMethods = {
  memberAdd: clusterMethod('MemberAdd', m.memberAddRequest, m.memberAddResponse),
  memberRemove: clusterMethod('MemberRemove', m.memberId, m.membersResponse),
  memberUpdate: clusterMethod('MemberUpdate', m.memberUpdateRequest, m.membersResponse),
  memberList: clusterMethod('MemberList', m.memberListRequest, m.membersResponse),
  memberPromote: clusterMethod('MemberPromote', m.memberId, m.membersResponse),
};

const maintenanceMethod = createMethodFactory('etcdserverpb.Maintenance');
export const maintenanceMethods = {
  alarm: maintenanceMethod('Alarm', m.alarmRequest, m.alarmResponse),
  status: maintenanceMethod('Status', m.empty, m.statusResponse),
  defragment: maintenanceMethod('Defragment', m.empty, m.headerOnly),
  hash: maintenanceMethod('Hash', m.empty, m.hashResponse),
  hashKv: maintenanceMethod('HashKV', m.hashKvRequest, m.hashKvResponse),
  moveLeader: maintenanceMethod('MoveLeader', m.moveLeaderRequest, m.headerOnly),
};
/** The response is a stream. */
export const snapshotMethod = maintenanceMethod('Snapshot', m.empty, m.snapshotResponse);

const authMethod = createMethodFactory('etcdserverpb.Auth');
export const authMethods = {
  enable: authMethod('AuthEnable', m.empty, m.headerOnly),
  disable: authMethod('AuthDisable', m.empty, m.headerOnly),
  status: authMethod('AuthStatus', m.empty, m.authStatusResponse),
  authenticate: authMethod('Authenticate', m.nameAndPassword, m.authenticateResponse),
  userAdd: authMethod('UserAdd', m.userAddRequest, m.headerOnly),
  userGet: authMethod('UserGet', m.nameRequest, m.namesResponse),
  userList: authMethod('UserList', m.empty, m.namesResponse),
  userDelete: authMethod('UserDelete', m.nameRequest, m.headerOnly),
  userChangePassword: authMethod('UserChangePassword', m.nameAndPassword, m.headerOnly),
  userGrantRole: authMethod('UserGrantRole', m.userRole, m.headerOnly),
  userRevokeRole: authMethod('UserRevokeRole', m.userRole, m.headerOnly),
  roleAdd: authMethod('RoleAdd', m.nameRequest, m.headerOnly),
  roleGet: authMethod('RoleGet', m.nameRequest, m.roleGetResponse),
  roleList: authMethod('RoleList', m.empty, m.namesResponse),
  roleDelete: authMethod('RoleDelete', m.nameRequest, m.headerOnly),
  roleGrantPermission: authMethod('RoleGrantPermission', m.roleGrantPermissionRequest, m.headerOnly),
  roleRevokePermission: authMethod('RoleRevokePermission', m.roleRevokePermissionRequest, m.headerOnly),
};

const lockMethod = createMethodFactory('v3lockpb.Lock');
export const lockMethods = {
  lock: lockMethod('Lock', m.lockRequest, m.lockResponse),
  unlock: lockMethod('Unlock', m.unlockRequest, m.headerOnly),
};

const electionMethod = createMethodFactory('v3electionpb.Election');
export const electionMethods = {
  campaign: electionMethod('Campaign', m.campaignRequest, m.campaignResponse),
  proclaim: electionMethod('Proclaim', m.proclaimRequest, m.headerOnly),
  leader: electionMethod('Leader', m.leaderRequest, m.leaderResponse),
  resign: electionMethod('Resign', m.resignRequest, m.headerOnly),
};
/** The response is a stream. */
export const observeMethod = electionMethod('Observe', m.leaderRequest, m.leaderResponse);

const healthMethod = createMethodFactory('grpc.health.v1.Health');
export const healthMethods = { check: healthMethod('Check', m.healthCheckRequest, m.healthCheckResponse) };
