import type { MessageRecord } from '@kubelab/telemetry';
import { isRecord } from '@kubelab/world/helpers';

/**
 * Extracts the records of sent and received messages from a component's response to `kubelab trace`. `head`
 * is the JSON part of that response. Malformed items are dropped.
 */
export function parseMessageRecords(head: unknown): MessageRecord[] {
  if (!Array.isArray(head)) return [];
  return head.filter((item): item is MessageRecord => isRecord(item) && typeof item.timeMs === 'number');
}
