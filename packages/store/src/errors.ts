// Creates StoreErrors with etcd's messages, and converts them to and from the errors of kubelab's wire
// protocol.

import { WireError, type WireErrorCode } from '@kubelab/wire';
import { StoreError, type StoreErrorCode } from './contract.js';

interface ErrorDefinition {
  readonly wireCode: WireErrorCode;
  readonly text: string;
  /** The request was certainly not executed, and a retry may succeed. */
  readonly retryable: boolean;
}

function defineError(wireCode: WireErrorCode, text: string, retryable = false): ErrorDefinition {
  return { wireCode, text: `etcdserver: ${text}`, retryable };
}

/**
 * Each store error with its wire code (etcd's gRPC code) and its text (from
 * etcd's api/v3rpc/rpctypes/error.go).
 */
const errorsByCode: Readonly<Record<StoreErrorCode, ErrorDefinition>> = {
  compacted: defineError('outOfRange', 'mvcc: required revision has been compacted'),
  futureRevision: defineError('outOfRange', 'mvcc: required revision is a future revision'),
  tooManyOperations: defineError('invalidArgument', 'too many operations in txn request'),
  duplicateKey: defineError('invalidArgument', 'duplicate key given in txn request'),
  requestTooLarge: defineError('invalidArgument', 'request is too large'),
  noSpace: defineError('resourceExhausted', 'mvcc: database space exceeded'),
  tooManyRequests: defineError('resourceExhausted', 'too many requests', true),
  answerTooLarge: defineError('resourceExhausted', 'the request was executed, but its response is too large'),
  noLeader: defineError('unavailable', 'no leader', true),
  timeout: defineError('unavailable', 'request timed out'),
  unavailable: defineError('unavailable', 'leader changed'),
  permissionDenied: defineError('permissionDenied', 'permission denied'),
  leaseNotFound: defineError('notFound', 'requested lease not found'),
  leaseExists: defineError('failedPrecondition', 'lease already exists'),
  leaseTtlTooLarge: defineError('outOfRange', 'too large lease TTL'),
  keyNotFound: defineError('invalidArgument', 'key not found'),
  memberNotFound: defineError('notFound', 'member not found'),
  memberExists: defineError('failedPrecondition', 'member ID already exist'),
  peerUrlExists: defineError('failedPrecondition', 'Peer URLs already exists'),
  unhealthyCluster: defineError('unavailable', 'unhealthy cluster'),
  notEnoughStarted: defineError(
    'failedPrecondition',
    're-configuration failed due to not enough started members',
  ),
  learnerNotReady: defineError(
    'failedPrecondition',
    'can only promote a learner member which is in sync with leader',
  ),
  notLearner: defineError('failedPrecondition', 'can only promote a learner member'),
  tooManyLearners: defineError('failedPrecondition', 'too many learner members in cluster'),
  notLeader: defineError('failedPrecondition', 'not leader'),
  badLeaderTransferee: defineError('failedPrecondition', 'bad leader transferee'),
  leaderTransferTimeout: defineError('unavailable', 'request timed out, leader transfer took too long'),
  authNotEnabled: defineError('failedPrecondition', 'authentication is not enabled'),
  authFailed: defineError('invalidArgument', 'authentication failed, invalid user ID or password'),
  authOldRevision: defineError('invalidArgument', 'revision of auth store is old'),
  invalidAuthToken: defineError('unauthenticated', 'invalid auth token'),
  userEmpty: defineError('invalidArgument', 'user name is empty'),
  userExists: defineError('failedPrecondition', 'user name already exists'),
  userNotFound: defineError('failedPrecondition', 'user name not found'),
  roleEmpty: defineError('invalidArgument', 'role name is empty'),
  roleExists: defineError('failedPrecondition', 'role name already exists'),
  roleNotFound: defineError('failedPrecondition', 'role name not found'),
  roleNotGranted: defineError('failedPrecondition', 'role is not granted to the user'),
  permissionNotGranted: defineError('failedPrecondition', 'permission is not granted to the role'),
  rootUserMissing: defineError('failedPrecondition', 'root user does not exist'),
  rootRoleMissing: defineError('failedPrecondition', 'root user does not have root role'),
  invalidArgument: defineError('invalidArgument', 'invalid request'),
  corrupt: defineError('dataLoss', 'corrupt cluster'),
};

export function storeError(
  code: StoreErrorCode,
  options: { detail?: string; compactRevision?: number; mayHaveExecuted?: boolean; cause?: unknown } = {},
): StoreError {
  const { text, retryable } = errorsByCode[code];
  const { detail, ...errorOptions } = options;
  return new StoreError(code, detail === undefined ? text : `${text}: ${detail}`, {
    retryable,
    ...errorOptions,
  });
}

/**
 * Creates an invalidArgument error. `text` must be etcd's exact wording, because clients compare the whole
 * message.
 */
export function invalidArgument(text: string): StoreError {
  return new StoreError('invalidArgument', `etcdserver: ${text}`);
}

/** Converts an error for the wire. `leader` tells the client which member leads. */
export function toWireError(error: StoreError, leader?: string): WireError {
  const details: Record<string, unknown> = { store: error.code };
  if (error.compactRevision !== undefined) details.compactRevision = error.compactRevision;
  if (leader !== undefined) details.leader = leader;
  const { retryable, mayHaveExecuted } = error;
  return new WireError(errorsByCode[error.code].wireCode, error.message, {
    retryable,
    mayHaveExecuted,
    details,
  });
}

export function fromWireError(error: WireError): StoreError {
  const storeCode = error.details.store;
  const compactRevision = error.details.compactRevision;
  const options = {
    retryable: error.retryable,
    mayHaveExecuted: error.mayHaveExecuted,
    compactRevision: typeof compactRevision === 'number' ? compactRevision : undefined,
    cause: error,
  };
  if (isStoreCode(storeCode)) return new StoreError(storeCode, error.message, options);
  return new StoreError(inferStoreCode(error), error.message, options);
}

function inferStoreCode({ code, mayHaveExecuted }: WireError): StoreErrorCode {
  switch (code) {
    case 'permissionDenied':
    case 'unauthenticated':
      return 'permissionDenied';
    case 'deadlineExceeded':
    case 'canceled':
      return 'timeout';
    case 'resourceExhausted':
      return mayHaveExecuted ? 'answerTooLarge' : 'tooManyRequests';
    default:
      return 'unavailable';
  }
}

function isStoreCode(value: unknown): value is StoreErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorsByCode, value);
}
