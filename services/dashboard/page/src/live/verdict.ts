import type { Health } from '@kubelab/component/cluster-health';
import { computed } from '@preact/signals';
import { failedApiKinds } from '../model/api-health.js';
import { clusterHealthOf } from '../model/cluster-health.js';
import { nowMs } from '../objects/clock.js';
import { components } from './live.js';
import { pollMs, recentIncidents } from './recent-incidents.js';

/** The verdict of `kubelab status`. It is undefined until the components have been polled. */
export const verdict = computed((): Health | undefined => {
  const states = components.value;
  const apiResponds = failedApiKinds(states).length === 0;
  const isPollPending = states.some(({ state, sinceMs }) => state === 'starting' && sinceMs === 0);
  if (states.length === 0 || (isPollPending && !apiResponds)) return undefined;
  const { incidents, freshness, receivedAtMs, error } = recentIncidents.value;
  const isListPending = freshness === undefined && error === '';
  if (isListPending && apiResponds && states.every(({ ready }) => ready)) return undefined;
  const overdueMs = Math.max(0, nowMs.value - (receivedAtMs.value ?? 0) - pollMs);
  const list = freshness && { incidents, freshness: { ...freshness, ageMs: freshness.ageMs + overdueMs } };
  return clusterHealthOf(states, apiResponds, list);
});

/** Whether the verdict is that etcd has no quorum, or no leader. */
export const lacksMajority = computed(() => verdict.value?.health === 'noMajority');
