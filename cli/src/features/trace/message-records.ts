import type { MessageRecord } from '@kubelab/telemetry';
import { isRecord } from '@kubelab/world/helpers';

export function parseMessageRecords(head: unknown): MessageRecord[] {
  if (!Array.isArray(head)) return [];
  return head.filter((item): item is MessageRecord => isRecord(item) && typeof item.timeMs === 'number');
}
