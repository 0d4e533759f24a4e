import * as protobuf from '@kubelab/wire/protobuf';

/**
 * The buckets in etcd 3.4's bbolt database, which is also the format of snapshot files. The comments give the
 * format of keys and values.
 */
export const bucketNames = {
  /** All versions of all keys; see key-value.ts. */
  keys: 'key',
  meta: 'meta',
  /** Key: id as i64, big-endian. Value: leasepb.Lease. */
  leases: 'lease',
  /** Key: AlarmMember. The value is empty. */
  alarms: 'alarm',
  auth: 'auth',
  /** Users: name and authpb.User. Roles: name and authpb.Role. */
  users: 'authUsers',
  roles: 'authRoles',
  /** Key: id in hex digits. Value: JSON. */
  members: 'members',
  removedMembers: 'members_removed',
  cluster: 'cluster',
} as const;

/**
 * The keys of the `meta` bucket. The compaction revisions are encoded like revision keys, and the consistent
 * index is a big-endian u64.
 */
export const metaKeys = {
  consistentIndex: 'consistent_index',
  scheduledCompaction: 'scheduledCompactRev',
  finishedCompaction: 'finishedCompactRev',
} as const;

/**
 * The keys of the `auth` bucket. The value of `enabled` is one byte, and that of `revision` is a big-endian
 * u64.
 */
export const authKeys = { enabled: 'authEnabled', revision: 'authRevision' } as const;

/** The oldest version of etcd that understands all this data. Older versions refuse to start with it. */
export const clusterVersion = '3.4.0';

export const leaseCodec = protobuf.message({
  id: protobuf.int64(1),
  ttl: protobuf.int(2),
  remainingTtl: protobuf.int(3),
});

export const alarmCodec = protobuf.message({
  memberId: protobuf.hex(1),
  alarm: protobuf.enumField(2, ['none', 'noSpace', 'corrupt']),
});

const userOptionsCodec = protobuf.message({ noPassword: protobuf.bool(1) });

/** etcd's `password` is a bcrypt hash. */
export const userCodec = protobuf.message({
  name: protobuf.text(1),
  password: protobuf.text(2),
  roles: protobuf.textList(3),
  options: protobuf.nestedMessage(4, () => userOptionsCodec),
});

const permissionCodec = protobuf.message({
  type: protobuf.enumField(1, ['read', 'write', 'readWrite']),
  key: protobuf.bytes(2),
  rangeEnd: protobuf.optionalBytes(3),
});

export const roleCodec = protobuf.message({
  name: protobuf.text(1),
  permissions: protobuf.messageList(2, () => permissionCodec),
});
