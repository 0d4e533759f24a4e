import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { requestJson } from '../api.js';
import { apiState } from './api-health.js';
import { type Kind, parseDiscovery } from './model/kinds.js';

const aggregatedDiscoveryMediaType = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

/** All kinds that can be listed, including custom ones. Undefined until the apiserver has responded. */
export const kinds = signal<readonly Kind[] | undefined>(undefined);
export const kindsError = signal('');

/** Loads the kinds when a view opens, because CRDs may change, and when the API fails or recovers. */
export function useKinds(): void {
  useEffect(() => {
    const abortController = new AbortController();
    void loadKinds(abortController.signal);
    return () => abortController.abort();
  }, [apiState.value]);
}

async function readKinds(signal: AbortSignal): Promise<readonly Kind[]> {
  if (apiState.peek() === 'unreachable')
    return (
      kinds.peek() ?? (await requestJson<{ kinds: Kind[] }>('/dashboard/last-known/kinds', { signal })).kinds
    );
  const documents = await Promise.all(
    ['/api', '/apis'].map((path) =>
      requestJson<unknown>(path, { accept: aggregatedDiscoveryMediaType, signal }),
    ),
  );
  return documents.flatMap(parseDiscovery);
}

export async function loadKinds(signal: AbortSignal = new AbortController().signal): Promise<void> {
  try {
    const discoveredKinds = await readKinds(signal);
    kindsError.value = '';
    if (JSON.stringify(discoveredKinds) !== JSON.stringify(kinds.value)) kinds.value = discoveredKinds;
  } catch (error) {
    if (signal.aborted) return;
    if (!(error instanceof Error)) throw error;
    kindsError.value = error.message;
  }
}
