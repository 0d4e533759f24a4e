import type { QueryHistory } from '@kubelab/history/incident-handover';
import type { HistoryClient } from '../../cluster/history-client.js';

const deadlineMs = 5_000;

/** For commands that also work without history-0, and must not wait long if it hangs. */
export function withShortDeadline(history: HistoryClient): QueryHistory {
  return (method, request) => history.query(method, request, deadlineMs);
}
