// The messages between components that history-0 stores. Only operators may read them.

import type { MessageLog, MessageRecord } from '@kubelab/telemetry';

/** An incident's traffic begins this long before its first step, to include a kubelet's last message. */
export const incidentLeadMs = 11_000;
/** An incident's traffic ends this long after its last step. */
export const incidentMarginMs = 5_000;
const pagesMax = 8;

export interface MessagePeriod {
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** The filters of `kubelab trace`. `id` is the beginning of a trace ID or a connection ID. */
export interface MessageQuery extends MessagePeriod {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly kind?: string | undefined;
  readonly id?: string | undefined;
}

/**
 * The response to `history.messages`, which takes a MessageQuery: elections, failures with their retries, and
 * the last messages before a connection was lost.
 */
export interface StoredMessages {
  /** A message appears twice if both its sender and its receiver saved it. */
  readonly records: readonly MessageRecord[];
  /** True if older messages also match, and were left out to limit the size. */
  readonly isTruncated: boolean;
}

/**
 * The response to `history.latestMessages { latest }`: latestMessages() of each component that responds at
 * once. history-0 is already connected to them, and a command would spend most of its time connecting.
 */
export interface LatestLogs {
  readonly logs: readonly { readonly name: string; readonly log: MessageLog }[];
}

export interface StoredTraffic extends StoredMessages {
  /** The periods for which `records` has a component's whole log, except heartbeats. */
  readonly copies: readonly LogCopy[];
}

export interface LogCopy {
  readonly component: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The component had already dropped messages, so any time before `fromMs` that no copy covers is a gap. */
  readonly hasDropped: boolean;
}

/**
 * The response to `history.incidentMessages`, which takes a MessageQuery and `before`: the message logs that
 * were copied during incidents. The first page has the latest copies.
 */
export interface IncidentMessages {
  readonly records: readonly MessageRecord[];
  readonly copies: readonly LogCopy[];
  /** The `before` of the next page, if there is one. */
  readonly next?: number | undefined;
}

/** The part of QueryHistory that this file needs. methods.ts imports this file. */
interface QueryMessages {
  (name: 'messages', query: MessageQuery): Promise<StoredMessages>;
  (name: 'incidentMessages', query: MessageQuery & { before: number | undefined }): Promise<IncidentMessages>;
}

/** Reads the stored messages. The copied logs are large, so they are searched only for a period or an ID. */
export async function readStoredMessages(
  queryHistory: QueryMessages,
  query: MessageQuery,
): Promise<StoredTraffic> {
  const saved = await queryHistory('messages', query);
  if ((query.sinceMs ?? query.untilMs ?? query.id) === undefined) return { ...saved, copies: [] };
  const pages: IncidentMessages[] = [];
  do {
    pages.unshift(await queryHistory('incidentMessages', { ...query, before: pages[0]?.next }));
  } while (pages[0]?.next !== undefined && pages.length < pagesMax);
  return {
    records: unionOf([pages.flatMap(({ records }) => records), saved.records]),
    isTruncated: saved.isTruncated || pages[0]?.next !== undefined,
    copies: pages.flatMap(({ copies }) => copies),
  };
}

/** Joins lists that may share records. Equal records within one list are separate messages. */
export function unionOf(lists: readonly (readonly MessageRecord[])[]): MessageRecord[] {
  const seen = new Set<string>();
  const identityOf = ({ timeMs, direction, from, to, kind, key, requestId, answerTo, hop }: MessageRecord) =>
    `${timeMs} ${direction} ${from} ${to} ${kind} ${key} ${requestId ?? answerTo ?? hop?.id}`;
  return lists.flatMap((list) => {
    const newRecords = list.filter((record) => !seen.has(identityOf(record)));
    for (const record of newRecords) seen.add(identityOf(record));
    return newRecords;
  });
}

export function isInPeriod(
  { timeMs }: { readonly timeMs: number },
  { sinceMs, untilMs }: MessagePeriod,
): boolean {
  return timeMs >= (sinceMs ?? timeMs) && timeMs <= (untilMs ?? timeMs);
}

export function hasId({ trace, hop }: Partial<Pick<MessageRecord, 'trace' | 'hop'>>, id: string): boolean {
  return hop?.id === id || trace?.startsWith(id, '00-'.length) === true;
}
