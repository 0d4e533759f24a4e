import type { Plugin } from '../framework/contract.js';

/** Sorts the queue by priority, then by waiting time. */
export function prioritySort(): Plugin {
  return {
    name: 'PrioritySort',
    compare: (a, b) => b.info.priority - a.info.priority || a.addedAtMs - b.addedAtMs,
  };
}
