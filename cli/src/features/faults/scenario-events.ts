import type { ScenarioEvent } from '@kubelab/chaos';

/**
 * Validates one progress event that chaos-0 streams while it runs a scenario. `head` is the JSON part of the
 * wire message.
 */
export function parseScenarioEvent(head: unknown): ScenarioEvent {
  if (isEvent(head)) return head;
  throw new Error('chaos-0 sent a malformed scenario step');
}

function isEvent(head: unknown): head is ScenarioEvent {
  return typeof head === 'object' && head !== null && ('done' in head || 'step' in head);
}
