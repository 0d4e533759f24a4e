import { type KeyRange, prefixEnd, type StoreError, storeError, type TxnRequest } from '@kubelab/store';
import type { Identity } from '@kubelab/world';
import { coversRange, mergePermissions } from '../../state/permissions.js';

/**
 * Groups that may use the store, on both kubelab's RPC port (packages/wire) and the gRPC port. The group
 * comes from the organizations (O) of the client certificate. A certificate from the cluster's CA is not
 * enough: nodes, kube-proxies, schedulers and etcd members have such certificates too, and the store contains
 * every Secret. etcd's users and roles (src/state/auth.ts) can only restrict access further.
 */
const allowedGroups = ['kubelab:apiservers', 'kubelab:operators'];

/** Users in the operators group that may only read. The dashboard reads the history of objects. */
const readOnlyUsers = ['dashboard-0'];

/**
 * The history service is in the operators group, but must work without the store, and must never learn the
 * values of Secrets.
 */
const deniedUser = 'kubelab:history';

/**
 * Methods that change nothing: first those of kubelab's RPC port, then gRPC paths. All others count as
 * writes.
 */
const readMethods = new Set([
  'store.range',
  'store.watch',
  'store.status',
  'store.leaseTimeToLive',
  'store.leaseLeases',
  '/etcdserverpb.KV/Range',
  '/etcdserverpb.Watch/Watch',
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
  ...['Status', 'Hash', 'HashKV'].map((name) => `/etcdserverpb.Maintenance/${name}`),
]);

/**
 * The chaos controller reads and writes test keys to check the store's consistency, and runs maintenance
 * actions for scenarios. It is in the operators group, but is limited to these methods and this key prefix.
 */
const chaosAccess = {
  commonName: 'kubelab:chaos-0',
  methods: ['store.range', 'store.txn', 'store.watch', 'store.status', 'store.maintain'],
  prefix: '/kubelab-verdict/',
} as const;
const chaosPrefixBytes = new TextEncoder().encode(chaosAccess.prefix);
const chaosKeyRanges = mergePermissions([
  { type: 'readWrite', key: chaosPrefixBytes, rangeEnd: prefixEnd(chaosPrefixBytes) },
]).write;

/**
 * The health check only reports whether this member knows a leader. Like `/healthz` it is open to every
 * certificate of the cluster.
 */
const publicMethods = new Set(['/grpc.health.v1.Health/Check']);

/**
 * Returns the reason to refuse the method, or undefined if it is allowed. gRPC clients get etcd's standard
 * error text, without the detail.
 */
export function checkMethodAccess(identity: Identity | undefined, method: string): StoreError | undefined {
  if (publicMethods.has(method)) return undefined;
  const { commonName, organizations } = identity ?? { commonName: 'nobody', organizations: [] };
  if (!organizations.some((group) => allowedGroups.includes(group)))
    return permissionDenied(
      `${method} is forbidden for ${commonName}: it requires the group ${allowedGroups.join(' or ')}`,
    );
  if (commonName === deniedUser) return permissionDenied(`${commonName} may not use the store`);
  if (readOnlyUsers.includes(commonName) && !readMethods.has(method))
    return permissionDenied(`${method} may write; ${commonName} may only read`);
  if (
    commonName === chaosAccess.commonName &&
    !chaosAccess.methods.some((allowedMethod) => allowedMethod === method)
  )
    return permissionDenied(`${commonName} may not use ${method}`);
  return undefined;
}

/**
 * Returns the reason to refuse access to these keys, or undefined. `getRanges` is called only for a client
 * that is limited to a key prefix.
 */
export function checkKeyAccess(
  { commonName }: Identity,
  getRanges: () => readonly KeyRange[],
): StoreError | undefined {
  if (
    commonName !== chaosAccess.commonName ||
    getRanges().every((range) => coversRange(chaosKeyRanges, range))
  )
    return undefined;
  return permissionDenied(`${commonName} may only use keys below ${chaosAccess.prefix}`);
}

/** The keys that a transaction compares, reads and writes. */
export function rangesOf({ compare, success, failure }: TxnRequest): readonly KeyRange[] {
  const operations = [...success, ...failure];
  return [
    ...compare,
    ...operations.flatMap((operation) => (operation.type === 'txn' ? rangesOf(operation) : [operation])),
  ];
}

function permissionDenied(detail: string): StoreError {
  return storeError('permissionDenied', { detail });
}
