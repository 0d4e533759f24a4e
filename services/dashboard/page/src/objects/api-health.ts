import { computed, signal } from '@preact/signals';
import { ApiError } from '../api.js';
import type { ApiHealth, LastKnownTableMetadata } from '../model/api-health.js';
import { checkSession, reconnectLater } from '../session.js';
import { transport } from '../transport.js';

const reconnectMs = 1_000;

/**
 * Whether the Kubernetes API can serve current data. Always `current` for an in-browser cluster, whose
 * objects come directly from the simulated store.
 */
export const apiHealth = signal<ApiHealth>({ state: 'current' });
export const apiState = computed(() => apiHealth.value.state);

/** The displayed lists that have fallen back to the last known objects from the history service. */
export const lastKnownLists = signal<ReadonlyMap<object, LastKnownTableMetadata>>(new Map());

/** Adds a list to `lastKnownLists`, or removes the list if the second argument is undefined. */
export function markLastKnown(list: object, metadata: LastKnownTableMetadata | undefined): void {
  const lists = new Map(lastKnownLists.peek());
  if (metadata !== undefined) lastKnownLists.value = lists.set(list, metadata);
  else if (lists.delete(list)) lastKnownLists.value = lists;
}

/**
 * Disconnects while the tab is hidden, because the socket makes the server poll all components. Every user
 * has this socket, so its end also reveals the end of the session.
 */
export function followApiHealth(): void {
  if (document.hidden) {
    document.addEventListener('visibilitychange', followApiHealth, { once: true });
    return;
  }
  const socket = transport.openSocket('/dashboard/api-health');
  socket.addEventListener('message', ({ data }: MessageEvent<string>) => {
    apiHealth.value = JSON.parse(data);
  });
  const disconnect = () => socket.close();
  document.addEventListener('visibilitychange', disconnect);
  socket.addEventListener('close', () => {
    document.removeEventListener('visibilitychange', disconnect);
    void checkSession();
    reconnectLater(followApiHealth, reconnectMs);
  });
}

/**
 * Whether the error is a client error, such as 403, rather than an outage. Callers must then not fall back to
 * the history service.
 */
export function isClientError(error: unknown): boolean {
  return error instanceof ApiError && error.code < 500 && error.code !== 429;
}

/** Whether the user lacks a permission. Such a request is not repeated. */
export function isForbidden(error: unknown): error is ApiError {
  return error instanceof ApiError && error.code === 403;
}
