import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, callComponent } from '../api.js';
import { Notice } from '../ui/notice.js';

const retryMs = 2_000;

/**
 * Loads labs or exercises from the chaos service, retrying on failure, and renders the response with
 * `children`. Loads only on mount, so set a `key` if the request can change.
 */
export function MaterialLoader<Result>(props: {
  readonly method: string;
  readonly params?: object;
  readonly children: (response: Result) => ComponentChildren;
}) {
  const [response, setResponse] = useState<Result | undefined>(undefined);
  const [errorMessage, setErrorMessage] = useState('');
  useEffect(() => {
    let isUnmounted = false;
    const load = async () => {
      if (isUnmounted) return;
      try {
        setResponse(await callComponent<Result>('chaos-0', props.method, props.params));
      } catch (error) {
        setErrorMessage(requestErrorMessage(error));
        setTimeout(load, retryMs);
      }
    };
    void load();
    return () => {
      isUnmounted = true;
    };
  }, []);
  if (response !== undefined) return <>{props.children(response)}</>;
  if (errorMessage === '') return <div class="loading" aria-busy="true" />;
  return (
    <Notice tone="warn" title="Could not load labs and exercises from chaos-0">
      {errorMessage}
    </Notice>
  );
}

/** Returns the message of a failed request. Other errors are rethrown. */
export function requestErrorMessage(error: unknown): string {
  if (error instanceof ApiError || error instanceof TypeError) return error.message;
  throw error;
}
