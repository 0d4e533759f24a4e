import type { Health } from '@kubelab/component/cluster-health';
import { computed } from '@preact/signals';
import { failedApiKinds } from '../model/api-health.js';
import { clusterHealthOf } from '../model/cluster-health.js';
import { nowMs } from '../objects/clock.js';
import { components } from './live.js';
import { recentIncidents } from './recent-incidents.js';

/** The verdict of `kubelab status`. It is undefined until the components have been polled. */
export const verdict = computed((): Health | undefined => {
  const states = components.value;
  const apiResponds = failedApiKinds(states).length === 0;
  const isPollPending = states.some(({ state, sinceMs }) => state === 'starting' && sinceMs === 0);
  if (states.length === 0 || (isPollPending && !apiResponds)) return undefined;
  const { incidents, freshness, receivedAtMs } = recentIncidents.value;
  const list = freshness && {
    incidents,
    freshness: { ...freshness, ageMs: freshness.ageMs + nowMs.value - (receivedAtMs.value ?? 0) },
  };
  return clusterHealthOf(states, apiResponds, list);
});

/** Whether the verdict is that etcd has no quorum, or no leader. */
export const lacksMajority = computed(() => verdict.value?.health === 'noMajority');
