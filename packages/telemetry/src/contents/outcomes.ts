// Classifies the outcome of a request, and links the attempts of a request that failed.

import { hasFailed } from '../connections/describe.js';
import type { MessageRecord } from '../messages/contract.js';
import { kindLabel } from '../messages/labels.js';

/** A failed request is linked to its next attempt only within this time. */
export const retryWindowMs = 60_000;
/** Beyond this number of failed requests, the oldest is no longer linked to its retry. */
const pendingMax = 1_000;

const dnsFailures: ReadonlySet<string> = new Set(['SERVFAIL', 'REFUSED', 'no answer']);

/** Returns the ends and the kind of the request to which a record belongs. */
export function requestOf(record: MessageRecord): Pick<MessageRecord, 'from' | 'to' | 'kind'> {
  const { from, to } = record;
  const kind = record.outcome === undefined ? record.kind : kindLabel(record);
  return record.role === 'response' ? { from: to, to: from, kind } : { from, to, kind };
}

/** Whether a request, a DNS query or a connection attempt failed. A read that finds nothing succeeds. */
export function isFailure(record: MessageRecord): boolean {
  const { hop, dns, api, outcome } = record;
  if (hop !== undefined) {
    const hasFailedAttempt = hop.attempts.some(({ result }) => result !== 'connected');
    return hasFailed(hop) || hasFailedAttempt || hop.stall?.cause !== undefined || (hop.status ?? 0) >= 500;
  }
  if (dns !== undefined) return dnsFailures.has(dns.result);
  if (outcome === undefined || outcome === 'ok' || Number(outcome) < 400) return false;
  return !(outcome === '404' && api?.httpMethod === 'GET');
}

/** Whether a healthy server rejects requests with this outcome. */
export function isRejection(outcome: string): boolean {
  return /^(4(?!29)\d\d|notFound|alreadyExists|invalidArgument|permissionDenied)$/.test(outcome);
}

/** Like `isFailure`, but without conflicts and other rejections, which occur in a healthy cluster too. */
export function isDisruption(record: MessageRecord): boolean {
  return isFailure(record) && !isRejection(record.outcome ?? '');
}

/** The attempts of one request, each represented by its outcome. The tracker updates this object. */
export interface Attempts {
  readonly first: MessageRecord;
  last: MessageRecord;
  count: number;
  /** All attempts have one trace ID. Otherwise, only their client, method and subject are the same. */
  isSameTrace: boolean;
}

/** Links each failed request to its retries, and each broken stream to the request that reopens it. */
export class RetryTracker {
  readonly #pending = new Map<string, Attempts>();
  readonly #beginsAttempts: (record: MessageRecord) => boolean;
  #lastFailureMs = 0;

  constructor(beginsAttempts: (record: MessageRecord) => boolean = isFailure) {
    this.#beginsAttempts = beginsAttempts;
  }

  /** Takes records in time order. Returns undefined unless the record is a failed request or a retry. */
  add(record: MessageRecord): Attempts | undefined {
    if (record.role === 'request' || record.role === 'report') return undefined;
    // A watch event retries nothing, and an apiserver sends each to all of its watchers.
    if (record.watch !== undefined && record.outcome === undefined) return undefined;
    if (this.#pending.size > 0 && record.timeMs - this.#lastFailureMs > retryWindowMs) this.#pending.clear();
    const isFailed = this.#beginsAttempts(record);
    if (!isFailed && this.#pending.size === 0) return undefined;
    const identity = identityOf(record);
    const earlier = this.#takeEarlier(identity, record);
    if (!isFailed) return earlier;
    const attempts = earlier ?? { first: record, last: record, count: 1, isSameTrace: true };
    // Only its trace shows that a forwarded proposal is a retry.
    if (record.method.startsWith('peer.') && record.trace === undefined) return attempts;
    this.#pending.set(identity, attempts);
    this.#lastFailureMs = record.timeMs;
    const [oldest = ''] = this.#pending.keys();
    if (this.#pending.size > pendingMax) this.#pending.delete(oldest);
    return attempts;
  }

  #takeEarlier(identity: string, record: MessageRecord): Attempts | undefined {
    const attempts = this.#pending.get(identity);
    if (attempts === undefined) return undefined;
    // One client can have several streams of one subject, which break together.
    if (record.outcome === 'broken') return undefined;
    // A late response to the abandoned request is not a retry.
    const { abandonedId, to } = attempts.last;
    if (abandonedId !== undefined && abandonedId === record.answerTo && to === record.from) return undefined;
    this.#pending.delete(identity);
    if (record.timeMs - attempts.last.timeMs > retryWindowMs) return undefined;
    attempts.last = record;
    attempts.count += 1;
    attempts.isSameTrace &&=
      shortTraceId(record) !== '' && shortTraceId(record) === shortTraceId(attempts.first);
    return attempts;
  }
}

/** Returns the first eight digits of the trace ID, or ''. */
export function shortTraceId({ trace }: MessageRecord): string {
  return trace?.slice(3, 11) ?? '';
}

function identityOf(record: MessageRecord): string {
  const { method, api, store } = record;
  const { from, kind } = requestOf(record);
  // All HTTPS clients have one name, and a POST does not name its object, so only the trace identifies these.
  const needsTrace = from === 'client' || api?.httpMethod === 'POST' || method.startsWith('peer.');
  // The path has no resourceVersion, which differs when a watch resumes.
  const subject = api?.path ?? store?.keys[0] ?? record.key;
  return `${from} ${kind} ${subject} ${needsTrace ? shortTraceId(record) : ''}`;
}
