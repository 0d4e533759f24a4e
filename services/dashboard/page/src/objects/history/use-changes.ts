import type { ChangeList, ChangeQuery } from '@kubelab/history/changes';
import { useEffect, useState } from 'preact/hooks';
import { queryHistory } from '../../past.js';
import { poll } from '../clock.js';
import { mergeChanges } from '../model/history.js';

const refreshMs = 2_000;
/** Limit of changes that the dashboard stores. */
const changesMax = 2_000;

/** Reads the latest changes that match, and then those that history-0 stores later. */
export function useChanges(query: ChangeQuery) {
  const [page, setPage] = useState<ChangeList | undefined>(undefined);
  const [error, setError] = useState<Error | undefined>(undefined);
  useEffect(() => {
    const gone = new AbortController();
    let held: ChangeList | undefined;
    const refresh = async () => {
      try {
        const response = await queryHistory<ChangeList>(
          'changes',
          { ...query, after: held?.position },
          gone.signal,
        );
        const all = mergeChanges(held?.changes ?? [], response.changes, Number.POSITIVE_INFINITY);
        const more = (held?.more ?? 0) + response.more + Math.max(0, all.length - changesMax);
        held = { ...response, changes: all.slice(-changesMax), more };
        setPage(held);
        setError(undefined);
      } catch (failure) {
        if (gone.signal.aborted) return;
        setError(failure instanceof Error ? failure : new Error(String(failure)));
      }
    };
    const stop = poll(refresh, refreshMs);
    return () => {
      gone.abort();
      stop();
    };
  }, []);
  return { page, error };
}
