// Reads the outcome of a request from its records, and links the attempts of a request that failed.

import { hasFailed } from '../connections/describe.js';
import type { MessageRecord } from '../contract.js';

/** A failed request is linked to its next attempt only within this time. */
export const retryWindowMs = 60_000;
/** Beyond this number of failed requests, the oldest is no longer linked to its retry. */
const pendingMax = 1_000;

/** The outcomes with which a healthy server rejects a request. */
const rejectionPattern = /^(4(?!29)\d\d|notFound|alreadyExists|invalidArgument|permissionDenied)$/;

/** Returns the last word of a response's kind: `ok`, `201`, `unavailable`, `unanswered`. */
export function outcomeOf({ kind, answerTo, noResponse }: MessageRecord): string | undefined {
  if (answerTo === undefined && noResponse === undefined) return undefined;
  return kind.endsWith(' ok') ? 'ok' : kind.slice(kind.lastIndexOf(' ') + 1);
}

/** Returns the ends and the kind of the request to which a record belongs. */
export function requestOf(record: MessageRecord): Pick<MessageRecord, 'from' | 'to' | 'kind'> {
  const { from, to, answerTo } = record;
  const outcome = outcomeOf(record);
  const kind = outcome === undefined ? record.kind : record.kind.slice(0, -outcome.length - 1);
  return answerTo === undefined ? { from, to, kind } : { from: to, to: from, kind };
}

/** Whether a request, a DNS query or a connection attempt failed. A read that finds nothing succeeds. */
export function isFailure(record: MessageRecord): boolean {
  const { hop, source, key, kind } = record;
  if (hop !== undefined) {
    const hasFailedAttempt = hop.attempts.some(({ result }) => result !== 'connected');
    return hasFailed(hop) || hasFailedAttempt || hop.stall?.cause !== undefined || (hop.status ?? 0) >= 500;
  }
  if (source !== undefined) return / (SERVFAIL|REFUSED|no answer)$/.test(key);
  const outcome = outcomeOf(record);
  if (outcome === undefined || outcome === 'ok' || Number(outcome) < 400) return false;
  return !(outcome === '404' && kind.startsWith('GET'));
}

/** Like `isFailure`, but without conflicts and other rejections, which occur in a healthy cluster too. */
export function isDisruption(record: MessageRecord): boolean {
  return isFailure(record) && !rejectionPattern.test(outcomeOf(record) ?? '');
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
    if (record.requestId !== undefined || record.hop !== undefined || record.source !== undefined)
      return undefined;
    if (this.#pending.size > 0 && record.timeMs - this.#lastFailureMs > retryWindowMs) this.#pending.clear();
    const isFailed = this.#beginsAttempts(record);
    if (!isFailed && this.#pending.size === 0) return undefined;
    const identity = identityOf(record);
    const earlier = this.#takeEarlier(identity, record);
    if (!isFailed) return earlier;
    const attempts = earlier ?? { first: record, last: record, count: 1, isSameTrace: true };
    // A proposal that a follower forwards does not name its key.
    if (record.kind.startsWith('peer.') && record.trace === undefined) return attempts;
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
    if (outcomeOf(record) === 'broken') return undefined;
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
  const { from, kind } = requestOf(record);
  // All HTTPS clients have one name, and a POST does not name its object, so only the trace identifies these.
  const trace = from === 'client' || /^(POST|peer\.)/.test(kind) ? shortTraceId(record) : '';
  // A watch resumes from a later resourceVersion.
  const subject = kind === 'GET watch' ? record.key.replace(/ from \d*$/, '') : record.key;
  return `${from} ${kind} ${subject} ${trace}`;
}
