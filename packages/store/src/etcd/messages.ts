import {
  bool,
  bytes,
  bytesList,
  enumField,
  enumList,
  exactId,
  hex,
  int,
  int64,
  type Message,
  type MessageInput,
  type MessageType,
  message,
  messageList,
  nestedMessage,
  optionalBytes,
  text,
  textList,
} from '@kubelab/wire/protobuf';
import { invalidArgument } from '../errors.js';

/**
 * etcd v3's messages (etcd 3.5: rpc.proto, kv.proto, auth.proto, v3lock.proto, v3election.proto). The first
 * argument of each field is its protobuf field number. Field names match those in contract.ts where possible,
 * so that many messages can be used as the contract's objects without conversion.
 */
const headerField = (fieldNumber = 1) => nestedMessage(fieldNumber, () => responseHeader);

export const responseHeader = message({
  clusterId: hex(1),
  memberId: hex(2),
  revision: int(3),
  raftTerm: int(4),
});
export const headerOnly = message({ header: headerField() });
export const empty = message({});

/* ---------------------------------------------------------------- keys and values */

export const keyValue = message({
  key: bytes(1),
  createRevision: int(2),
  modRevision: int(3),
  version: int(4),
  value: bytes(5),
  lease: int64(6),
});
export const event = message({
  type: enumField(1, ['put', 'delete']),
  kv: nestedMessage(2, () => keyValue),
  prevKv: nestedMessage(3, () => keyValue),
});

function throwInvalidSort(): never {
  throw invalidArgument('invalid sort option');
}

export const rangeRequest = message({
  key: bytes(1),
  rangeEnd: optionalBytes(2),
  limit: int(3),
  revision: int(4),
  sortOrder: enumField(5, ['none', 'ascend', 'descend'], throwInvalidSort),
  sortTarget: enumField(6, ['key', 'version', 'createRevision', 'modRevision', 'value'], throwInvalidSort),
  serializable: bool(7),
  keysOnly: bool(8),
  countOnly: bool(9),
  minModRevision: int(10),
  maxModRevision: int(11),
  minCreateRevision: int(12),
  maxCreateRevision: int(13),
});
export const rangeResponse = message({
  header: headerField(),
  kvs: messageList(2, () => keyValue),
  more: bool(3),
  count: int(4),
});
export const putRequest = message({
  key: bytes(1),
  value: bytes(2),
  lease: int64(3),
  prevKv: bool(4),
  ignoreValue: bool(5),
  ignoreLease: bool(6),
});
export const putResponse = message({ header: headerField(), prevKv: nestedMessage(2, () => keyValue) });
export const deleteRangeRequest = message({ key: bytes(1), rangeEnd: optionalBytes(2), prevKv: bool(3) });
export const deleteRangeResponse = message({
  header: headerField(),
  deleted: int(2),
  prevKvs: messageList(3, () => keyValue),
});
export const compare = message({
  result: enumField(1, ['equal', 'greater', 'less', 'notEqual']),
  target: enumField(2, ['version', 'createRevision', 'modRevision', 'value', 'lease']),
  key: bytes(3),
  version: int(4),
  createRevision: int(5),
  modRevision: int(6),
  value: bytes(7),
  lease: int64(8),
  rangeEnd: optionalBytes(64),
});

// Transactions can contain transactions. TypeScript cannot infer recursive types, so they are written out.
export interface RequestOp {
  readonly range?: Message<typeof rangeRequest> | undefined;
  readonly put?: Message<typeof putRequest> | undefined;
  readonly deleteRange?: Message<typeof deleteRangeRequest> | undefined;
  readonly txn?: TxnRequestMessage | undefined;
}
interface RequestOpInput {
  readonly range?: MessageInput<typeof rangeRequest> | undefined;
  readonly put?: MessageInput<typeof putRequest> | undefined;
  readonly deleteRange?: MessageInput<typeof deleteRangeRequest> | undefined;
  readonly txn?: TxnRequestInput | undefined;
}
export interface TxnRequestMessage {
  readonly compare: readonly Message<typeof compare>[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export interface TxnRequestInput {
  readonly compare?: readonly MessageInput<typeof compare>[] | undefined;
  readonly success?: readonly RequestOpInput[] | undefined;
  readonly failure?: readonly RequestOpInput[] | undefined;
}
export interface ResponseOp {
  readonly range?: Message<typeof rangeResponse> | undefined;
  readonly put?: Message<typeof putResponse> | undefined;
  readonly deleteRange?: Message<typeof deleteRangeResponse> | undefined;
  readonly txn?: TxnResponseMessage | undefined;
}
export interface ResponseOpInput {
  readonly range?: MessageInput<typeof rangeResponse> | undefined;
  readonly put?: MessageInput<typeof putResponse> | undefined;
  readonly deleteRange?: MessageInput<typeof deleteRangeResponse> | undefined;
  readonly txn?: TxnResponseInput | undefined;
}
export interface TxnResponseMessage {
  readonly header?: Message<typeof responseHeader> | undefined;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}
export interface TxnResponseInput {
  readonly header?: MessageInput<typeof responseHeader> | undefined;
  readonly succeeded?: boolean | undefined;
  readonly responses?: readonly ResponseOpInput[] | undefined;
}
const requestOp: MessageType<RequestOp, RequestOpInput> = message({
  range: nestedMessage(1, () => rangeRequest),
  put: nestedMessage(2, () => putRequest),
  deleteRange: nestedMessage(3, () => deleteRangeRequest),
  txn: nestedMessage(4, () => txnRequest),
});
const responseOp: MessageType<ResponseOp, ResponseOpInput> = message({
  range: nestedMessage(1, () => rangeResponse),
  put: nestedMessage(2, () => putResponse),
  deleteRange: nestedMessage(3, () => deleteRangeResponse),
  txn: nestedMessage(4, () => txnResponse),
});
export const txnRequest: MessageType<TxnRequestMessage, TxnRequestInput> = message({
  compare: messageList(1, () => compare),
  success: messageList(2, () => requestOp),
  failure: messageList(3, () => requestOp),
});
export const txnResponse: MessageType<TxnResponseMessage, TxnResponseInput> = message({
  header: headerField(),
  succeeded: bool(2),
  responses: messageList(3, () => responseOp),
});
export const compactionRequest = message({ revision: int(1), physical: bool(2) });

/* ---------------------------------------------------------------- watch */

const watchCreateRequest = message({
  key: bytes(1),
  rangeEnd: optionalBytes(2),
  startRevision: int(3),
  progressNotify: bool(4),
  filters: enumList(5, ['noPut', 'noDelete']),
  prevKv: bool(6),
  watchId: exactId(7),
  fragment: bool(8),
});
const watchCancelRequest = message({ watchId: exactId(1) });
export const watchRequest = message({
  create: nestedMessage(1, () => watchCreateRequest),
  cancel: nestedMessage(2, () => watchCancelRequest),
  progress: nestedMessage(3, () => empty),
});
export const watchResponse = message({
  header: headerField(),
  watchId: exactId(2),
  created: bool(3),
  canceled: bool(4),
  compactRevision: int(5),
  cancelReason: text(6),
  fragment: bool(7),
  events: messageList(11, () => event),
});

/* ---------------------------------------------------------------- leases */

export const leaseGrantRequest = message({ ttl: int(1), id: int64(2) });
export const leaseGrantResponse = message({
  header: headerField(),
  id: int64(2),
  ttl: int(3),
  error: text(4),
});
export const leaseId = message({ id: int64(1) });
export const leaseKeepAliveResponse = message({ header: headerField(), id: int64(2), ttl: int(3) });
export const leaseTimeToLiveRequest = message({ id: int64(1), keys: bool(2) });
export const leaseTimeToLiveResponse = message({
  header: headerField(),
  id: int64(2),
  ttl: int(3),
  grantedTtl: int(4),
  keys: bytesList(5),
});
export const leaseLeasesResponse = message({ header: headerField(), leases: messageList(2, () => leaseId) });

/* ---------------------------------------------------------------- cluster and maintenance */

const member = message({
  id: hex(1),
  name: text(2),
  peerUrls: textList(3),
  clientUrls: textList(4),
  isLearner: bool(5),
});
export const memberListRequest = message({ linearizable: bool(1) });
export const memberAddRequest = message({ peerUrls: textList(1), isLearner: bool(2) });
export const memberAddResponse = message({
  header: headerField(),
  member: nestedMessage(2, () => member),
  members: messageList(3, () => member),
});
export const memberId = message({ id: hex(1) });
export const memberUpdateRequest = message({ id: hex(1), peerUrls: textList(2) });
export const membersResponse = message({ header: headerField(), members: messageList(2, () => member) });

const alarmTypes = ['none', 'noSpace', 'corrupt'] as const;
const alarmMember = message({ memberId: hex(1), alarm: enumField(2, alarmTypes) });
export const alarmRequest = message({
  action: enumField(1, ['get', 'activate', 'deactivate']),
  memberId: hex(2),
  alarm: enumField(3, alarmTypes),
});
export const alarmResponse = message({ header: headerField(), alarms: messageList(2, () => alarmMember) });
export const statusResponse = message({
  header: headerField(),
  version: text(2),
  dbSize: int(3),
  leader: hex(4),
  raftIndex: int(5),
  raftTerm: int(6),
  raftAppliedIndex: int(7),
  errors: textList(8),
  dbSizeInUse: int(9),
  isLearner: bool(10),
});
export const hashResponse = message({ header: headerField(), hash: int(2) });
export const hashKvRequest = message({ revision: int(1) });
export const hashKvResponse = message({ header: headerField(), hash: int(2), compactRevision: int(3) });
export const snapshotResponse = message({ header: headerField(), remainingBytes: int(2), blob: bytes(3) });
export const moveLeaderRequest = message({ targetId: hex(1) });

/* ---------------------------------------------------------------- users, roles, permissions */

const permission = message({
  type: enumField(1, ['read', 'write', 'readWrite']),
  key: bytes(2),
  rangeEnd: optionalBytes(3),
});
const userAddOptions = message({ noPassword: bool(1) });
export const authStatusResponse = message({ header: headerField(), enabled: bool(2), authRevision: int(3) });
export const nameAndPassword = message({ name: text(1), password: text(2) });
export const authenticateResponse = message({ header: headerField(), token: text(2) });
export const userAddRequest = message({
  name: text(1),
  password: text(2),
  options: nestedMessage(3, () => userAddOptions),
});
export const nameRequest = message({ name: text(1) });
export const userRole = message({ user: text(1), role: text(2) });
/** Lists a user's roles, all users, or all roles. */
export const namesResponse = message({ header: headerField(), names: textList(2) });
export const roleGetResponse = message({
  header: headerField(),
  permissions: messageList(2, () => permission),
});
export const roleGrantPermissionRequest = message({
  name: text(1),
  permission: nestedMessage(2, () => permission),
});
export const roleRevokePermissionRequest = message({
  role: text(1),
  key: bytes(2),
  rangeEnd: optionalBytes(3),
});

/* ---------------------------------------------------------------- locks and elections */

export const lockRequest = message({ name: bytes(1), lease: int64(2) });
export const lockResponse = message({ header: headerField(), key: bytes(2) });
export const unlockRequest = message({ key: bytes(1) });
const leaderKey = message({ name: bytes(1), key: bytes(2), revision: int(3), lease: int64(4) });
export const campaignRequest = message({ name: bytes(1), lease: int64(2), value: bytes(3) });
export const campaignResponse = message({ header: headerField(), leader: nestedMessage(2, () => leaderKey) });
export const proclaimRequest = message({ leader: nestedMessage(1, () => leaderKey), value: bytes(2) });
export const leaderRequest = message({ name: bytes(1) });
export const leaderResponse = message({ header: headerField(), kv: nestedMessage(2, () => keyValue) });
export const resignRequest = message({ leader: nestedMessage(1, () => leaderKey) });

/* ---------------------------------------------------------------- grpc.health.v1 */

export const healthCheckRequest = message({ service: text(1) });
export const healthCheckResponse = message({
  status: enumField(1, ['unknown', 'serving', 'notServing', 'serviceUnknown']),
});
