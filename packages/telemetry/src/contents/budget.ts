import { isRecord } from '@kubelab/world/helpers';
import type { MessageRecord, ReadContent } from '../contract.js';
import { type RetentionRank, retentionRankOf } from './message-ranks.js';

const burstBytes = 3 * 2 ** 20;
const refillBytes = 32 * 1024;
/**
 * Each decoded message is charged to the budget by its size, clamped to this range. Larger bodies are not
 * parsed.
 */
const costRange = { bytesMin: 512, bytesMax: 512 * 1024 };
/**
 * A rank is a message's importance, from `routine` (lowest) to `decisive` (highest). Messages of each rank
 * are decoded only while more than this many bytes of the budget remain.
 */
const reservedBytes: Readonly<Record<RetentionRank, number>> = {
  routine: 2 * 2 ** 20,
  ordinary: 2 ** 20,
  decisive: 0,
};
/** Limits for one body: total characters, characters per string, and items per array. */
const bodyLimits = { characters: 16 * 1024, text: 300, items: 20 };

/**
 * A token bucket that limits how many message bodies a component decodes for one client that inspects its
 * traffic.
 */
export class ContentBudget {
  #remainingBytes = burstBytes;

  /** Called after each batch of messages that the client has received. */
  refill(): void {
    this.#remainingBytes = Math.min(burstBytes, this.#remainingBytes + refillBytes);
  }

  /** Returns the JSON of a MessageContent. Its body is a placeholder text if there is nothing to show. */
  capture(record: MessageRecord, readContent: ReadContent | undefined): string {
    if (readContent === undefined) return neverCapturedPlaceholder;
    if (this.#remainingBytes <= reservedBytes[retentionRankOf(record)]) return skippedPlaceholder;
    const text = serializeContent(readContent);
    if (text !== neverCapturedPlaceholder)
      this.#remainingBytes -= Math.max(
        costRange.bytesMin,
        text.length,
        Math.min(costRange.bytesMax, record.bytes),
      );
    return text;
  }
}

const placeholder = (text: string) => JSON.stringify({ body: `(${text})` });
const neverCapturedPlaceholder = placeholder('the content of such a message is never captured');
const skippedPlaceholder = placeholder('skipped: there were too many messages');

function serializeContent(readContent: ReadContent): string {
  try {
    const content = readContent();
    if (content === undefined) return neverCapturedPlaceholder;
    const { body, request, writes, revisions } = content;
    // `MessageArchive` expects `writes` as the first field.
    return JSON.stringify({
      writes,
      body: truncateBody(body),
      request: truncateBody(request),
      revisions: revisions?.slice(0, bodyLimits.items),
    });
  } catch {
    // The error of a decoder may quote the message, so it must not be shown or logged.
    return placeholder('the content could not be decoded');
  }
}

function truncateBody(body: unknown): unknown {
  let charactersLeft = bodyLimits.characters;
  const truncateText = (text: string) => {
    charactersLeft -= Math.min(text.length, bodyLimits.text) + '"":'.length;
    return text.length > bodyLimits.text ? `${text.slice(0, bodyLimits.text)}...` : text;
  };
  const copyTruncated = (value: unknown): unknown => {
    if (typeof value === 'string' || typeof value === 'bigint') return truncateText(String(value));
    if (value instanceof Uint8Array) return `(${value.byteLength} bytes)`;
    if (typeof value !== 'object' || value === null) return value;
    const allEntries = Object.entries(value);
    const retainedEntries: [string, unknown][] = [];
    for (const [name, child] of isRecord(value) ? allEntries : allEntries.slice(0, bodyLimits.items))
      if (charactersLeft > 0) retainedEntries.push([truncateText(name), copyTruncated(child)]);
    if (retainedEntries.length < allEntries.length)
      retainedEntries.push(['...', `(${allEntries.length - retainedEntries.length} more)`]);
    return isRecord(value) ? Object.fromEntries(retainedEntries) : retainedEntries.map(([, item]) => item);
  };
  return copyTruncated(body);
}
