import { type ReadonlySignal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ApiError } from '../api.js';
import { clusterNowMs } from '../cluster-clock.js';
import { queryHistory } from '../history-client.js';

const retryMs = 2_000;

export interface QueryState<Result> {
  /** The latest response. A failed poll does not clear it. */
  readonly data: Result | undefined;
  readonly receivedAtMs: ReadonlySignal<number | undefined>;
  readonly error: ApiError | TypeError | undefined;
}

/**
 * Polls the history service (history-0) while the browser tab is visible. `pollDelayMs` computes the next
 * delay from each response.
 */
export function useHistoryQuery<Result>(
  method: string,
  request: object,
  pollDelayMs: (response: Result) => number,
): QueryState<Result> {
  const response = useSignal<Result | undefined>(undefined);
  const error = useSignal<QueryState<Result>['error']>(undefined);
  const receivedAtMs = useSignal<number | undefined>(undefined);
  useEffect(() => {
    const abortController = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async () => {
      let waitMs = retryMs;
      try {
        if (!document.hidden) {
          const newResponse = await queryHistory<Result>(method, request, abortController.signal);
          if (JSON.stringify(newResponse) !== JSON.stringify(response.peek())) response.value = newResponse;
          receivedAtMs.value = clusterNowMs();
          error.value = undefined;
          waitMs = pollDelayMs(newResponse);
        }
      } catch (failure) {
        if (abortController.signal.aborted) return;
        if (!(failure instanceof ApiError || failure instanceof TypeError)) throw failure;
        error.value = failure;
      }
      if (!abortController.signal.aborted) timer = setTimeout(poll, waitMs);
    };
    void poll();
    return () => {
      abortController.abort();
      clearTimeout(timer);
    };
  }, [method, JSON.stringify(request)]);
  return { data: response.value, receivedAtMs, error: error.value };
}
