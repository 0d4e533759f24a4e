// The request and response types of `history.logs`, which searches the logs that the history service has
// stored.

import type { Gap } from './status.js';

/** A line that a container or a component has written. */
export interface LogLine {
  readonly timeMs: number;
  /** The line without its line break. A component's lines are JSON log records. */
  readonly text: string;
  /** For a component: its instance, such as `scheduler-0`. */
  readonly component?: string | undefined;
  /** This field, `pod`, `container`, `node` and `stream` describe a container's line. */
  readonly namespace?: string | undefined;
  readonly pod?: string | undefined;
  readonly container?: string | undefined;
  readonly node?: string | undefined;
  readonly stream?: 'stdout' | 'stderr' | undefined;
  /** The line continues in the next entry for the same container and stream. */
  readonly partial?: true;
  /** The trace ID that appears in the line. */
  readonly traceId?: string | undefined;
}

export type LogSource =
  | { readonly component: string }
  | Readonly<Record<'namespace' | 'pod' | 'container' | 'node', string>>;

/** Lines in their stored form, which history-0 sends without decoding them. `unpackLines` reads them. */
export interface PackedLines {
  readonly sources: readonly LogSource[];
  /** For each line, the index of its source. */
  readonly sourceIndexes: readonly number[];
  readonly base64: string;
}

/**
 * Selects lines. All given fields must match. A pod filter such as `namespace` excludes component logs, and
 * `component` excludes pod logs. Lines that the reader may not see are left out; if a namespace or a
 * component is named that the reader may not see, the response is `permissionDenied`.
 */
export interface LogFilter {
  /** Restricts the result to pod logs or to component logs. */
  readonly of?: 'pods' | 'components' | undefined;
  /** An instance (`scheduler-0`, `node-1`) or a kind (`scheduler`, `kubelet`). */
  readonly component?: string | undefined;
  readonly namespace?: string | undefined;
  readonly pod?: string | undefined;
  readonly container?: string | undefined;
  readonly node?: string | undefined;
  /** The pods' controller as kubectl names it. `deploy/web` includes all its ReplicaSets. */
  readonly owner?: string | undefined;
  /** A label selector of Kubernetes, for the labels that the pod had when it wrote the line. */
  readonly selector?: string | undefined;
  /** A regular expression in RE2's syntax. `(?i)` at its start ignores case. */
  readonly grep?: string | undefined;
  readonly traceId?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/**
 * The request of `history.logs`. It selects the newest matching lines, unless it has one of `after`, `before`
 * and `from`.
 */
export interface LogQuery extends LogFilter {
  /**
   * The number of lines. Default 1,000, at most 10,000, or 25,000 with `from`. A response also ends at
   * 4 MiB of lines.
   */
  readonly limit?: number | undefined;
  /** Also count all matching lines, in this many equal periods (at most 240). Needs `sinceMs`. */
  readonly buckets?: number | undefined;
  /**
   * The `position` of an earlier response. Selects lines stored after it. If more than `limit` lines match,
   * the oldest are returned.
   */
  readonly after?: string | undefined;
  /** The `older` cursor of an earlier response. Selects the page of lines before that response. */
  readonly before?: string | undefined;
  /**
   * `start` selects the oldest lines, and the `newer` cursor of a response selects the page after it.
   * Together, these pages have each line that was stored at the start exactly once, in time order, unless one
   * of them reports `hasExpired`. A page of a slow search may have fewer lines than `limit`. Excludes
   * `buckets`.
   */
  readonly from?: string | undefined;
  /** With `from: 'start'`, skips all but this many of the newest lines. */
  readonly tail?: number | undefined;
}

export interface LogResponse {
  /** The selected lines, oldest first. */
  readonly lines: readonly LogLine[];
  /** If the request had `from`, the lines are here instead of in `lines`. */
  readonly packed?: PackedLines | undefined;
  /** A cursor to pass as `before`. Present only if there are older matching lines. */
  readonly older?: string | undefined;
  /** A cursor to pass as `from`. Present only if the request had `from`, and more lines may follow. */
  readonly newer?: string | undefined;
  /**
   * For requests with `from` or `after`: history-0 has removed old lines before they were read. It no longer
   * knows whether they matched.
   */
  readonly hasExpired?: boolean | undefined;
  /** To follow the log, repeat the query with this value as `after`. */
  readonly position: string;
  readonly histogram?:
    | { readonly fromMs: number; readonly bucketMs: number; readonly counts: readonly number[] }
    | undefined;
  /** Reports of lines that the selected containers and components dropped in the period. */
  readonly gaps: readonly Gap[];
}
