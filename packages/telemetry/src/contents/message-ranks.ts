import type { MessageRecord } from '../contract.js';

/** Matches the subjects of periodic background messages between components. */
const routineSubjectPattern = new RegExp(
  [
    // The next three patterns match a Lease's API path, its etcd key and its watch events.
    '^/apis/coordination\\.k8s\\.io/v1/.*leases(/|$)',
    '^/registry/coordination\\.k8s\\.io/leases/\\S+$',
    '^Lease/',
    // Each apiserver renews its own record in the store.
    '^/kubelab/apiservers/\\S+$',
    '^/kubelab/probe$',
    '^/(healthz|livez|readyz)(/|$)',
  ].join('|'),
);

/**
 * Returns what a message is about: an API path, an etcd key, or an object such as `Pod/web-0`. Requests over
 * HTTPS have their path in the kind: `GET /api/v1/pods`.
 */
export function subjectOf({ kind, key }: Pick<MessageRecord, 'kind' | 'key'>): string {
  return key === '' ? (/^[A-Z]+ (\/\S*)/.exec(kind)?.[1] ?? '') : key;
}

/** Recognizes leases, heartbeats and health checks, which an idle cluster sends all the time. */
export function isRoutineMessage(record: Pick<MessageRecord, 'kind' | 'key'>): boolean {
  return record.kind.startsWith('Heartbeat') || routineSubjectPattern.test(subjectOf(record));
}

/**
 * A message's retention priority. Each rank has its own limits, so heartbeats and events cannot evict writes
 * or votes (`decisive`).
 */
export type RetentionRank = 'routine' | 'ordinary' | 'decisive';

export function retentionRankOf(record: MessageRecord): RetentionRank {
  if (isRoutineMessage(record)) return 'routine';
  return /^(POST|PUT|PATCH|DELETE|PreVote|RequestVote)/.test(record.kind) ? 'decisive' : 'ordinary';
}

/** kubelab's commands (`kubelab`, `kubelab-trace`) and history-0 only observe the cluster. */
export function isObserver(name: string): boolean {
  return /^(kubelab(-|$)|history-\d+$)/.test(name);
}

/** Whether a message serves only kubelab's monitoring. Writes, as by `trace apply`, do not count. */
export function isObserverMessage({ from, to, kind }: MessageRecord): boolean {
  const observer = [from, to].find(isObserver);
  if (observer === undefined) return kind.startsWith('debug.');
  return !(observer.startsWith('kubelab') && /^(POST|PUT|PATCH|DELETE)\b/.test(kind));
}

/** Whether etcd acknowledges a write. kubelab's probes do not count. */
export function isStoreWrite({ kind, key }: MessageRecord): boolean {
  return kind === 'store.txn ok' && !/^\/kubelab\/(write-)?probe$/.test(key);
}
