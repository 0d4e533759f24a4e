import type { Traceparent } from '@kubelab/telemetry';

/**
 * The types of the key-value store that holds the cluster's state. They follow etcd v3's data model
 * (https://etcd.io/docs/v3.5/learning/api/), with names in
 * camelCase. Keys and values are bytes. Each transaction that changes something creates a revision; revisions
 * are numbers, exact below 2^53.
 */
export type Key = Uint8Array;

/** 64 bits as 16 hex digits, as etcdctl prints them. */
export type ClusterId = string;
export type MemberId = string;

/** A lease's id, a positive int64; 0n means no lease. */
export type LeaseId = bigint;

export interface ResponseHeader {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** The store's revision at the time of the response. */
  readonly revision: number;
  readonly raftTerm: number;
}

export interface KeyValue {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** 1 at creation, incremented by each put. A put after a delete starts at 1 again. */
  readonly version: number;
  /** The lease that the key is attached to; 0n for none. */
  readonly lease: LeaseId;
  /** Trace context of the write that created modRevision. */
  readonly trace?: Traceparent;
}

/**
 * The range [key, rangeEnd). Without rangeEnd: only `key`. With rangeEnd [0]: all keys from `key` on. See
 * prefixEnd().
 */
export interface KeyRange {
  readonly key: Key;
  readonly rangeEnd?: Key;
}

export type SortTarget = 'key' | 'version' | 'createRevision' | 'modRevision' | 'value';

export interface RangeRequest extends KeyRange {
  /** 0 or absent: no limit. */
  readonly limit?: number;
  /** 0 or absent: the current revision. */
  readonly revision?: number;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  /** Default: by key, ascending. Sorting by anything else reads the whole range before it applies `limit`. */
  readonly sortTarget?: SortTarget;
  readonly sortOrder?: 'none' | 'ascend' | 'descend';
  /** `kvs` omits keys outside these bounds, but `count` includes them, as in etcd. 0 or absent: no bound. */
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
  /**
   * True: the member responds from its own state, which may be stale. Default false: linearizable
   * (ReadIndex).
   */
  readonly serializable?: boolean;
}

export interface RangeResponse {
  readonly header: ResponseHeader;
  readonly kvs: readonly KeyValue[];
  /** The range has more keys than `limit` allowed. */
  readonly more: boolean;
  /** Number of keys in the range, regardless of `limit`. */
  readonly count: number;
}

export interface PutOperation {
  readonly type: 'put';
  readonly key: Key;
  readonly value: Uint8Array;
  readonly lease?: LeaseId;
  readonly prevKv?: boolean;
  /** Keeps the existing value; fails with `keyNotFound` if there is none. `value` must be empty. */
  readonly ignoreValue?: boolean;
  /** Keeps the key's lease; `lease` must be 0n. */
  readonly ignoreLease?: boolean;
}

export interface DeleteRangeOperation extends KeyRange {
  readonly type: 'deleteRange';
  readonly prevKv?: boolean;
}

export interface RangeOperation extends RangeRequest {
  readonly type: 'range';
}

/** A transaction within a transaction. Its changes belong to the same revision. */
export interface TxnOperation extends TxnRequest {
  readonly type: 'txn';
}

export type Operation = PutOperation | DeleteRangeOperation | RangeOperation | TxnOperation;

/**
 * Compares `target` of each key in the range with the given number, lease or bytes; `result` names the
 * expected relation. An absent key has version, revisions and lease 0.
 */
export type Compare = {
  readonly key: Key;
  readonly rangeEnd?: Key;
  readonly result: 'equal' | 'notEqual' | 'greater' | 'less';
} & (
  | { readonly target: 'version' | 'createRevision' | 'modRevision'; readonly number: number }
  | { readonly target: 'lease'; readonly lease: LeaseId }
  | { readonly target: 'value'; readonly bytes: Uint8Array }
);

/**
 * Executes `success` if all compares hold, otherwise `failure`, atomically and as one revision. At most 128
 * operations, and no key may be put twice.
 */
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type OperationResponse =
  | { readonly type: 'put'; readonly prevKv?: KeyValue }
  | { readonly type: 'deleteRange'; readonly deleted: number; readonly prevKvs: readonly KeyValue[] }
  | {
      readonly type: 'range';
      readonly kvs: readonly KeyValue[];
      readonly more: boolean;
      readonly count: number;
    }
  | {
      readonly type: 'txn';
      readonly succeeded: boolean;
      readonly responses: readonly OperationResponse[];
    };

export interface TxnResponse {
  readonly header: ResponseHeader;
  readonly succeeded: boolean;
  readonly responses: readonly OperationResponse[];
}

export interface WatchRequest extends KeyRange {
  /** First revision to report. 0 or absent: from now on. */
  readonly startRevision?: number;
  readonly prevKv?: boolean;
  /** Types of events to omit. */
  readonly filters?: readonly ('noPut' | 'noDelete')[];
  /** Splits the events of a revision into several responses if they exceed the limit for requests. */
  readonly fragment?: boolean;
  /**
   * Sends an empty response with the current revision after 10 s without events, and on requestProgress().
   */
  readonly progressNotify?: boolean;
}

export interface StoreEvent {
  readonly type: 'put' | 'delete';
  /** For a delete, only key and modRevision are set. */
  readonly kv: KeyValue;
  readonly prevKv?: KeyValue;
}

/**
 * Contains all events of a revision, in the order of its transaction. Revisions
 * arrive in order, each exactly once.
 */
export interface WatchResponse {
  /** All events up to header.revision have been delivered on this watch. */
  readonly header: ResponseHeader;
  readonly events: readonly StoreEvent[];
  /** The next response continues the same revision. Only if the request allowed fragments. */
  readonly fragment?: boolean;
}

/** `ttl` is in whole seconds, as in etcd. With `id` 0n the store chooses the id. */
export interface LeaseGrantRequest {
  readonly id: LeaseId;
  readonly ttl: number;
}

export interface LeaseGrantResponse {
  readonly header: ResponseHeader;
  readonly id: LeaseId;
  readonly ttl: number;
}

/** `ttl` 0 means that the lease no longer exists; like etcd, the store returns no error for that. */
export type LeaseKeepAliveResponse = LeaseGrantResponse;

export interface LeaseTimeToLiveResponse {
  readonly header: ResponseHeader;
  readonly id: LeaseId;
  /** Seconds left; -1 if the lease does not exist. */
  readonly ttl: number;
  readonly grantedTtl: number;
  readonly keys: readonly Key[];
}

export interface LeaseLeasesResponse {
  readonly header: ResponseHeader;
  readonly ids: readonly LeaseId[];
}

/**
 * Iterate to receive responses. A watch survives leader changes and reconnects: it resumes after the last
 * revision that was delivered in full. The iteration throws StoreError `compacted` (with compactRevision) if
 * the next revision is gone. It ends when `signal` aborts.
 */
export interface StoreWatch extends AsyncIterable<WatchResponse> {
  /**
   * Requests a progress notification with the watch's revision. Caches use it for consistent reads. A
   * notification never moves the point of resumption back, so none comes from a member that is behind
   * the watch.
   */
  requestProgress(): void;
  close(): void;
}

export interface Member {
  readonly id: MemberId;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

export interface MembersResponse {
  readonly header: ResponseHeader;
  readonly members: readonly Member[];
}

export interface StatusResponse {
  readonly header: ResponseHeader;
  readonly name: string;
  readonly version: string;
  readonly role: 'leader' | 'follower' | 'candidate' | 'preCandidate' | 'learner';
  readonly leader: string;
  readonly raftTerm: number;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  readonly dbBytes: number;
  /** The part of dbBytes that holds data; defragment() frees the rest. */
  readonly dbBytesInUse: number;
  readonly compactRevision: number;
  readonly isLearner: boolean;
  /** Human-readable descriptions of active alarms and detected corruption. */
  readonly errors: readonly string[];
}

export type StoreErrorCode =
  | 'compacted'
  | 'futureRevision'
  | 'tooManyOperations'
  | 'duplicateKey'
  | 'requestTooLarge'
  | 'noSpace'
  | 'tooManyRequests'
  /** The request was executed, but its response exceeds the limit of a connection. */
  | 'answerTooLarge'
  | 'noLeader'
  | 'timeout'
  | 'unavailable'
  | 'permissionDenied'
  | 'leaseNotFound'
  | 'leaseExists'
  | 'leaseTtlTooLarge'
  | 'keyNotFound'
  | 'memberNotFound'
  | 'memberExists'
  | 'peerUrlExists'
  | 'unhealthyCluster'
  | 'notEnoughStarted'
  | 'learnerNotReady'
  | 'notLearner'
  | 'tooManyLearners'
  | 'notLeader'
  | 'badLeaderTransferee'
  | 'leaderTransferTimeout'
  | 'authNotEnabled'
  | 'authFailed'
  | 'authOldRevision'
  | 'invalidAuthToken'
  | 'userEmpty'
  | 'userExists'
  | 'userNotFound'
  | 'roleEmpty'
  | 'roleExists'
  | 'roleNotFound'
  | 'roleNotGranted'
  | 'permissionNotGranted'
  | 'rootUserMissing'
  | 'rootRoleMissing'
  | 'invalidArgument'
  | 'corrupt';

/**
 * Error messages are etcd's where etcd has one (`etcdserver: mvcc: required revision has been compacted`).
 */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;
  /** The request was certainly not executed and may be retried. */
  readonly retryable: boolean;
  /** The response to a write was lost: it may have been executed. */
  readonly mayHaveExecuted: boolean;
  readonly compactRevision: number | undefined;
  constructor(
    code: StoreErrorCode,
    message: string,
    options: {
      retryable?: boolean;
      mayHaveExecuted?: boolean;
      compactRevision?: number | undefined;
      cause?: unknown;
    } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable ?? false;
    this.mayHaveExecuted = options.mayHaveExecuted ?? false;
    this.compactRevision = options.compactRevision;
  }
}

export interface StoreCallOptions {
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal | undefined;
  readonly trace?: Traceparent | undefined;
}

/**
 * The interface of the store. `connectStore` implements it for kubelab's Raft cluster, `connectEtcd` for a
 * real etcd. Clients retry a read on another member. They retry a write only if it was certainly not
 * executed; otherwise it rejects with mayHaveExecuted.
 */
export interface Store {
  range(request: RangeRequest, options?: StoreCallOptions): Promise<RangeResponse>;
  txn(request: TxnRequest, options?: StoreCallOptions): Promise<TxnResponse>;
  watch(request: WatchRequest, options?: { readonly signal?: AbortSignal }): StoreWatch;
  /** Drops the history before `revision`. Older reads and watches then fail with `compacted`. */
  compact(
    revision: number,
    options?: StoreCallOptions & {
      /** Resolve only after the compacted revisions have been removed from storage. */
      readonly physical?: boolean;
    },
  ): Promise<void>;
  leaseGrant(request: LeaseGrantRequest, options?: StoreCallOptions): Promise<LeaseGrantResponse>;
  leaseRevoke(id: LeaseId, options?: StoreCallOptions): Promise<void>;
  /** Renews the lease once. Callers repeat it about every third of the ttl. */
  leaseKeepAlive(id: LeaseId, options?: StoreCallOptions): Promise<LeaseKeepAliveResponse>;
  leaseTimeToLive(
    id: LeaseId,
    options?: StoreCallOptions & { readonly keys?: boolean },
  ): Promise<LeaseTimeToLiveResponse>;
  leaseLeases(options?: StoreCallOptions): Promise<LeaseLeasesResponse>;
  /** The status of the member that responds. */
  status(options?: StoreCallOptions): Promise<StatusResponse>;
  /** Whether the client has a connection to any member. Undefined if the client cannot tell. */
  isConnected?(): boolean;
  close(): Promise<void>;
}
